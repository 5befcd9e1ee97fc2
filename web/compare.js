// Shows what has changed since an earlier run, on the page of a run and on that of a project.
import {
  address,
  folded,
  isolated,
  labels,
  link,
  make,
  mark,
  moment,
  plural,
  quiet,
  shownMark,
  table,
} from './text.js';
import { ask } from './data.js';

const SHOWN = 8; // tests in a list, before the rest is folded
const NOW = { '.': 'Pass now', F: 'Fail now', E: 'Fail now', s: 'Skipped now', x: 'Fail as expected now' };
const [OTHERWISE, NEW_BAD, NEW, GONE] = ['Fail in another way', 'New and failing', 'New', 'Removed or not run'];
const TITLES = [...new Set(Object.values(NOW)), OTHERWISE, NEW_BAD, NEW, GONE, 'Points'];

const fails = letter => NOW[letter] === NOW.F;
const moduleOf = test => test.split('::')[0];
const brief = test => test.replace(/^.*?::(test_)?/, '');

const names = ([title, tests]) =>
  make(
    'div',
    {},
    make('b', {}, title, ': '),
    isolated(tests.slice(0, SHOWN).join(', ')),
    tests.length > SHOWN && folded(`and ${tests.length - SHOWN} more`, isolated(tests.slice(SHOWN).join(', '))),
  );

async function askRun(id) {
  const [doc, letters] = await Promise.all(['', '/matrix'].map(below => ask(address('evaluation', id) + below)));
  return { doc, letters };
}

/** The results of one project in a run. `isWhole`: a test without a result was not part of the run. */
function side({ doc, letters }, name) {
  const all = letters.tests.map((test, at) => [test, letters.projects[name]?.[at].replace('X', '.') ?? '-']);
  const tests = new Map(all.filter(([, letter]) => letter !== '-'));
  const project = doc.projects[name];
  const isFinal = project.status === 'done' && !letters.waiting;
  const isCut = ({ outcome, blame }) => outcome === 'cancelled' || blame === 'cluster';
  const isWhole = isFinal && tests.size > 0 && !Object.values(doc.module_results[name] ?? {}).some(isCut);
  return { tests, project, isFinal, isWhole, credits: letters.partial?.[name] };
}

/** Returns an element for each of TITLES that has tests. Tests that `brief` would confuse keep their ids. */
function changes(before, now) {
  const all = [...new Set([...now.tests.keys(), ...before.tests.keys()])];
  const namesakes = Map.groupBy(all, brief);
  // A module that is not collected has one letter, which stands for the tests that the other run lists.
  const listed = new Set(all.filter(test => test !== moduleOf(test)).map(moduleOf));
  const found = new Map(TITLES.map(title => [title, []]));
  for (const test of all.filter(one => !listed.has(one))) {
    const [old, letter] = [before, now].map(({ tests }) => tests.get(test) ?? tests.get(moduleOf(test)));
    const add = (title, more = '') =>
      found.get(title).push((namesakes.get(brief(test)).length > 1 ? test : brief(test)) + more);
    const credits = [before, now].map(one => one.credits?.[test]);
    const whole = letter === '.' ? (credits[0] ?? credits[1])?.points : 0;
    const [then, earned] = credits.map(credit => credit?.earned ?? whole ?? 0);
    if (!letter) {
      if (now.isFinal) add(GONE);
    } else if (!old && before.isWhole) add(fails(letter) ? NEW_BAD : NEW, letter === 's' ? ' (skipped)' : '');
    else if (old !== letter) add(fails(old) && fails(letter) ? OTHERWISE : NOW[letter]);
    else if (then !== earned) add('Points', ` ${then} → ${earned}`);
  }
  return [...found].filter(([, tests]) => tests.length).map(names);
}

/** The name in the run `other` of a project of the run `one`. Two single projects match whatever their names. */
const counterpart = (name, one, other) =>
  [one, other].every(doc => Object.keys(doc.projects).length === 1)
    ? Object.keys(other.projects)[0]
    : other.projects[name] && name;

const lacking = (...runs) =>
  runs.some(run => run.letters.waiting) && quiet('The details of some tests are missing: no reachable node has them.');

/** Resolves to the elements for a project's page. `project` is its name in the earlier run. */
export async function projectCompared(id, name, { id: earlier, project = name }) {
  const [before, now] = await Promise.all([earlier, id].map(askRun));
  const old = counterpart(project, now.doc, before.doc);
  if (!old) return quiet('The earlier run has no such project.');
  const since = link(address('run', earlier, old), 'the run ', moment(before.doc.submitted_at).replace(/^\d/, 'of $&'));
  const found = changes(side(before, old), side(now, name));
  return make(
    'section',
    { className: 'changes' },
    make('p', {}, found.length ? ['Since ', since, ':'] : ['No test has changed its outcome since ', since, '.']),
    found,
    lacking(before, now),
  );
}

/** Resolves to the elements for a run's page. `now` has the run's `doc` and `letters`. */
export async function compared(now, earlier) {
  const before = await askRun(earlier);
  const { doc } = before;
  const rows = Object.keys(now.doc.projects).flatMap(name => {
    const old = counterpart(name, now.doc, doc);
    if (!old) return [];
    const sides = [side(before, old), side(now, name)];
    const marks = sides.map(({ project }) => (project.criteria ? shownMark(project) : mark(project.nota)));
    const pages = [address('run', earlier, old), address('run', now.doc.id, name) + '?with=' + earlier];
    const tests = changes(...sides);
    return marks[0] === marks[1] && !tests.length ? [] : [{ name, marks, pages, tests }];
  });
  const label = labels(now.doc.projects);
  const only = [
    [now.doc, doc, 'now'],
    [doc, now.doc, 'before'],
  ].map(([one, other, when]) => [
    Object.keys(one.projects)
      .filter(name => !counterpart(name, one, other))
      .map(labels(one.projects)),
    when,
  ]);
  return [
    make(
      'p',
      { className: 'big' },
      `${plural(rows.length, 'project')} changed since `,
      link(address('run', earlier), moment(doc.submitted_at)),
    ),
    ...only.map(([all, when]) => all.length && make('p', {}, `Only ${when}: `, isolated(all.join(', ')))),
    lacking(before, now),
    rows.length &&
      table(
        ['Project', 'Before', 'Now', 'Tests'],
        make(
          'tbody',
          {},
          rows.map(({ name, marks, pages, tests }) =>
            make(
              'tr',
              {},
              make('th', { scope: 'row' }, link(pages[1], isolated(label(name)))),
              ...marks.map((value, at) => make('td', {}, link(pages[at], value))),
              make('td', { className: 'words' }, make('section', { className: 'changes' }, tests)),
            ),
          ),
        ),
      ),
  ].filter(Boolean);
}
