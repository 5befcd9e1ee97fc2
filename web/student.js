// The dialog on an assignment's page in which the staff manages one student's attempts, deadline extension and personal
// link.
import { address, button, copied, fill, isolated, link, make, mark, quiet, table } from './text.js';
import { ask } from './data.js';
import { may } from './account.js';
import { dialog, explain } from './form.js';
import { fromWallClock, knownZone, writer } from './deadline.js';
import { adjust } from './adjust.js';
import { notesOf, put } from './edit.js';
import { lacksFiles, standing, timeField } from './rules.js';

/** `edits`: the Edits of the assignment. */
export async function manageStudent(assignment, id, edits) {
  const base = address('assignments', assignment.id);
  const zone = knownZone(assignment.time_zone);
  const time = writer(zone, 'medium');
  const { students: [student] = [], error } = await ask(`${base}?student=${encodeURIComponent(id)}`).catch(error => ({
    error,
  }));
  if (error) return dialog('Details', make('p', { className: 'failed' }, explain(error)));
  const shown = make('div', { ariaLive: 'polite' });
  const path = address('students', id);
  const command = (text, work, more) =>
    button(text, async ({ target }) => (await work()) && target.closest('dialog').close(), more);
  const discard = ({ number, discarded }) => {
    const [verb, text] = discarded
      ? ['Restore', 'The attempt can count again, and uses one of the attempts of ']
      : ['Discard', 'Until you restore it, the attempt does not count, and is given back to '];
    const title = `${verb} attempt ${number}`;
    return command(
      verb + ' …',
      () =>
        edits.confirm(title, [text, isolated(student.label), '.'], verb, put({ [verb.toLowerCase()]: number }, path)),
      { ariaLabel: title },
    );
  };
  const showLink = async notes =>
    fill(
      shown,
      await ask(base + path, { method: 'PUT', json: {} }).then(
        ({ link }) => copied(`${location.origin}/hand-in#${link}`),
        explain,
      ),
      notesOf(notes),
    );
  const revoke = async () =>
    (await edits.confirm(
      'Revoke the personal link',
      'The link stops working, and you get a new one to send.',
      'Revoke',
      put({ revoke: true }, path),
    )) && showLink(edits.notes);
  const attempts = student.history.length
    ? table(
        ['Attempt', 'Received', assignment.criteria ? "Tests' mark" : 'Mark', 'State'],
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
              [time(attempt.received_at), mark(attempt.mark)].map(cell => make('td', {}, cell)),
              make(
                'td',
                { className: 'words' },
                make(
                  'div',
                  {},
                  make('span', {}, standing(attempt)),
                  may('evaluate') && (attempt.discarded || !lacksFiles(attempt)) && discard(attempt),
                ),
              ),
            ),
          ),
        ),
      )
    : quiet('Nothing has been handed in.');
  if (!may('evaluate')) return dialog(student.label, attempts);
  return edits.dialog(
    student.label,
    [
      student.attention.length > 0 &&
        make('p', { className: 'error' }, student.attention.map(({ message }) => message).join(' ')),
      attempts,
      make(
        'p',
        { className: 'actions' },
        button('Show the personal link', () => showLink()),
        button('Revoke it and make a new one …', revoke),
        !student.counted &&
          !student.adjusted &&
          command('Give a mark …', () => adjust(edits, assignment.id, student.project, assignment.scale)),
      ),
      shown,
      timeField('deadline', `Extended deadline (${zone}); empty for none`, student.deadline, zone),
    ],
    'Save the deadline',
    ({ values }) => put({ deadline: fromWallClock(values.deadline, zone) }, path),
  );
}
