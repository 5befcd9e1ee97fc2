// The page that lists the assignments and has the form for a new one. Other pages reuse its table and its form fields.
import { address, choice, fill, isolated, joined, link, make, quiet, state, table, warningsOf } from './text.js';
import { Refusal, repeat } from './data.js';
import { may } from './account.js';
import { field, Form, sides } from './form.js';
import { Drop, solutionDrop, testsDrop } from './drop.js';
import { scaleField } from './submit.js';
import { due, openness, ruleFields, settingsOf } from './rules.js';

/** Returns the fields for a roster, and a function from a form's values to the file. */
export function rosterFields() {
  const drop = new Drop(
    'roster',
    'Roster',
    'The grading worksheet of Moodle, the gradebook of Canvas, or a list of names.',
  );
  return [
    sides(drop.element, field('names', 'Or type the names, one per line', make('textarea', { rows: 5 }))),
    async ({ names }) => {
      const file = await drop.file;
      if (!file === !names)
        throw new Error(
          file ? 'Choose either a roster or type names, not both.' : 'Choose a roster, or type the names.',
        );
      return file ?? new File([names], 'names.txt');
    },
  ];
}

/** Returns the drop areas for tests and a solution, and a function that gives their files. */
export function testFields() {
  const tests = testsDrop();
  const solution = solutionDrop();
  return [
    sides(tests.element, solution.element),
    async () => ({ tests: await tests.required(), solution: await solution.file }),
  ];
}

function create(main) {
  if (!may('evaluate')) throw new Refusal(403, { detail: 'You may not create assignments.' });
  document.title = 'New assignment · testmesh';
  const [testParts, tests] = testFields();
  const [rosterParts, roster] = rosterFields();
  const groups = field(
    'groups',
    'Links',
    choice({ '': 'As the roster suggests', no: 'One for each student', yes: 'One for each group' }),
  );
  fill(
    main,
    make('h1', {}, 'New assignment'),
    quiet('Each student gets a personal link, hands in there, and sees the visible tests at once.'),
    new Form(
      'New assignment',
      [testParts, rosterParts, ruleFields(undefined, [scaleField(), groups])],
      'Create',
      async form => {
        const { values } = form;
        const settings = {
          ...settingsOf(values),
          scale: +values.scale || undefined,
          groups: { yes: true, no: false }[values.groups],
        };
        const { id, notes = [] } = await form.send('/assignments', {
          settings,
          ...(await tests()),
          roster: await roster(values),
        });
        sessionStorage['notes-' + id] = JSON.stringify(notes);
        location.href = address('assignment', id);
      },
    ).element,
  );
}

const row = item =>
  make(
    'tr',
    {},
    make('th', { scope: 'row' }, link(address('assignment', item.id), isolated(item.name))),
    [
      openness(item),
      due(item),
      `${item.handed_in} of ${item.student_count}`,
      joined([item.attention && state('attention', item.attention), item.published ? 'published' : 'not published']),
    ].map(text => make('td', {}, text)),
  );

export const assignmentTable = items =>
  table(['Name', 'State', 'Deadline', 'Handed in', 'Marks'], make('tbody', {}, items.map(row)));

export function assignments(main, below) {
  if (below === 'new') return create(main);
  document.title = 'Assignments · testmesh';
  const list = make('div');
  fill(
    main,
    make(
      'div',
      { className: 'head' },
      make('h1', {}, 'Assignments'),
      may('evaluate') && make('a', { href: '/assignment/new', className: 'main' }, 'New assignment'),
    ),
    list,
  );
  return repeat('/assignments', ({ items, warnings }) =>
    fill(
      list,
      warningsOf({ warnings }),
      items.length
        ? assignmentTable(items)
        : quiet(
            'There is none yet. With an assignment, students hand in through personal links and get feedback at once.',
          ),
    ),
  );
}
