// The commands that act on a whole run (an evaluation): downloads, stopping, rerunning, adding late submissions,
// renaming and deletion.
import {
  address,
  button,
  byName,
  fill,
  folded,
  isolated,
  joined,
  labels,
  link,
  make,
  notes,
  quiet,
  warning,
} from './text.js';
import { ask, forced, repeat, successor } from './data.js';
import { may } from './account.js';
import { dialog, explain, input, sides } from './form.js';
import { criteriaCommands } from './criteria.js';
import { deleteAndLeave, editsOf, openRun } from './edit.js';
import { solutionDrop, submissionsDrop, testsDrop } from './drop.js';
import { gradebook, menu, nameLine } from './gradebook.js';
import { finished } from './attention.js';
import { trustField } from './submit.js';
import { isSuite, runName } from './overview.js';

const mayBeSuperseded = doc => !doc.assignment && ('marking_rules' in doc || Object.keys(doc.projects).length > 1);
const accepted = new Set(); // the later evaluations in spite of which the user goes on

/** Resolves to whether to go on with `doc`. Asks if its class has been run again. */
async function confirmLatest(doc) {
  const id = mayBeSuperseded(doc) && (await successor(doc).catch(() => false)); // the next request reports a failure
  if (!id || accepted.has(id)) return true;
  return dialog(
    'This is not the latest evaluation',
    make('p', {}, runAgain(id)),
    'Use this one',
    () => void accepted.add(id),
    'Cancel',
  );
}

const runAgain = id =>
  make('span', {}, 'This class has been run again since. ', link(address('run', id), 'Open the latest evaluation'));

/** Describes the preview of a rerun of `doc`. */
function lateChanges(doc, { projects, ignored, remarks }) {
  const label = labels({ ...doc.projects, ...projects });
  const who = is =>
    Object.keys(projects)
      .filter(name => is(projects[name]))
      .map(label)
      .sort(byName);
  const marked = who(one => one.change === 'replaced' && (one.has_points || one.adjusted));
  const said = [...remarks.filter(({ code }) => code !== 'late-submission'), ...ignored];
  return [
    !Object.keys(projects).length && make('p', {}, 'Nobody is added, and no work is replaced.'),
    nameLine(
      'Added',
      who(one => one.change === 'added'),
    ),
    nameLine(
      'Work replaced',
      who(one => one.change === 'replaced'),
    ),
    marked.length > 0 &&
      warning(
        'Points and adjusted marks stay, although they were given for the replaced work: ',
        joined(marked.map(isolated), ', '),
      ),
    said.length > 0 && folded('Notes on the upload', notes(said)),
  ];
}

function addLate(doc) {
  const base = address('evaluation', doc.id);
  const drop = submissionsDrop();
  dialog(
    'Add late submissions',
    [
      quiet(
        'A submission replaces that of the same student, or is added. ' +
          'The result is a new evaluation with the marks of the whole class; this one stays as it is.',
      ),
      drop.element,
    ],
    'Add and run',
    async form => {
      const file = await drop.required();
      if (!(await confirmLatest(doc))) return true;
      const preview = await form.send(forced(base + '/preview/rerun'), { file });
      const isWanted =
        form.element.isConnected &&
        (await dialog('Check the changes', lateChanges(doc, preview), 'Apply', () => {}, 'Cancel'));
      return !isWanted || openRun(await form.send(base + '/rerun', { file }));
    },
  );
}

function markAgain(doc) {
  const [tests, solution] = [testsDrop(), solutionDrop()];
  dialog(
    'Mark again',
    [
      quiet(
        'Send the whole folder of tests, because it replaces the earlier one. ' +
          'An empty field keeps what you sent before. ' +
          'Late submissions and adjusted marks stay, and so does this evaluation.',
      ),
      sides(tests.element, solution.element),
      trustField(),
    ],
    'Mark the class',
    async form => {
      const options = { trust_tests: !!form.values.trust_tests };
      const files = { tests: await tests.file, solution: await solution.file };
      if (!files.tests && !files.solution && !options.trust_tests)
        throw new Error('Choose your tests or your solution.');
      if (!(await confirmLatest(doc))) return true;
      return openRun(await form.send(address('evaluation', doc.id, 'rerun'), { ...files, options }));
    },
  );
}

const rename = (base, doc) =>
  dialog(
    'Rename this evaluation',
    input('name', 'Name', { required: true, maxLength: 100, value: doc.name ?? '' }),
    'Rename',
    ({ values }) => ask(base + '/name', { method: 'PUT', json: values }),
  );

const remove = (base, doc) =>
  dialog(
    'Delete this evaluation',
    make(
      'p',
      {},
      'The files, results and marks of ',
      make('b', {}, isolated(runName(doc))),
      ' are deleted on all nodes. This cannot be undone.',
    ),
    'Delete',
    () => deleteAndLeave(base + '?purge=1', '/'),
  );

// While `element` is in the page, it links to the latest evaluation of the class, if `doc` is an earlier one. Call it
// again with each new document, since the class may be renamed.
export async function pointToLatest(element, doc) {
  if (!mayBeSuperseded(doc)) return;
  const isFirst = !element.doc;
  element.doc = doc;
  const show = id => {
    element.hidden = !id;
    fill(
      element,
      id && [
        runAgain(id),
        'marking_rules' in doc &&
          may('evaluate', 'submit') &&
          button('Mark again from there …', () => markAgain({ ...element.doc, id })),
      ],
    );
  };
  if (isFirst)
    await repeat(
      () => successor(element.doc),
      show,
      3000,
      () => element.isConnected,
    );
}

// Returns the element, and a function that takes each new document of the run. Calls `changed` after a change.
// `grading` are further items for the menu of marks.
export function commands(id, changed, ...grading) {
  const base = address('evaluation', id);
  const element = make('div', { className: 'actions' });
  const wrong = make('p', { className: 'wrong', role: 'alert' });
  const command = (text, work) =>
    button(text, async ({ target }) => {
      target.disabled = true;
      await work().then(
        () => fill(wrong),
        error => fill(wrong, explain(error)),
      );
      target.disabled = false;
    });
  const stop = command('Stop', () => ask(base, { method: 'DELETE' }));
  const late = button('Add late submissions …', () => addLate(doc));
  const marking = button('Mark again …', () => markAgain(doc));
  const again = command('Rerun the failed tests', async () => {
    if (await confirmLatest(doc))
      await openRun(await ask(base + '/rerun', { method: 'POST', json: { only: 'failed' } }));
  });
  let doc, markByHand, offerCriteria;
  return [
    element,
    news => {
      const { criteria, assignment = id } = news;
      if (!doc) {
        let items = [];
        // An attempt has no criteria of its own.
        if (assignment === id) [markByHand, items, offerCriteria] = criteriaCommands(editsOf(news), id, changed);
        fill(
          element,
          gradebook(base, news._run_info.scale, [...grading, ...items], () => confirmLatest(doc)),
          may('evaluate', 'submit') &&
            !news.assignment && [
              news.options && button('Test again …', () => location.assign('/?like=' + id)),
              menu('Manage', [
                late,
                ...('marking_rules' in news ? [marking] : []),
                again,
                button('Rename …', async () => (await rename(base, doc)) && changed()),
                button('Delete …', () => remove(base, doc)),
              ]),
              stop,
              wrong,
            ],
        );
      }
      doc = news;
      if ((criteria || !isSuite(doc)) && markByHand?.parentNode === null) element.prepend(markByHand);
      offerCriteria?.(doc);
      stop.hidden = finished(doc);
      late.disabled = marking.disabled = !finished(doc);
      again.disabled =
        !finished(doc) || Object.values(doc.projects).every(project => project.outcome === 'passed' && !project.faults);
    },
  ];
}
