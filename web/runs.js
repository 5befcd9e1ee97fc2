// The start page. It shows the running assignments, the form for a new run and the list of runs, as far as the user's
// rights allow.
import {
  address,
  choice,
  counts,
  duration,
  fill,
  isolated,
  link,
  make,
  mark,
  moment,
  plain,
  plural,
  quiet,
  setView,
  table,
  view,
} from './text.js';
import { repeat } from './data.js';
import { may, userName } from './account.js';
import { finished } from './attention.js';
import { runName, verdict } from './overview.js';
import { submission } from './submit.js';
import { assignmentTable } from './assignments.js';

const kinds = {
  '': ['all', () => true],
  look: [
    'failed or needing attention',
    item => item.attention || item.status === 'failed' || ['failed', 'incomplete', 'no_tests'].includes(item.verdict),
  ],
  open: ['unfinished', item => !finished(item)],
};
const sender = item => (item.by_staff === false ? item.owner : (item.by ?? ''));

const row = item =>
  make(
    'tr',
    {},
    make('td', {}, verdict(item)),
    make('th', { scope: 'row' }, link(address('run', item.id), isolated(runName(item)))),
    make('td', { className: 'counts' }, item.message ? isolated(item.message) : counts(item)),
    make('td', {}, plural(item.projects, 'project')),
    make('td', {}, item.status === 'done' ? [item.has_criteria && 'tests: ', mark(item.mean_nota, item.scale)] : ''),
    make('td', {}, duration(item.eval_time)),
    make('td', {}, isolated(sender(item))),
    make('td', { className: 'quiet' }, moment(item.submitted_at)),
  );

function welcome(main) {
  document.title = 'Start · testmesh';
  fill(
    main,
    make('h1', {}, 'Welcome, ', isolated(userName())),
    may('run') &&
      make(
        'ul',
        {},
        make('li', {}, link('/scripts', 'Run a script'), ' in a sandbox.'),
        make(
          'li',
          {},
          link('/stress-test', 'Stress-test a program'),
          ': find an input for which it gives a wrong output.',
        ),
      ),
    quiet('To run test suites, ask the operator of this mesh for the scope "submit".'),
  );
}

export function runs(main) {
  if (!may('evaluate', 'submit', 'read')) return welcome(main);
  document.title = 'Evaluations · testmesh';
  const body = make('tbody', { className: 'runs' });
  const count = quiet();
  const maySend = may('evaluate', 'submit');
  const find = make('input', { type: 'search', placeholder: 'name or person', value: view.get('find') ?? '' });
  const kind = choice(Object.fromEntries(Object.entries(kinds).map(([key, [text]]) => [key, text])), view.get('show'));
  const running = make('section', { className: 'current', hidden: true });
  let items;
  let assignments = [];
  const draw = () => {
    if (!items) return;
    const wanted = plain(find.value);
    const shown = items.filter(
      item =>
        kinds[kind.value][1](item) && [runName(item), sender(item), item.id].some(text => plain(text).includes(wanted)),
    );
    const focused = document.activeElement?.pathname;
    fill(body, shown.map(row));
    if (focused) body.querySelector(`a[href="${CSS.escape(focused)}"]`)?.focus();
    count.textContent = items.length
      ? `${shown.length} of ${plural(items.length, 'evaluation')}`
      : assignments.length
        ? 'All results so far belong to assignments.'
        : 'There is no evaluation yet.';
  };
  find.oninput = () => {
    setView('find', find.value);
    draw();
  };
  kind.onchange = () => {
    setView('show', kind.value);
    draw();
  };
  if (may('evaluate', 'read'))
    repeat('/assignments', list => {
      if (JSON.stringify(assignments) === JSON.stringify(list.items)) return; // the focus stays
      assignments = list.items;
      const shown = assignments.filter(item => item.is_open || item.open_extensions || item.pending || !item.published);
      fill(running, make('h1', {}, 'Running assignments'), assignmentTable(shown)).hidden = !shown.length;
      draw();
    });
  fill(
    main,
    make(
      'p',
      { className: 'quiet intro' },
      'testmesh runs Python test suites on many machines, and returns one report.',
    ),
    running,
    maySend && [make('h1', {}, 'New evaluation'), submission(view.get('like'))],
    make(
      'div',
      { className: 'tools' },
      make(maySend ? 'h2' : 'h1', {}, 'Evaluations'),
      make('label', {}, 'Show ', kind),
      make('label', { className: 'find' }, 'Find ', find),
    ),
    table(['State', 'Name', 'Tests', 'Projects', 'Mean mark', 'Duration', 'Started by', 'Started'], body),
    count,
  );
  return repeat('/evaluation?limit=200&all=1', list => {
    items = list.items;
    draw();
  });
}
