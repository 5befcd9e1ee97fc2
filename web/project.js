// The page of one project in a run, with its mark, its results and its files.
import {
  address,
  ADVICE,
  button,
  byName,
  counts,
  fill,
  isolated,
  joined,
  labels,
  link,
  make,
  moment,
  plain,
  plural,
  points,
  quiet,
  shownMark,
  state,
  view,
  warningBox,
  withFields,
} from './text.js';
import { ask, latest, watch } from './data.js';
import { may } from './account.js';
import { doubted, finished, reasons } from './attention.js';
import { adjustment } from './adjust.js';
import { markingPage, pointsTable } from './criteria.js';
import { earlyTests } from './early.js';
import { history } from './history.js';
import { commands, pointToLatest } from './manage.js';
import { menu } from './gradebook.js';
import { isSuite, isUnnamed, moduleProgress, repairNote, runName, faultNotes, verdict } from './overview.js';
import { fullName, version } from './repository.js';
import { results } from './results.js';
import { timeline } from './timeline.js';

const SUGGESTIONS_MAX = 5;

// For a name that no project has: goes to the project with that display name, or suggests those that share a word with
// it.
function lookFor(doc, wanted, label) {
  const names = Object.keys(doc.projects);
  const same = names.filter(name => label(name) === wanted);
  if (same.length) location.replace(address('run', doc.id, same[0]) + location.search);
  const words = wanted
    .split(/[\s_]+/)
    .map(plain)
    .filter(Boolean);
  const shared = name => words.filter(word => plain(name + label(name)).includes(word)).length;
  const near = names
    .map(name => [name, shared(name)])
    .filter(([, count]) => count)
    .sort((a, b) => b[1] - a[1])
    .slice(0, SUGGESTIONS_MAX);
  return [
    'This evaluation has no such project. ',
    ...near.flatMap(([name], at) => [
      at ? ', ' : 'Did you mean ',
      link(address('run', doc.id, name), isolated(label(name))),
    ]),
    near.length ? '?' : link(address('run', doc.id), 'All projects'),
  ];
}

// A test function that could not be collected is one error, but the class's table has one for each of its parameters.
async function countsAsInTable(id, name, own) {
  const { tests, projects } = await ask(address('evaluation', id, 'matrix'));
  const errors = tests.filter((_, at) => projects[name][at] === 'E');
  const functions = plural(new Set(errors.map(test => test.replace(/(::.*?)\[.*/s, '$1'))).size, 'test function');
  return errors.length > own.errors
    ? joined([counts({ ...own, errors: 0 }), `${errors.length} errors in ${functions}`])
    : counts(own);
}

export function project(main, id, name) {
  const title = make('h1');
  const about = make('p', { className: 'big' });
  const why = make('p', { className: 'error' });
  const tested = make('p', { className: 'quiet tested' });
  const past = make('div', { className: 'history' });
  const showPast = latest(parts => fill(past, parts));
  const tally = make('span');
  const showTally = latest(parts => fill(tally, parts));
  const adjusted = make('div');
  const others = make('nav', { ariaLabel: 'Projects', className: 'others' });
  const [warnings, warn] = warningBox();
  const newer = make('p', { className: 'box actions', hidden: true });
  const check = make('div');
  const progress = make('div');
  const grading = make('div');
  const [actions, offerCommands] = commands(id, refresh, grading);
  const [times, showTimes] = timeline(id);
  const [early, listeners, updateEarly] = earlyTests(id);
  const [body, update] = results(id, name, { chosen: view.get('test') });
  fill(
    main,
    make('div', { className: 'head' }, title, others, actions),
    tested,
    newer,
    warnings,
    about,
    progress,
    why,
    early,
    check,
    past,
    adjusted,
  );

  /** The controls for grading are in a menu, unless there are an instructor's tests. */
  function offerGrading(doc) {
    const own = doc.projects[name];
    if (doc.assignment && doc.assignment !== id) {
      const more = own.adjustment && ' and the adjustment';
      return void fill(
        adjusted,
        quiet('This is a single attempt. Its mark includes any late deduction', more, '.'),
        pointsTable(own),
      );
    }
    const [description, buttons] = adjustment(doc, name, refresh);
    fill(
      adjusted,
      pointsTable(own),
      !own.adjustment && own.mark_reasons?.length > 0 && quiet(own.mark_reasons.join(' ')),
      description,
      make(
        'p',
        { className: 'actions' },
        own.criteria && may('evaluate') && button('Give points', () => location.assign(markingPage(id, name))),
        !isSuite(doc) && buttons,
      ),
    );
    if (!isSuite(doc) || own.status !== 'done') return;
    const feedback = address('evaluation', id, 'feedback.txt') + '?' + new URLSearchParams({ project: name });
    fill(grading, buttons, link(feedback, 'Feedback for the student'));
    if (!grading.isConnected) fill(actions, menu('Marks and feedback', [grading]));
  }

  let source, tallied, drawn;
  function show(doc) {
    const own = doc.projects[name];
    const label = labels(doc.projects);
    const { warnings: all = [], withheld } = doubted(doc);
    // not those about classmates
    warn({
      withheld,
      warnings: all.filter(({ path, kind }) => path === name || (!doc.projects[path] && kind !== 'marks-incomplete')),
    });
    // A classmate's points must not end a selection or take the focus.
    const parts = [own, doc.module_results?.[name], doc.name, doc.status, withheld];
    if (own && finished(doc) && drawn === (drawn = JSON.stringify(parts))) return;
    adjusted.hidden = body.hidden = why.hidden = !own;
    if (!own) return void fill(about, lookFor(doc, name, label));
    const names = Object.keys(doc.projects).sort((a, b) => byName(label(a), label(b)));
    const at = names.indexOf(name);
    const run = runName(doc);
    const isWholeRun = names.length === 1 && !doc.assignment; // such a run has no other page
    if (isWholeRun) offerCommands(doc);
    if (finished(doc)) pointToLatest(newer, doc).catch(console.warn);
    fill(progress, isWholeRun && [moduleProgress(doc), faultNotes(doc)], repairNote(own));
    document.title = `${label(name)} · ${run} · testmesh`;
    const above = doc.assignment ? address('assignment', doc.assignment) : names.length > 1 && address('run', id);
    fill(
      title,
      above
        ? [link(above, isolated(run)), ' / ']
        : doc.name && !isUnnamed(doc) && run !== label(name) && [isolated(run), ' / '],
      isolated(own.git && !doc.assignment ? fullName(own.git) : label(name)),
    );
    fill(tested, joined([own.git && version(own.git), !doc.assignment && `started ${moment(doc.submitted_at)}`]));
    fill(
      others,
      [
        ['‹ ', names[at - 1]],
        ['› ', names[at + 1]],
      ].map(([sign, other]) => other && link(address('run', id, other), sign, isolated(label(other)))),
    );
    if (tallied !== (tallied = counts(own) + doc.status)) {
      showTally(counts(own));
      if (own.errors && !isSuite(doc)) showTally(countsAsInTable(id, name, own).catch(() => counts(own)));
    }
    const markText = (own.tests_only ? "tests' mark " : '') + shownMark(own, doc._run_info.scale);
    fill(
      about,
      joined([
        ...(isSuite(doc)
          ? [
              make('b', {}, verdict(isWholeRun ? doc : own)),
              counts(own),
              own.status === 'done' && make('span', { className: 'quiet' }, !own.tests_only && 'mark ', markText),
            ]
          : [
              doc.attention && (isWholeRun || withheld) && verdict(doc),
              make('b', {}, markText),
              own.status !== 'done' && state(own.status),
              counts(own) && tally,
            ]),
        'earned' in own && [own.criteria && 'tests: ', points(own)],
        own.late && 'late',
        own.group && ['group ', isolated(own.group)],
        own.coverage !== undefined && `coverage ${own.coverage} %`,
      ]),
    );
    const reason = reasons(doc).get(name);
    fill(why, !all.some(one => one.why === reason) && reason && withFields(reason.replace(ADVICE, '')));
    offerGrading(doc);
    // A repository's folder is known only after the clone, and its last pass matters only after a failure.
    if (source !== (source = [own.source, own.verdict, own.status, doc.status].join()) && !doc.assignment)
      showPast(history(doc, name));
    if (!body.isConnected) main.append(...(finished(doc) ? [body, times] : [times, body]));
    if (own.failed + own.errors > 0 && times.nextSibling === body) body.after(times);
    if (names.length === 1) showTimes(doc);
    fill(
      check,
      own.suggested_as_of &&
        doc.options &&
        may('evaluate', 'submit') &&
        button(`Test with the packages of ${own.suggested_as_of} …`, () =>
          location.assign('/?' + new URLSearchParams({ like: id, dated: name })),
        ),
    );
    updateEarly(doc.module_results[name]);
    update(doc);
  }
  async function refresh() {
    show(await ask(address('evaluation', id)));
  }
  return watch('evaluation', id, show, listeners);
}
