// The criteria of a class or an assignment, for which the staff gives points beside the tests: the commands that set
// them and exchange the table of points, and the view of one student's points. The page for marking is marking.js.
import { address, button, isolated, make, mark, moment, quiet, table } from './text.js';
import { ask } from './data.js';
import { may } from './account.js';
import { dialog, input } from './form.js';
import { Drop } from './drop.js';

export const byHand = criteria => criteria.filter(({ name }) => name !== 'tests');

/** The page for marking, at the project `name` or else at the first one with an empty criterion. */
export const markingPage = (id, name = '') => address('run', id) + '?' + new URLSearchParams({ 'by-hand': name });

/** The points and comments of a project or a student. Only the staff learns who gave them. */
export const pointsTable = ({ criteria }) =>
  criteria &&
  make(
    'div',
    { className: 'points' },
    table(
      ['Criterion', 'Points', 'Comment'],
      make(
        'tbody',
        {},
        criteria.map(({ name, max, points, comment, by, at }) =>
          make(
            'tr',
            {},
            make('th', { scope: 'row' }, isolated(name)),
            make('td', {}, `${points === null ? '–' : +mark(points)} of ${max}`),
            make('td', { className: 'comment' }, isolated(comment), at && quiet(author({ by, at }))),
          ),
        ),
      ),
    ),
  );

export const author = ({ by, at }) => ['Saved', by && [' by ', isolated(by)], ' ' + moment(at)];

const hasName = (rows, { name }) => rows.some(row => !row.name.localeCompare(name, 'en', { sensitivity: 'base' }));

/** Asks before a new name takes the place of a criterion with points. An assignment has a preview for that. */
async function confirmRenaming({ assignment, criteria = [], projects }, wanted) {
  const given = Object.values(projects).flatMap(own => byHand(own.criteria ?? []).filter(row => row.points !== null));
  const lost = criteria.filter(row => !hasName(wanted, row) && hasName(given, row)).map(({ name }) => name);
  if (assignment || !lost.length || wanted.every(row => hasName(criteria, row))) return;
  const text = `The points for ${lost.join(', ')} do not move to a new name, so every mark becomes incomplete.`;
  if (!(await dialog('Rename the criterion?', make('p', {}, isolated(text)), 'Rename', () => {}, 'Cancel')))
    throw new Error('Nothing has changed.');
}

/** Resolves to whether the criteria were saved. */
function setCriteria(edits, id, { criteria = [], _run_info: { scale } }) {
  const rows = make('div', { className: 'criteria' });
  const addRow = ({ name = '', max = '' } = {}) => {
    const number = rows.children.length + 1;
    rows.append(
      make(
        'div',
        { className: 'sides' },
        input('name' + number, `Criterion ${number}`, { value: name, placeholder: 'such as style' }),
        input('max' + number, `Points for criterion ${number}`, { value: max, inputMode: 'decimal' }),
      ),
    );
  };
  [...byHand(criteria), {}].forEach(addRow);
  rows.oninput = ({ target }) => void (rows.lastChild.contains(target) && addRow());
  return edits.dialog(
    'Criteria',
    [
      quiet(
        `The mark is the student's share of all points, scaled to ${scale}. ` +
          'A student has no mark until every criterion has points. ' +
          'To remove a criterion, empty its name. Its points are kept under that name, but do not count.',
      ),
      input('tests', 'Points for the tests', {
        required: true,
        inputMode: 'decimal',
        value: criteria.find(({ name }) => name === 'tests')?.max ?? '',
      }),
      rows,
    ],
    'Save',
    async ({ values }) => {
      const others = [...rows.children]
        .map((_, at) => ({ name: values['name' + (at + 1)], max: values['max' + (at + 1)] }))
        .filter(({ name, max }, at) => name || (max && at >= byHand(criteria).length));
      if (!others.length && !criteria.length) throw new Error('Name at least one criterion.');
      const now = await ask(address('evaluation', id));
      if (JSON.stringify(now.criteria ?? []) !== JSON.stringify(criteria))
        throw new Error('Not saved: someone has just changed the criteria. Open this dialog again to see them.');
      await confirmRenaming(now, others);
      const request = others.length
        ? { method: 'PUT', json: { criteria: [{ name: 'tests', max: values.tests }, ...others] } }
        : { method: 'DELETE' };
      return { path: '/criteria', url: address('evaluation', id, 'criteria'), send: url => ask(url, request) };
    },
  );
}

function uploadPoints(edits, id) {
  const drop = new Drop('file', 'Table of points', 'As CSV. Empty and unedited cells change nothing.');
  return edits.dialog('Upload points', drop.element, 'Upload', async () => {
    const body = await drop.required();
    return {
      path: '/points',
      url: address('evaluation', id, 'points'),
      send: url => ask(url, { method: 'POST', body, headers: { 'Content-Type': 'text/csv' } }),
    };
  });
}

// Returns the button "Mark by hand", items for the menu of marks, and a function that takes each new document.
// Calls `changed` after a change.
export function criteriaCommands(edits, id, changed = () => {}) {
  const current = () => ask(address('evaluation', id)); // a colleague may have set criteria since the last poll
  const start = button('Mark by hand', async () => {
    const it = await current();
    if (it.criteria || (await setCriteria(edits, id, it))) location.assign(markingPage(id));
  });
  const set = button('Criteria …', async () => (await setCriteria(edits, id, await current())) && changed());
  const upload = button('Upload points …', async () => (await uploadPoints(edits, id)) && changed());
  const download = make(
    'a',
    { href: address('evaluation', id, 'points.csv') + '?bom=1', download: '' },
    'Table of points',
    make('span', {}, '.csv'),
  );
  return [
    start,
    [set, download, upload],
    ({ criteria }) => {
      start.hidden = set.hidden = !may('evaluate');
      download.hidden = !criteria;
      upload.hidden = set.hidden || download.hidden;
    },
  ];
}
