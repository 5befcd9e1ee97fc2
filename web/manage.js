// The commands that act on a whole run (an evaluation): downloads, stopping, rerunning, adding late submissions,
// renaming and deletion.
import { address, button, fill, isolated, link, make, quiet } from './text.js';
import { ask, successor } from './data.js';
import { may } from './account.js';
import { dialog, explain, input, sides } from './form.js';
import { criteriaCommands } from './criteria.js';
import { deleteAndLeave, editsOf, openRun } from './edit.js';
import { solutionDrop, submissionsDrop, testsDrop } from './drop.js';
import { gradebook, menu } from './gradebook.js';
import { finished } from './attention.js';
import { trustField } from './submit.js';
import { isSuite, runName } from './overview.js';

function addLate(base) {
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
    async form => openRun(await form.send(base + '/rerun', { file: await drop.required() })),
  );
}

function markAgain(base) {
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
    async form =>
      openRun(
        await form.send(base + '/rerun', {
          tests: await tests.file,
          solution: await solution.file,
          options: { trust_tests: !!form.values.trust_tests },
        }),
      ),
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

// Fills `element` with a link to the latest evaluation of the class, if `doc` is an earlier one.
export async function pointToLatest(element, doc) {
  const hasTests = 'marking_rules' in doc;
  const isClass = !doc.assignment && (hasTests || Object.keys(doc.projects).length > 1);
  const id = isClass && (await successor(doc));
  element.hidden = !id;
  if (id)
    fill(
      element,
      make('span', {}, 'This class has been run again since. ', link(address('run', id), 'Open the latest evaluation')),
      hasTests &&
        may('evaluate', 'submit') &&
        button('Mark again from there …', () => markAgain(address('evaluation', id))),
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
  const late = button('Add late submissions …', () => addLate(base));
  const marking = button('Mark again …', () => markAgain(base));
  const again = command('Rerun the failed tests', () =>
    ask(base + '/rerun', { method: 'POST', json: { only: 'failed' } }).then(openRun),
  );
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
          (criteria || !isSuite(news)) && markByHand,
          gradebook(base, news._run_info.scale, ...grading, ...items),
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
      offerCriteria?.({ criteria, scale: doc._run_info.scale });
      stop.hidden = finished(doc);
      late.disabled = marking.disabled = !finished(doc);
      again.disabled =
        !finished(doc) || Object.values(doc.projects).every(project => project.outcome === 'passed' && !project.faults);
    },
  ];
}
