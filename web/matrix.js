// The table on a run's page, with a row for each project and a letter for the outcome of each test.
import {
  address,
  button,
  fill,
  isIncomplete,
  isolated,
  joined,
  link,
  make,
  mark,
  phrase,
  points,
  pre,
  shownMark,
  state,
} from './text.js';

const words = {
  '.': 'passed',
  F: 'failed',
  E: 'error',
  s: 'skipped',
  x: phrase('xfailed'),
  X: phrase('xpassed'),
  '-': 'not there',
  p: 'partial credit',
  '+': 'extra points',
};
const looks = { '.': 'c', F: 'c f', E: 'c e', s: 'c s', x: 'c s', X: 'c s', '-': 'c w', p: 'c f p', '+': 'c' };
const signs = { '.': '·', '-': '' };
export const isBad = letter => letter === 'F' || letter === 'E';
const CELLS_MAX = 20000;
const ROWS_AT_ONCE = 12;
const ROWS_A_FRAME = 40;
const BEFORE = 3; // columns before the tests: name, mark and note

/** Tests with how many projects fail each; of too many, only those that somebody fails. */
function columns({ tests, projects, titles }) {
  const letters = Object.values(projects);
  const all = tests.map((id, at) => {
    const [file, ...name] = id.split('::');
    return {
      id,
      at,
      file,
      name: titles?.[id] ?? (name.join('::') || file),
      bad: letters.filter(row => isBad(row[at])).length,
    };
  });
  const most = Math.floor(CELLS_MAX / (letters.length || 1));
  return all.length <= most ? all : all.filter(test => test.bad).slice(0, Math.max(20, most));
}

// Whether a table of all tests makes sense: more than half of the projects that have run any test have one in common.
export function shareTests({ tests, projects }) {
  const rows = Object.values(projects).filter(row => /[^-]/.test(row));
  return tests.some((_, at) => rows.filter(row => row[at] !== '-').length * 2 > rows.length);
}

export const nameCell = (href, label, { late, verdict }) =>
  make(
    'th',
    { className: 'who', scope: 'row' },
    verdict && Object.assign(state(verdict, ''), { role: 'img', ariaLabel: phrase(verdict), title: phrase(verdict) }),
    late && make('small', { className: 'late' }, 'late'),
    make('a', { href, title: label }, isolated(label)),
  );

export const markCell = project =>
  make(
    'td',
    project.adjustment
      ? {
          className: 'mark by-hand',
          title: `adjusted; ${project.criteria ? 'tests' : 'automatic'}: ${mark(project.nota)}`,
        }
      : { className: isIncomplete(project) ? 'mark incomplete' : 'mark' },
    project.status === 'done' ? shownMark(project) : '…',
  );

const position = cell => (cell?.matches?.('td.c') ? [cell.parentNode.sectionRowIndex, cell.cellIndex - BEFORE] : null);

export class Matrix {
  constructor(id, find) {
    this.id = id;
    this.find = find; // the field that "/" goes to
    this.letters = { tests: [], projects: {}, failures: [] };
    this.tests = this.rows = [];
    this.turn = 0;
    this.label = name => name; // see labels()
    this.reasons = new Map(); // why a project needs attention
    this.kept = new Map(); // the row of each project, and what it was made of
    this.table = make(
      'table',
      { className: 'matrix' },
      make('caption', { className: 'hidden' }, 'Tests of each project'),
      make('thead'),
      make('tbody'),
    );
    this.cell = make('p', { className: 'tip', hidden: true });
    this.sheet = make('div', { className: 'sheet' }, this.table);
    this.legend = make('p', { className: 'legend quiet' });
    this.explain([]);
    this.parts = [this.sheet, this.cell, this.legend];
    this.table.onmouseover = event => this.tell(position(event.target));
    this.table.onmouseleave = () => this.tell(null);
    this.table.addEventListener('focusout', () => this.tell(null));
    document.addEventListener('scroll', () => this.tell(this.cell.hidden ? null : this.told), true);
    this.table.onclick = event => this.open(position(event.target));
    this.table.addEventListener('focusin', event => this.enter(event.target));
    document.addEventListener('keydown', event => this.press(event));
  }

  explain(more) {
    const legend = ['.', ...more, 'F', 'E', 's'].map(letter => [
      make('i', { className: looks[letter] }, signs[letter] ?? letter),
      words[letter],
    ]);
    const keys = [
      ['n', 'next failure'],
      ['/', 'find'],
      ['Enter', 'open'],
    ].map(([key, does]) => [make('kbd', {}, key), does]);
    fill(
      this.legend,
      [...legend, ...keys].map(([sign, word]) => make('span', {}, sign, ' ' + word)),
    );
  }

  learn(letters) {
    this.explain(Object.keys(letters.partial ?? {}).length ? ['p', '+'] : []);
    const before = this.tests;
    this.letters = letters;
    this.tests = columns(letters);
    if (
      this.tests.length !== before.length ||
      this.tests.some(({ id, at }, t) => id !== before[t].id || at !== before[t].at)
    )
      this.kept.clear();
    const count = Object.keys(letters.projects).length;
    const files = Map.groupBy(this.tests, test => test.file);
    this.table.style.setProperty('--cols', this.tests.length);
    const heading = (className, text) => make('th', { className, rowSpan: 2, scope: 'col' }, text);
    this.table.tHead.replaceChildren(
      make(
        'tr',
        {},
        heading('who', 'Project'),
        heading('mark', 'Mark'),
        heading('note', 'Note'),
        ...[...files].map(([file, own]) =>
          make(
            'th',
            { className: 'file', colSpan: own.length, scope: 'colgroup', title: file },
            file.replace(/^.*\/|\.py$/g, '').replace(/^test_/, ''),
          ),
        ),
      ),
      make(
        'tr',
        {},
        ...this.tests.map(test =>
          make(
            'th',
            { className: test.bad * 3 > count ? 'test many' : 'test', scope: 'col', title: test.id },
            make('span', {}, test.name.replace(/^test_/, '')),
            make('small', {}, String(test.bad || '')),
          ),
        ),
      ),
    );
  }

  letter(name, test) {
    return this.letters.projects[name]?.[test.at] ?? '-';
  }

  credit(name, test) {
    return this.letters.partial?.[name]?.[test.id];
  }

  /** The letter, or the sign of partial credit. */
  sign(name, test) {
    const credit = this.credit(name, test);
    return credit?.earned > 0 ? (credit.earned > credit.points ? '+' : 'p') : this.letter(name, test);
  }

  /** The row that is there already, unless something in it is new. */
  row([name, project]) {
    const label = this.label(name);
    const reason = this.reasons.get(name);
    const key = JSON.stringify([
      project.status,
      project.verdict,
      project.nota,
      shownMark(project),
      Boolean(project.adjustment),
      label,
      reason,
      this.letters.projects[name],
      this.letters.partial?.[name],
    ]);
    if (this.kept.get(name)?.key !== key) {
      const row = make(
        'tr',
        {},
        nameCell(address('run', this.id, name), label, project),
        markCell(project),
        make('td', { className: 'note', title: reason ?? '' }, reason),
        this.tests.map(test => {
          const letter = this.sign(name, test);
          return make('td', { className: looks[letter], tabIndex: -1 }, signs[letter] ?? letter);
        }),
      );
      this.kept.set(name, { key, row });
    }
    return this.kept.get(name).row;
  }

  /** Shows projects, the first ones at once; focus and scrolling stay. */
  async show(rows) {
    const mine = ++this.turn;
    const place = position(document.activeElement);
    const body = this.table.tBodies[0];
    this.rows = rows;
    this.table.classList.toggle('noted', this.reasons.size > 0);
    for (let from = 0, to = ROWS_AT_ONCE; from < rows.length && mine === this.turn; from = to, to += ROWS_A_FRAME) {
      rows.slice(from, to).forEach((one, i) => {
        const row = this.row(one);
        const old = body.rows[from + i];
        if (!old) body.append(row);
        else if (old !== row) old.replaceWith(row);
      });
      if (!body.querySelector('td[tabindex="0"]')) body.querySelector('.c')?.setAttribute('tabindex', 0);
      if (to < rows.length) await new Promise(requestAnimationFrame);
    }
    if (mine !== this.turn) return;
    while (body.rows[rows.length]) body.lastChild.remove();
    if (place && !position(document.activeElement)) this.go(...place, false);
  }

  describe([r, t]) {
    const name = this.rows[r][0];
    const test = this.tests[t];
    const letter = this.letter(name, test);
    const credit = this.credit(name, test);
    const failure =
      isBad(letter) &&
      this.letters.failures?.find(group => group.tests.includes(test.id) && group.projects.includes(name));
    return (
      `${this.label(name)} · ${test.id} · ${words[letter]}` +
      (credit ? ' · ' + points(credit) : '') +
      (failure ? ': ' + failure.message.split('\n')[0] : '')
    );
  }

  /** Explains a cell right below it, or above it at the end of the window. */
  tell(place) {
    const cell = place && this.rows[place[0]] && this.table.tBodies[0].rows[place[0]]?.cells[place[1] + BEFORE];
    const tip = this.cell;
    this.told = place;
    tip.hidden = !cell;
    if (!cell) return;
    tip.textContent = this.describe(place);
    const { left, top, bottom } = cell.getBoundingClientRect();
    tip.style.left = Math.max(0, Math.min(left, document.documentElement.clientWidth - tip.offsetWidth - 8)) + 'px';
    tip.style.top = (bottom + tip.offsetHeight + 8 > innerHeight ? top - tip.offsetHeight - 4 : bottom + 4) + 'px';
  }

  enter(cell) {
    const place = position(cell);
    if (!place) return;
    this.table.querySelector('td[tabindex="0"]')?.setAttribute('tabindex', -1);
    cell.tabIndex = 0;
    cell.ariaLabel = this.describe(place);
    this.tell(place);
  }

  open(place) {
    if (place)
      location.href =
        address('run', this.id, this.rows[place[0]][0]) + '?test=' + encodeURIComponent(this.tests[place[1]].id);
  }

  go(r, t, scrolls = true) {
    const cell = t >= 0 && this.table.tBodies[0].rows[r]?.cells[t + BEFORE];
    if (!cell) return;
    cell.focus({ preventScroll: true });
    if (scrolls) cell.scrollIntoView({ block: 'center', inline: 'center' });
  }

  press(event) {
    if (event.target.closest('input, select, textarea, dialog') || event.ctrlKey || event.metaKey || event.altKey)
      return;
    const here = position(document.activeElement);
    const [r, t] = here ?? [0, -1];
    const moves = { ArrowRight: [r, t + 1], ArrowLeft: [r, t - 1], ArrowDown: [r + 1, t], ArrowUp: [r - 1, t] };
    if (event.key === '/') this.find.focus();
    else if (event.key === 'Escape') this.tell(null);
    else if (event.key === 'n') {
      const next = [...this.table.querySelectorAll('.f, .e')].find(cell => {
        const [a, b] = position(cell);
        return a > r || (a === r && b > t);
      });
      if (next) this.go(...position(next));
    } else if (here && event.key === 'Enter') this.open(here);
    else if (here && moves[event.key]) this.go(...moves[event.key]);
    else return;
    event.preventDefault();
  }
}

/** Who fails a test, grouped by what it said. */
export function whoFails({ id, label, letters: { failures = [] } }, test, close) {
  const groups = failures.filter(failure => failure.tests.includes(test));
  return [
    make('h2', {}, isolated(test)),
    button('Close', close),
    make(
      'ul',
      {},
      ...groups.map(group =>
        make(
          'li',
          {},
          pre(group.message),
          make(
            'p',
            {},
            joined(
              group.projects.map(name => link(address('run', id, name), isolated(label(name)))),
              ', ',
            ),
          ),
        ),
      ),
    ),
  ];
}
