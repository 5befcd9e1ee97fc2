// Presents an assignment's rules, such as its deadline and number of attempts: as sentences for students and staff, and
// as form fields for editing.
import { choice, folded, joined, make, mark, plural, state } from './text.js';
import { field, input, sides } from './form.js';
import { fromWallClock, knownZone, wallClock, writer } from './deadline.js';

export const due = ({ deadline, time_zone }) =>
  deadline ? `${writer(time_zone)(deadline)} (${knownZone(time_zone)})` : 'none';

/** Whether hand-ins are open, for the class or for the student whose page `it` is. */
export const openness = ({ is_open, closes, deadline, late, time_zone }) => {
  const endsAtDeadline = deadline && late === 'refuse' && new Date(deadline) < new Date(closes);
  return is_open
    ? state('running', 'Hand-ins are open' + (closes && !endsAtDeadline ? ` until ${writer(time_zone)(closes)}` : ''))
    : state('skipped', 'Hand-ins are closed');
};

/** The rules other than the times. */
export const rules = it =>
  joined([
    it.deadline &&
      (it.late === 'refuse' ? 'no late work' : `late work loses ${it.late} % of the maximum for each day begun`),
    it.attempts ? plural(it.attempts, 'attempt') : 'unlimited attempts',
    it.attempts !== 1 && `the ${it.counts} one counts`,
  ]);

const statuses = {
  running: ['running', 'being tested'],
  marked: ['done', 'tested'],
  unmarked: ['error', 'no mark'],
  fault: ['lost', 'a fault of the mesh; it runs again'],
  'no-files': ['error', 'no files to test; no attempt was used'],
  'not-cloned': ['lost', 'not cloned, by a fault of the mesh; no attempt was used'],
  stalled: ['lost', 'stopped after repeated faults of the mesh'],
};

export const lacksFiles = ({ status }) => ['no-files', 'not-cloned'].includes(status);

/** With `needsAttention`, there is no green "tested". */
export const standing = (attempt, needsAttention) =>
  attempt.discarded
    ? [state('skipped', 'discarded by the staff; no attempt was used')]
    : joined([
        !(needsAttention && attempt.status === 'marked') && state(...statuses[attempt.status]),
        !attempt.permitted && !lacksFiles(attempt) && state('skipped', 'not permitted'),
        attempt.late_days > 0 &&
          make(
            'span',
            { className: 'error' },
            `${plural(attempt.late_days, 'day')} late` +
              (attempt.mark < attempt.tests_mark
                ? `: ${attempt.tests_only ? 'the tests give ' : ''}${mark(attempt.tests_mark)} before the deduction`
                : ''),
          ),
        attempt.by_staff && 'added by the staff',
      ]);

export const timeField = (name, text, time, zone) =>
  input(name, text, {
    type: 'datetime-local',
    step: 'any',
    value: time ? wallClock(time, zone).replace(/:00$/, '') : '',
  });

/** `more`: further fields to fold away. */
export function ruleFields(
  { name = '', deadline, closes, time_zone, late = 'refuse', attempts, counts = 'last', max_bytes = 10 << 20 } = {},
  more,
) {
  const zone = knownZone(time_zone);
  const zones = [...new Set([zone, 'UTC', ...Intl.supportedValuesOf('timeZone')])].sort();
  return [
    input('name', 'Name', { required: true, maxLength: 100, value: name, placeholder: 'Week 3' }),
    sides(
      timeField('deadline', 'Deadline', deadline, zone),
      timeField('closes', 'Hand-ins close (optional)', closes, zone),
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
export const settingsOf = ({ name, deadline, closes, time_zone, late, attempts, counts, max_bytes }) => ({
  name,
  deadline: fromWallClock(deadline, time_zone),
  closes: fromWallClock(closes, time_zone),
  time_zone,
  late: late === '' ? 'refuse' : +late,
  attempts: +attempts,
  counts,
  max_bytes: Math.round(max_bytes * 2 ** 20),
});
