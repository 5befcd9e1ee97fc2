// A mark that the staff has changed by hand.
import { address, button, isolated, make, mark, moment, quiet } from './text.js';
import { ask } from './data.js';
import { may } from './account.js';
import { dialog, field, input } from './form.js';

const pathOf = (id, name) => address('evaluation', id, 'marks', name);
const automatic = (nota, scale) =>
  nota === null ? 'There is no automatic mark.' : `The automatic mark is ${mark(nota, scale)}.`;

/** The dialog for a project of an evaluation, or for a student of an assignment. Resolves to whether it was saved. */
export const adjust = (id, name, scale, { nota = null, mark: now = nota, adjustment: made } = {}) =>
  dialog(
    'Adjust the mark',
    [
      quiet(automatic(nota, scale)),
      input('mark', `Mark, out of ${scale}`, {
        type: 'number',
        required: true,
        min: 0,
        max: Math.max(scale, +mark(nota ?? 0)),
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
    ({ values }) => ask(pathOf(id, name), { method: 'PUT', json: { mark: +values.mark, comment: values.comment } }),
  );

/** Describes the adjustment of a project, if it has one, and offers to change it. Calls `changed` after a change. */
export function adjustment(doc, name, changed) {
  const own = doc.projects[name];
  const { nota, adjustment: made } = own;
  const scale = doc._run_info.scale;
  const undo = () =>
    dialog(
      'Remove the adjustment',
      make('p', {}, 'The adjusted mark and the comment are deleted. ', automatic(nota, scale)),
      'Remove',
      () => ask(pathOf(doc.id, name), { method: 'DELETE' }),
    );
  const command = (text, work) => button(text, async () => (await work()) && changed());
  return [
    made &&
      make(
        'div',
        { className: 'box adjusted' },
        quiet('Adjusted', made.by && [' by ', isolated(made.by)], ` ${moment(made.at)}. `, automatic(nota, scale)),
        make('p', {}, isolated(made.comment)),
        made.outdated &&
          make(
            'p',
            { className: 'error' },
            `The automatic mark was ${mark(made.nota)} then. Save the adjustment again to confirm it.`,
          ),
      ),
    may('evaluate') &&
      own.status === 'done' &&
      make(
        'p',
        { className: 'actions' },
        command('Adjust the mark …', () => adjust(doc.id, name, scale, own)),
        made && command('Remove the adjustment …', undo),
      ),
  ];
}
