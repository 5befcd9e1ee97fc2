// The staff's dialog about one student of an assignment: attempts, an extension and the personal link.
import { address, button, copied, fill, link, make, mark, quiet, table } from './text.js';
import { ask } from './data.js';
import { may } from './account.js';
import { dialog, explain, input } from './form.js';
import { fromWallClock, knownZone, wallClock, writer } from './deadline.js';
import { adjust } from './adjust.js';
import { standing } from './rules.js';

/** Resolves when the dialog has closed. */
export async function manageStudent(assignment, id) {
  const base = address('assignments', assignment.id);
  const zone = knownZone(assignment.time_zone);
  const time = writer(zone, 'medium');
  const {
    students: [student],
  } = await ask(`${base}?student=${encodeURIComponent(id)}`);
  const shown = make('div', { ariaLive: 'polite' });
  const change = json => ask(base + address('students', id), { method: 'PUT', json });
  const showLink = async json =>
    fill(
      shown,
      await change(json).then(
        ({ link }) => [
          json.revoke && quiet('The earlier link no longer works.'),
          copied(`${location.origin}/hand-in#${link}`),
        ],
        explain,
      ),
    );
  const attempts = student.history.length
    ? table(
        ['Attempt', 'Received', 'Mark', 'State'],
        make(
          'tbody',
          {},
          student.history.map(attempt =>
            make(
              'tr',
              {},
              make(
                'th',
                { scope: 'row' },
                link(address('run', attempt.evaluation), `Attempt ${attempt.number}`),
                attempt.counts && ' counts',
              ),
              [time(attempt.received_at), mark(attempt.mark), standing(attempt)].map(cell => make('td', {}, cell)),
            ),
          ),
        ),
      )
    : quiet('Nothing has been handed in.');
  if (!may('evaluate')) return dialog(student.name, attempts);
  return dialog(
    student.name,
    [
      attempts,
      make(
        'p',
        { className: 'actions' },
        button('Show the personal link', () => showLink({})),
        button('Revoke it and make a new one', () => showLink({ revoke: true })),
        !student.counted &&
          !student.adjusted &&
          button(
            'Give a mark …',
            async ({ target }) =>
              (await adjust(assignment.id, student.project, assignment.scale)) && target.closest('dialog').close(),
          ),
      ),
      shown,
      input('deadline', `Extended deadline (${zone}); empty for none`, {
        type: 'datetime-local',
        step: 'any',
        value: student.deadline ? wallClock(student.deadline, zone).replace(/:00$/, '') : '',
      }),
    ],
    'Save the deadline',
    ({ values }) => change({ deadline: fromWallClock(values.deadline, zone) }),
  );
}
