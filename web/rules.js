// The rules of an assignment: in words, and as the fields of a form.
import { choice, folded, joined, make, mark, plural, state } from './text.js';
import { field, input, sides } from './form.js';
import { fromWallClock, knownZone, wallClock, writer } from './deadline.js';

export const due = ({ deadline, time_zone }) =>
  deadline ? `${writer(time_zone)(deadline)} (${knownZone(time_zone)})` : 'none';

export const rules = it =>
  joined([
    `Deadline: ${due(it)}`,
    it.deadline &&
      (it.late === 'refuse' ? 'no late work' : `late work loses ${it.late} % of the maximum for each day begun`),
    it.attempts ? plural(it.attempts, 'attempt') : 'unlimited attempts',
    it.attempts !== 1 && `the ${it.counts} one counts`,
    it.tests?.marking_rules === 0 && 'earlier rules of marking',
  ]);

const statuses = {
  running: ['running', 'being tested'],
  marked: ['done', 'tested'],
  unmarked: ['error', 'no mark'],
  fault: ['lost', 'a fault of the mesh; it runs again'],
  'no-files': ['error', 'the files could not be fetched; no attempt was used'],
  'not-cloned': ['lost', 'not cloned, by a fault of the mesh; no attempt was used'],
  stalled: ['lost', 'stopped after repeated faults of the mesh'],
};

export const lacksFiles = ({ status }) => ['no-files', 'not-cloned'].includes(status);

export const standing = attempt =>
  joined([
    state(...statuses[attempt.status]),
    !attempt.permitted && !lacksFiles(attempt) && state('skipped', 'not permitted'),
    attempt.late_days > 0 &&
      make(
        'span',
        { className: 'error' },
        `${plural(attempt.late_days, 'day')} late` +
          (attempt.mark < attempt.tests_mark ? `: ${mark(attempt.tests_mark)} before the deduction` : ''),
      ),
    attempt.by_staff && 'added by the staff',
  ]);

/** `more`: further fields to fold away. */
export function ruleFields(
  { name = '', deadline, time_zone, late = 'refuse', attempts, counts = 'last', max_bytes = 10 << 20 } = {},
  more,
) {
  const zone = knownZone(time_zone);
  const zones = [...new Set([zone, 'UTC', ...Intl.supportedValuesOf('timeZone')])].sort();
  return [
    input('name', 'Name', { required: true, maxLength: 100, value: name, placeholder: 'Week 3' }),
    sides(
      input('deadline', 'Deadline', {
        type: 'datetime-local',
        step: 'any',
        value: deadline ? wallClock(deadline, zone).replace(/:00$/, '') : '',
      }),
      field('time_zone', 'Time zone', choice(Object.fromEntries(zones.map(one => [one, one])), zone)),
      input('late', 'Deduction for each late day, in % of the maximum', {
        type: 'number',
        min: 0,
        max: 100,
        step: 'any',
        value: late === 'refuse' ? '' : late,
        placeholder: 'late work is refused',
      }),
    ),
    sides(
      input('attempts', 'Attempts', { type: 'number', min: 1, value: attempts || '', placeholder: 'unlimited' }),
      field('counts', 'Attempt that counts', choice({ last: 'The last one', best: 'The best one' }, counts)),
    ),
    folded(
      'More options',
      sides(
        input('max_bytes', 'Largest hand-in, in MiB', {
          type: 'number',
          required: true,
          min: 0.001,
          step: 'any',
          value: max_bytes / 2 ** 20,
        }),
        more,
      ),
    ),
  ];
}

/** The settings for the node, from the values of ruleFields(). */
export const settingsOf = ({ name, deadline, time_zone, late, attempts, counts, max_bytes }) => ({
  name,
  deadline: fromWallClock(deadline, time_zone),
  time_zone,
  late: late === '' ? 'refuse' : +late,
  attempts: +attempts,
  counts,
  max_bytes: Math.round(max_bytes * 2 ** 20),
});
