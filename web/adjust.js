// Lets the staff change a mark by hand, and shows such an adjustment. Used by a project's page and by the dialog about
// a student.
import { address, button, isolated, make, mark, moment, quiet, shownMark, warning } from './text.js';
import { ask } from './data.js';
import { may } from './account.js';
import { field, input } from './form.js';
import { editsOf } from './edit.js';

const editOf = (id, name, method, json) => ({
  path: address('marks', name),
  url: address('evaluation', id, 'marks', name),
  send: url => ask(url, { method, json }),
});

const automatic = ({ nota, criteria }, scale) =>
  nota === null
    ? 'There is no automatic mark.'
    : `The ${criteria ? "tests'" : 'automatic'} mark is ${mark(nota, scale)}.`;

/** The dialog for a project of an evaluation, or for a student of an assignment. Resolves to whether it was saved. */
export const adjust = (edits, id, name, scale, own = { nota: null }) => {
  const { nota, mark: now = nota, adjustment: made } = own;
  return edits.dialog(
    'Adjust the mark',
    [
      quiet(own.criteria && !made ? `With the criteria, the mark is ${shownMark(own, scale)}.` : automatic(own, scale)),
      own.criteria && warning('An adjusted mark replaces the points of all criteria.'),
      own.late_days > 0 && warning('This work is late. An adjusted mark replaces the deduction for lateness.'),
      input('mark', `Mark, out of ${scale}`, {
        type: 'number',
        required: true,
        min: 0,
        max: Math.max(scale, +mark(nota ?? 0), +mark(now ?? 0)),
        step: 'any',
        value: now === null ? '' : +mark(now),
      }),
      field(
        'comment',
        'Comment, which the student reads',
        make('textarea', { required: true, rows: 4, value: made?.comment ?? '' }),
      ),
    ],
    'Save',
    ({ values }) => editOf(id, name, 'PUT', { mark: +values.mark, comment: values.comment }),
  );
};

/** Returns the description of a project's adjustment, and the buttons that change it and then call `changed`. */
export function adjustment(doc, name, changed) {
  const own = doc.projects[name];
  const made = own.adjustment;
  const scale = doc._run_info.scale;
  const edits = editsOf(doc);
  const undo = () =>
    edits.confirm(
      'Remove the adjustment',
      [
        'The adjusted mark and the comment are deleted. ',
        own.criteria ? 'The criteria count again.' : automatic(own, scale),
      ],
      'Remove',
      editOf(doc.id, name, 'DELETE'),
    );
  const command = (text, work) => button(text, async () => (await work()) && changed());
  return [
    made &&
      make(
        'div',
        { className: 'box adjusted' },
        quiet('Adjusted', made.by && [' by ', isolated(made.by)], ` ${moment(made.at)}. `, automatic(own, scale)),
        make('p', {}, isolated(made.comment)),
        made.outdated &&
          make(
            'p',
            { className: 'error' },
            `The automatic mark was ${mark(made.nota)} then. Save the adjustment again to confirm it.`,
          ),
      ),
    may('evaluate') &&
      own.status === 'done' && [
        command('Adjust the mark …', () => adjust(edits, doc.id, name, scale, own)),
        made && command('Remove the adjustment …', undo),
      ],
  ];
}
