// Shows the tests of a lone project that fail, or run for long, before their module has a result.
import { address, fill, isolated, make, quiet, state } from './text.js';
import { ask } from './data.js';
import { card, grouped } from './failures.js';

const FAILURES_MAX = 100;

const isFailure = ({ outcome }) => outcome === 'failed' || outcome === 'error';

/** Returns the element, the listeners for watch(), and a function that takes the project's modules. */
export function earlyTests(id) {
  const [running, cards, notFailed] = [1, 2, 3].map(() => make('div'));
  const failing = new Map(); // by the id of the test
  let longTurns = [];
  let modules = {};
  let drawn;
  const isOpen = ({ module }) => !modules[module]?.outcome;

  async function settle({ test, module }) {
    failing.delete(test);
    if (modules[module].outcome === 'cancelled' || modules[module].blame === 'cluster') return;
    const { items, missing } = await ask(
      `${address('evaluation', id, 'tests')}?${new URLSearchParams({ module, test })}`,
    );
    if (!items.some(isFailure) && !missing?.length)
      notFailed.append(
        make('p', {}, make('code', {}, isolated(test)), ' failed at first, but not in the run that counts.'),
      );
  }

  function draw() {
    for (const item of failing.values()) if (!isOpen(item)) settle(item).catch(() => {});
    fill(
      running,
      longTurns
        .filter(isOpen)
        .map(({ test }) => make('p', {}, state('running'), ' for over 10 s: ', make('code', {}, isolated(test)))),
    );
    if (drawn === (drawn = [...failing.keys()].join())) return; // open tracebacks stay open
    fill(
      cards,
      failing.size > 0 && [
        make('h2', {}, 'Failing so far'),
        quiet('These modules have no result yet.', failing.size === FAILURES_MAX && ' More tests may be failing.'),
        make(
          'ol',
          { className: 'failures' },
          grouped([...failing.values()]).map(group => card(group, { canRun: true })),
        ),
      ],
    );
  }

  const listeners = {
    open() {
      longTurns = []; // each stream reports them anew
    },
    test({ module, result }) {
      if (!isFailure(result) || !isOpen({ module }) || failing.size === FAILURES_MAX) return;
      failing.set(result.test, { ...result, module });
      draw();
    },
    turn({ turn }) {
      if (!turn.is_long) return;
      const begun = longTurns.find(({ test }) => test === turn.test);
      longTurns = turn.is_running ? [...longTurns, turn] : longTurns.filter(other => other !== begun);
      draw();
    },
  };
  return [
    make('section', { className: 'early' }, running, notFailed, cards),
    listeners,
    (latest = {}) => {
      modules = latest;
      draw();
    },
  ];
}
