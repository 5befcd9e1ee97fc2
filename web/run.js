// The page of one run (an evaluation). It shows the progress, the marks, and which projects fail which tests, and
// updates itself.
import {
  address,
  button,
  byId,
  byName,
  choice,
  counted,
  counts,
  fill,
  folded,
  isIncomplete,
  isolated,
  joined,
  labels,
  link,
  make,
  mark,
  moment,
  notes,
  plain,
  plural,
  quiet,
  setView,
  state,
  table,
  view,
  warningBox,
  withFields,
} from './text.js';
import { ask, earlier, latest, loading, watch } from './data.js';
import { doubted, finished, hasNoTests, reasons } from './attention.js';
import { compared } from './compare.js';
import { commands, pointToLatest } from './manage.js';
import { isBad, markCell, Matrix, nameCell, shareTests, whoFails } from './matrix.js';
import {
  activity,
  awaitedFailures,
  elapsed,
  isSuite,
  progressBar,
  repairNote,
  runName,
  faultNotes,
  verdict,
} from './overview.js';
import { timeline } from './timeline.js';

const FAILURES_SHOWN = 5; // in a row of the list
const REPAIRS_OPEN = 5;
let scale, unusual; // of the run; see reasons()
const kinds = {
  all: ['All', () => true],
  look: ['Need attention', ([name]) => unusual.has(name)],
  open: ['Unfinished', ([, project]) => !finished(project)],
};

const isRed = doc => Object.values(doc.projects).some(project => project.failed + project.errors > 0);

const bar = (side, share) => {
  const element = make('i');
  element.style[side] = share * 100 + '%';
  return element;
};

function totals(doc, rows) {
  const sums = ['passed', 'failed', 'errors', 'skipped'].map(key => [
    key,
    rows.reduce((sum, row) => sum + row[key], 0),
  ]);
  return make('p', { className: 'big' }, joined([make('b', {}, verdict(doc)), counts(Object.fromEntries(sums))]));
}

function progress(doc, rows) {
  const done = rows.filter(finished).length;
  const text =
    `${done} of ${plural(rows.length, 'project')} done` +
    (unusual.size ? `, ${unusual.size} need${unusual.size === 1 ? 's' : ''} attention` : '');
  const full = rows.filter(row => finished(row) && counted(row) >= scale).length;
  const failed = rows.filter(row => row.verdict === 'failed').length;
  const marked = doc.withheld ? 0 : done - unusual.size;
  const passed = isSuite(doc) ? rows.filter(row => row.verdict === 'passed').length : marked;
  return [
    make('p', { className: 'big' }, text.replace(/(\d|needs?) /g, '$1\u00a0')),
    progressBar({ passed, failed, error: done - passed - failed }, rows.length, text),
    quiet(
      joined([
        activity(doc),
        `${full} with full marks`,
        elapsed(doc),
        doc.pending && `${plural(doc.pending, 'module')} waiting`,
      ]),
    ),
  ];
}

function marks(doc, rows) {
  const known = rows.filter(row => finished(row) && counted(row) !== null).map(counted);
  const steps = Array(20).fill(0);
  for (const value of known) steps[Math.min(19, Math.floor((value / scale) * 20))]++;
  const mean =
    (finished(doc) && !rows.some(row => 'mark' in row) ? doc._run_info.mean_nota : null) ??
    known.reduce((sum, value) => sum + Math.round(value * 1e5), 0) / known.length / 1e5;
  const incomplete = rows.filter(isIncomplete).length;
  const whose = rows.some(row => row.tests_only) ? "tests' " : '';
  return [
    quiet(
      joined([
        known.length ? `${whose}mean ${mark(mean, scale)}` : doc.withheld ? 'none' : 'none yet',
        incomplete && `${incomplete} incomplete`,
      ]),
    ),
    make(
      'div',
      {
        className: 'bars',
        role: 'img',
        ariaLabel:
          plural(known.filter(value => value < scale / 2).length, 'project') + ' below half of the maximum mark',
      },
      ...steps.map(count => bar('height', count / Math.max(1, ...steps))),
    ),
    make(
      'p',
      { className: 'axis quiet', ariaHidden: 'true' },
      ...[0, scale / 2, scale].map(value => make('span', {}, String(value))),
    ),
  ];
}

function worst(matrix, choose) {
  const tests = matrix.tests
    .filter(test => test.bad)
    .sort((a, b) => b.bad - a.bad)
    .slice(0, 5);
  const count = Object.keys(matrix.letters.projects).length;
  if (!tests.length) return quiet(matrix.tests.length ? 'No test has failed.' : 'No test has run.');
  return [
    make(
      'ol',
      { className: 'worst' },
      ...tests.map(test =>
        make(
          'li',
          {},
          make(
            'a',
            {
              href: '?test=' + encodeURIComponent(test.id),
              title: test.id,
              onclick: event => {
                event.preventDefault();
                choose(test.id);
              },
            },
            make('b', {}, test.name),
            bar('width', test.bad / count),
            make('span', {}, String(test.bad)),
          ),
        ),
      ),
    ),
  ];
}

/** For projects with different tests: a row names the failures of its project. */
function list({ id, label, letters }, rows) {
  return table(
    ['Project', 'Tests', 'Mark', 'Failures'],
    make(
      'tbody',
      {},
      rows.map(([name, project]) => {
        const page = address('run', id, name);
        const failed = letters.tests.filter((_, at) => isBad(letters.projects[name]?.[at]));
        return make(
          'tr',
          {},
          nameCell(page, label(name), project),
          make('td', { className: 'counts' }, counts(project)),
          markCell(project),
          make(
            'td',
            { className: 'tests' },
            joined([
              unusual.has(name) && make('span', { className: 'error' }, withFields(unusual.get(name))),
              ...failed
                .slice(0, FAILURES_SHOWN)
                .map(test =>
                  link(
                    `${page}?test=${encodeURIComponent(test)}`,
                    isolated(letters.titles?.[test] ?? test.replace(/^.*?::/, '')),
                  ),
                ),
              failed.length > FAILURES_SHOWN && `${failed.length - FAILURES_SHOWN} more`,
            ]),
          ),
        );
      }),
    ),
  );
}

export function run(main, id) {
  const title = make('h1');
  const headline = make('div');
  const about = quiet();
  const newer = make('p', { className: 'box actions', hidden: true });
  const [actions, offerCommands] = commands(id, () => location.reload());
  const [now, marked, most] = [1, 2, 3].map(() => make('div'));
  const who = make('section', { className: 'box who-fails', hidden: true });
  const chips = make('div', { className: 'chips', role: 'group', ariaLabel: 'Show' });
  const below = make('div');
  const find = make('input', { type: 'search', placeholder: 'a project', value: view.get('find') ?? '' });
  const order = choice({ '': 'by name', mark: 'by mark' }, view.get('order'));
  const before = choice({ '': 'nothing' });
  const since = make('label', { hidden: true }, 'Compare with ', before);
  const difference = make('section', { className: 'box', hidden: true });
  const matrix = new Matrix(id, find);
  const [warnings, warn] = warningBox();
  const [times, showTimes] = timeline(id);
  const grid = make('div', { hidden: true }, matrix.parts);
  const plainList = make('div');
  const lacking = make(
    'p',
    { className: 'quiet', hidden: true },
    'The details of some tests are missing: no reachable node has them.',
  );
  const awaited = Object.assign(awaitedFailures(), { hidden: true });
  fill(
    main,
    make('div', { className: 'head' }, make('div', {}, title, headline, about), actions),
    newer,
    warnings,
    make(
      'div',
      { className: 'glance' },
      [
        ['Progress', now],
        ['Marks', marked],
        ['Failed by most projects', most],
      ].map(([title, box]) => make('section', {}, make('h2', {}, title), box)),
    ),
    difference,
    who,
    make(
      'div',
      { className: 'tools' },
      make('h2', {}, 'Projects and tests'),
      chips,
      since,
      make('label', {}, 'Order ', order),
      make('label', { className: 'find' }, 'Find ', find),
    ),
    awaited,
    lacking,
    grid,
    plainList,
    times,
    below,
  );

  let doc;
  let asking = false;
  let asked;
  let told = 0;
  let isAnswered = false;
  let hasLetters = false;
  let hasFailures = false; // the letters are those of a document with failures
  let isShared = false;
  function draw() {
    const kind = kinds[view.get('show')] ? view.get('show') : 'all';
    const rows = Object.entries(doc.projects);
    const text = plain(find.value);
    const shown = rows.filter(
      row => kinds[kind][1](row) && [row[0], matrix.label(row[0])].some(one => plain(one).includes(text)),
    );
    shown.sort(([a], [b]) => byName(matrix.label(a), matrix.label(b)));
    if (order.value === 'mark') shown.sort(([, a], [, b]) => (counted(a) ?? 1e9) - (counted(b) ?? 1e9));
    fill(
      chips,
      Object.entries(kinds).map(([key, [word, is]]) =>
        button(
          `${word} ${rows.filter(is).length}`,
          () => {
            setView('show', key === 'all' ? '' : key);
            draw();
          },
          { ariaPressed: String(key === kind) },
        ),
      ),
    );
    most.hidden = isRed(doc) && !hasFailures;
    awaited.hidden = !most.hidden;
    if (!isAnswered) return; // rows without their letters would all be made twice
    grid.hidden = !isShared;
    most.parentNode.hidden = !isShared && matrix.letters.tests.length > 0;
    matrix.show(isShared ? shown : []);
    fill(plainList, !isShared && list(matrix, shown));
  }

  function choose(test) {
    setView('test', test);
    who.hidden = !test;
    who.replaceChildren(...(test ? whoFails(matrix, test, () => choose('')) : []));
  }

  const showChanges = latest(parts => difference.replaceChildren(...parts));
  function compare() {
    difference.hidden = !before.value || !hasLetters;
    if (!difference.hidden)
      showChanges(compared({ doc, letters: matrix.letters }, before.value).catch(error => [error.message]));
  }

  /** What to compare with; a link may name any run. */
  async function offer() {
    const all = await earlier(doc);
    const wanted = view.get('with');
    if (wanted && !all.some(item => item.id === wanted)) all.push({ id: wanted });
    const times = Map.groupBy(all, ({ id, submitted_at }) => (submitted_at ? moment(submitted_at) : id));
    for (const [time, items] of times)
      before.append(...items.map(({ id }) => make('option', { value: id }, time, items.length > 1 && ` (${id})`)));
    before.value = wanted ?? '';
    since.hidden = !all.length;
    compare();
  }

  async function askTests() {
    // once a second at most
    if (asking) return;
    asking = true;
    asked = doc;
    // the next try may find a node
    const letters = await ask(address('evaluation', id, 'matrix') + '?failures=1').catch(() => null);
    setTimeout(() => {
      asking = false;
      if (title.isConnected && (!letters || letters.waiting || doc !== asked)) askTests();
    }, 1000);
    lacking.hidden = !(letters?.waiting && finished(doc));
    const mustDraw = !isAnswered || !awaited.hidden;
    isAnswered = true;
    if (letters) hasFailures = isRed(asked);
    if (!letters || letters === matrix.letters) return mustDraw && draw();
    matrix.learn(letters);
    [hasLetters, isShared] = [true, shareTests(letters)];
    compare();
    fill(most, worst(matrix, choose));
    choose(view.get('test') ?? '');
    draw();
  }

  before.onchange = () => {
    setView('with', before.value);
    compare();
  };
  find.oninput = () => {
    setView('find', find.value);
    draw();
  };
  order.onchange = () => {
    setView('order', order.value);
    draw();
  };
  return watch('evaluation', id, news => {
    const rows = Object.values(news.projects);
    const name = runName(news);
    if (!doc && rows.length === 1 && news.assignment !== id && !view.size) {
      loading(new Promise(() => {})); // until the project's page replaces this one
      return location.replace(address('run', id, Object.keys(news.projects)[0]));
    }
    const isFirst = !doc;
    doc = news;
    scale = doc._run_info.scale;
    matrix.label = labels(doc.projects);
    matrix.reasons = unusual = reasons(doc);
    warn(doubted(doc));
    offerCommands(doc);
    if (isFirst && !doc.assignment) offer();
    if (finished(doc)) pointToLatest(newer, doc).catch(console.warn);
    document.title = `${name}: ${rows.filter(finished).length} of ${rows.length} done · testmesh`;
    fill(
      title,
      doc.assignment
        ? [link(address('assignment', doc.assignment), isolated(name)), ' / Results of each test']
        : isolated(name),
    );
    fill(
      about,
      joined([
        !isSuite(doc) && (hasNoTests(doc) && !doc.attention ? state('no_tests') : verdict(doc)),
        [`started ${moment(doc.submitted_at)}`, doc.by && [' by ', isolated(doc.by)]],
        doc.by_staff === false && isolated(doc.owner),
        doc.formats?.join(', '),
        doc.rerun_of && link(address('run', id) + '?with=' + doc.rerun_of, 'what has changed'),
      ]),
    );
    const repaired = Object.entries(doc.projects).flatMap(([name, own]) => repairNote(own, matrix.label(name)) ?? []);
    const repairs = repaired.length > 0 && folded('Repaired set-ups', repaired);
    if (repairs) repairs.open = headline.querySelector('details')?.open ?? repaired.length <= REPAIRS_OPEN;
    fill(headline, isSuite(doc) && totals(doc, rows), repairs, faultNotes(doc));
    now.replaceChildren(...progress(doc, rows));
    marked.replaceChildren(...marks(doc, rows));
    const said = [...doc.remarks, ...doc.ignored];
    if (said.length !== below.querySelectorAll('li').length) fill(below, folded('Notes on the upload', notes(said)));
    if (Date.now() - told > 10000) {
      byId('polite').textContent = now.firstChild.textContent;
      told = Date.now();
    }
    showTimes(doc);
    askTests();
    draw();
  });
}
