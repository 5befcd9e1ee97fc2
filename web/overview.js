// The first lines about a run (an evaluation): whether it passed, how far it is, and which faults it survived.
import { duration, fill, isolated, joined, make, phrase, plural, quiet, state } from './text.js';
import { finished } from './attention.js';
import { fullName, gitOf } from './repository.js';

const CLEARLY_LONGER = 1.5;

/** Whether a run or a project has its own tests, and so a verdict. With an instructor's tests it has only marks. */
export const isSuite = subject => 'verdict' in subject;

/** The verdict of a run or a project, or else its status. A need for attention comes first, and is never green. */
export function verdict({ attention, status, verdict: word = status }) {
  if (!attention) return state(word ?? status);
  return state(
    'attention',
    [attention, status !== 'done' ? status : word !== status && word].filter(Boolean).map(phrase).join(', '),
  );
}

/** Takes the place of the failures that a page has counted, until their details have arrived. */
export const awaitedFailures = () => make('p', {}, 'Loading the failures …');

/** The node calls a run of repositories "repositories" if the user gave it no name. */
export const isUnnamed = run => run.name === 'repositories';
export const runName = run =>
  (isUnnamed(run) && (gitOf(run) ? fullName(gitOf(run)) : (run.repository ?? run.first_names))) || run.name || run.id;

const leader = ({ name, address }) => [make('b', {}, isolated(name)), ' (', isolated(address), ')'];

/** Says why a project has not passed although its tests may have. */
export const repairNote = ({ repair }, name = 'The project') =>
  repair &&
  make(
    'p',
    { className: 'takeover caveat' },
    make('b', {}, isolated(name), ' could not be set up as declared: '),
    isolated(repair),
  );

/** The faults of nodes that the run has survived. */
export const faultNotes = ({ takeover, lost_work = {} }) =>
  [
    ...Object.entries(lost_work).map(([node, count]) => [
      'Work was lost on ',
      make('b', {}, isolated(node)),
      `; ${plural(count, 'module')} ran again.`,
    ]),
    takeover && [leader(takeover.to), ' took over as leader from ', leader(takeover.from), '.'],
  ].map(note => note && make('p', { className: 'takeover' }, note));

/** `shares` maps each look (a CSS class) to its part of `total`. */
export const progressBar = (shares, total, ariaLabel) =>
  make(
    'div',
    { className: 'progress', role: 'img', ariaLabel },
    Object.entries(shares).map(([className, count]) => {
      const part = make('i', { className, hidden: !count });
      part.style.width = (count / (total || 1)) * 100 + '%';
      return part;
    }),
  );

/** Modules that kept their result in a rerun took none of this run's time. */
function took({ module_results, _run_info: { eval_time } }) {
  const sum = Object.values(module_results)
    .flatMap(Object.values)
    .reduce((total, module) => total + (module.cached ? 0 : module.time), 0);
  const isClear = sum >= eval_time * CLEARLY_LONGER && sum >= eval_time + 1;
  return `took ${duration(eval_time)}` + (isClear ? ` for ${duration(sum)} of tests` : '');
}

/** The time of a run. The node sends no event when only the time changes, so the element counts on by itself. */
export function elapsed(doc) {
  if (finished(doc)) return took(doc);
  const element = make('span');
  const zeroMs = performance.now() - doc._run_info.eval_time * 1000;
  const tick = () => {
    fill(element, `${duration((performance.now() - zeroMs) / 1000)} so far`);
    setTimeout(() => element.isConnected && tick(), 1000);
  };
  tick();
  return element;
}

/** What an unfinished run waits for or is doing, if the node says so. The text may quote a project's output. */
export function activity(doc) {
  const text = doc.wait?.message ?? doc.preparation?.message ?? doc.step;
  return text && make('bdi', { className: 'activity' }, text);
}

/** The progress of a run of one project, in modules. */
export function moduleProgress(doc) {
  const modules = Object.values(doc.module_results).flatMap(Object.values);
  if (finished(doc)) return quiet(joined([plural(modules.length, 'module'), elapsed(doc)]));
  const countDone = has => modules.filter(module => module.status === 'done' && has(module)).length;
  const failed = countDone(module => module.failed + module.errors > 0);
  const error = countDone(module => module.blame === 'cluster');
  const shares = { passed: doc.executed - failed - error, failed, error };
  const text = `${doc.executed} of ${plural(modules.length, 'module')}`;
  return [
    progressBar(shares, modules.length, text),
    make('p', {}, joined([activity(doc), modules.length && text, elapsed(doc)])),
  ];
}
