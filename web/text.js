// Helpers with which all pages build DOM elements and format marks, times and names. Untrusted strings always become
// text, never markup.

export const byId = id => document.getElementById(id);

/** Replaces the children of an element. `inside` may have nested arrays; null, undefined and false are left out. */
export function fill(element, ...inside) {
  element.replaceChildren(...inside.flat(Infinity).filter(part => (part ?? false) !== false));
  return element;
}

export const make = (tag, properties = {}, ...inside) =>
  fill(Object.assign(document.createElement(tag), properties), inside);

/** As make(), for an element of SVG. */
export function shape(tag, attributes, ...inside) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const pair of Object.entries(attributes)) element.setAttribute(...pair);
  return fill(element, inside);
}

export const quiet = (...inside) => make('p', { className: 'quiet' }, inside);
export const button = (text, onclick, more = {}) => make('button', { type: 'button', onclick, ...more }, text);
export const pre = (text, className = '') => make('pre', { className, tabIndex: 0 }, coloured(text));

/** The parts that are not empty, with `between` between them. */
export const joined = (parts, between = ' · ') => parts.filter(Boolean).map((part, at) => [at ? between : '', part]);

export const link = (href, ...inside) => make('a', { href }, ...inside);
export const isolated = text => make('bdi', {}, text);
export const plural = (count, one, many = one + 's') => `${count} ${count === 1 ? one : many}`;
export const address = (...parts) => '/' + parts.map(encodeURIComponent).join('/');

export function duration(seconds) {
  if (!(seconds >= 0)) return '';
  if (seconds < 10) return seconds.toFixed(2) + ' s';
  if (seconds < 60) return Math.round(seconds) + ' s';
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min ${Math.floor(seconds % 60)} s`;
  if (seconds < 86400) return `${Math.floor(seconds / 3600)} h ${Math.floor((seconds / 60) % 60)} min`;
  return plural(Math.floor(seconds / 86400), 'day');
}

const [clock, calendar] = [{ timeStyle: 'short' }, { dateStyle: 'medium' }].map(
  style => new Intl.DateTimeFormat('en-GB', style),
);

/** "today at 21:26" or "3 Mar 2026 at 21:26", in the browser's time zone. */
export function moment(text) {
  const time = new Date(text);
  const day = time.toDateString() === new Date().toDateString() ? 'today' : calendar.format(time);
  return `${day} at ${clock.format(time)}`;
}

export const size = bytes =>
  bytes < 2 ** 20
    ? `${Math.ceil(bytes / 2 ** 10)} KiB`
    : bytes < 2 ** 30
      ? `${+(bytes / 2 ** 20).toFixed(1)} MiB`
      : `${+(bytes / 2 ** 30).toFixed(1)} GiB`;

// The look of each word of a status or an outcome; of all others `error`.
const looks = {
  waiting: 'submitted preparing pending waiting',
  running: 'running alive',
  passed: 'done passed same',
  failed: 'failed different dead',
  skipped: 'skipped xfailed xpassed cancelled no_tests left',
  cluster: 'lost incomplete',
};
const phrases = {
  timeout: 'out of time',
  time_limit: 'out of time',
  oom: 'out of memory',
  setup_failed: 'packages are missing',
  xfailed: 'failed as expected',
  xpassed: 'passed, unexpectedly',
  lost: 'lost by the mesh',
};

export const phrase = word => phrases[word] ?? String(word ?? '').replaceAll('_', ' ');
export const state = (word, text = phrase(word)) =>
  make(
    'span',
    { className: 'state ' + (Object.keys(looks).find(look => looks[look].split(' ').includes(word)) ?? 'error') },
    text,
  );

/** Rounds half up from the integer 1/100,000, as proto/base/grade.c does. */
const hundredths = value => Math.floor((Math.round(value * 1e5) + 500) / 1000);
export const mark = (value, scale) =>
  (typeof value === 'number' ? (hundredths(value) / 100).toFixed(2) : '–') + (scale ? ' of ' + scale : '');

/** The mark of a project or student that counts, or null: the adjusted one, the total of criteria, or the tests'. */
export const counted = subject => ('mark' in subject ? subject.mark : subject.nota);

/** Whether only an empty criterion keeps a project or student from having a mark. */
export const isIncomplete = subject =>
  subject.mark === null && Boolean(subject.criteria?.some(row => row.name === 'tests' && row.points !== null));

export const shownMark = (subject, scale) => (isIncomplete(subject) ? 'incomplete' : mark(counted(subject), scale));

// Returns a function from a project's name to its display name; namesakes keep their project names, as in cli/labels.c.
export function labels(projects) {
  const shown = new Map(Object.entries(projects).map(([name, project]) => [name, project.display_name || name]));
  const uses = Map.groupBy(
    [...shown].flatMap(pair => [...new Set(pair)]),
    text => text,
  );
  return name => (uses.get(shown.get(name))?.length === 1 ? shown.get(name) : name);
}

// Letters that Unicode does not split into a letter and an accent.
const bases = { ł: 'l', ø: 'o', đ: 'd', ð: 'd', ħ: 'h', ı: 'i', ß: 'ss', æ: 'ae', œ: 'oe', þ: 'th' };

/** For searching: without case, accents and punctuation. */
export const plain = text =>
  text
    .normalize('NFKD')
    .toLowerCase()
    .replace(/[^a-z0-9]/gu, sign => bases[sign] ?? (/[\p{L}\p{N}]/u.test(sign) ? sign : ''));

/** Compares names as the reader's language does, and the numbers in them by value. */
export const byName = new Intl.Collator(undefined, { numeric: true }).compare;

export const counts = ({ passed, failed, errors, skipped }) =>
  [
    passed && `${passed} passed`,
    failed && `${failed} failed`,
    errors && plural(errors, 'error'),
    skipped && `${skipped} skipped`,
  ]
    .filter(Boolean)
    .join(' · ');

export const warning = (...inside) => make('p', {}, make('b', { className: 'error' }, 'Warning: '), inside);

/** The optional `warnings` of a response. */
export const warningsOf = ({ warnings = [] }) => warnings.map(({ why }) => warning(why));

/** One word for a POSIX shell. */
export const quoted = text => (/^[\w./:=@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

// The node's messages name options and commands of the client. These have a control on the pages.
export const controls = {
  '--trust-tests': 'Give marks even if the tests seem faulty',
  '--solution': 'Your solution',
  '`testmesh rerun NAME --tests FIXED`': 'Mark again',
  '`testmesh show`': 'Results of each test',
  '`testmesh assignment retry`': 'Run the stopped attempts again',
};
const withControls = text =>
  Object.entries(controls).reduce((done, [option, control]) => done.replaceAll(option, `“${control}”`), text);

// Advice for a new evaluation, in the words of its form. It goes by the names of options and by codes.
export const PACKAGES = 'Further packages';
export const TOKEN = 'Access token';
export const CLOSE = 'Also close hand-ins now';
export const withFields = text =>
  text
    .replace(/--with (?!PACKAGE)(\w[\w.-]*)/g, `$1 in “${PACKAGES}”`)
    .replace(/--with\b(?: PACKAGE)?/g, `“${PACKAGES}”`)
    .replace(/a token(?= \(repo-not-found\))/, `an “${TOKEN}”`)
    .replace(/--close\b/, `“${CLOSE}”`)
    .replace(/auth_token/, `“${TOKEN}”`);

/** The clause with which the message of each failed import advises a package. */
export const ADVICE = /; ([^;\n]*--with(?: PACKAGE[^;\n]*|$))/m;

const warningWithTests = ({ why, brief = why, tests }) => [
  warning(isolated(withControls(brief))),
  tests && folded('Which tests', notes(tests.map(test => ({ path: '', why: isolated(test) })))),
];

/** A box for the warnings of a run. It changes only with them, so that a screen reader says them once. */
export function warningBox(ariaLabel = 'Warnings') {
  const box = make('section', { className: 'box warnings', ariaLabel, ariaLive: 'polite', hidden: true });
  let last;
  return [
    box,
    ({ warnings = [], withheld }) => {
      const others = warnings.filter(({ why }) => why !== withheld);
      const key = JSON.stringify([withheld, others]);
      if (key === last) return;
      last = key;
      box.hidden = !withheld && !others.length;
      fill(
        box,
        withheld && make('p', {}, make('b', { className: 'failed' }, 'Error: '), isolated(withControls(withheld))),
        others.map(warningWithTests),
      );
    },
  ];
}

/** A list of { path, why }. */
export const notes = rows =>
  make(
    'ul',
    { tabIndex: 0 },
    rows.map(({ path, why }) => make('li', {}, isolated(path), path && ': ', why)),
  );
export const folded = (title, ...inside) => make('details', {}, make('summary', {}, title), ...inside);

/** A table that scrolls by itself. */
export const table = (words, body) =>
  make(
    'div',
    { className: 'wide', tabIndex: 0 },
    make(
      'table',
      { className: 'list' },
      make(
        'thead',
        {},
        make(
          'tr',
          {},
          words.map(word => make('th', { scope: 'col' }, word)),
        ),
      ),
      body,
    ),
  );

/** `options`: the text of each value. */
export const choice = (options, value, more = {}) =>
  Object.assign(
    make(
      'select',
      more,
      Object.entries(options).map(([value, text]) => make('option', { value }, text)),
    ),
    { value: value ?? '' },
  );

/** A text with a button that copies it. */
export function copied(text) {
  const copy = button('Copy', async () => {
    await navigator.clipboard.writeText(text);
    copy.textContent = 'Copied';
  });
  return make('span', { className: 'copied' }, make('code', {}, text), navigator.clipboard && copy);
}

/** Output: colours become classes, other escape sequences go. */
export function coloured(text) {
  const parts = [];
  let look = '';
  /* eslint-disable no-control-regex -- escape sequences consist of control characters */
  for (const piece of text.split(/(\x1b\[[0-9;?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)?|\x1b.?)/)) {
    const codes = /^\x1b\[([0-9;]*)m$/.exec(piece);
    /* eslint-enable no-control-regex */
    if (codes) {
      for (const code of codes[1].split(';').map(Number)) {
        if (!code || code === 39) look = '';
        else if (code % 10 < 8 && [3, 9].includes(Math.floor(code / 10))) look = 'ansi' + (code % 10);
      }
    } else if (piece && !piece.startsWith('\x1b')) {
      parts.push(look ? make('span', { className: look }, piece) : piece);
    }
  }
  return parts;
}

/** "3 of 5 points", or "-2 points" for a test without points. */
export const points = ({ earned, points: whole }) =>
  (whole ? +earned.toFixed(2) + ' of ' : '') + plural(+(whole || earned).toFixed(2), 'point');

/** Every view is a link: filters and the order are part of the address. */
export const view = new URLSearchParams(location.search);
export function setView(name, value) {
  if (value) view.set(name, value);
  else view.delete(name);
  history.replaceState(null, '', (view.size ? '?' + view : location.pathname) + location.hash);
}
