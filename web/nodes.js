// The cards of the Mesh page: one for each node, with its state, its slots and its totals.
import { address, isolated, joined, link, make, plural, quiet, size, state } from './text.js';
import { runName } from './overview.js';

const NAMES_MAX = 3; // in the headline
const troubles = {
  full: 'out of disk space',
  suspect: 'not responding',
  'catching-up': 'catching up',
  stale: 'possibly out of date',
};
const sandboxes = { A: '', B: 'reduced sandbox' }; // by tier

export const isUp = node => !['dead', 'left'].includes(node.state);
const trouble = node =>
  node.state === 'alive'
    ? (node.reachable === false && 'unreachable') || (node.losses && 'missing data')
    : node.state !== 'left' && (troubles[node.state] ?? node.state);

/** NaN until the node has reported. */
export const busySlots = ({ load: { slots, running } }) => slots && Math.min(slots, running);

export function health(nodes) {
  const groups = Map.groupBy(nodes.filter(trouble), trouble);
  const count = nodes.filter(node => node.state !== 'left').length;
  if (!groups.size) return state('passed', count === 1 ? 'The node is healthy' : `All ${count} nodes are healthy`);
  const describe = ([word, some]) => [
    `${some.length} of ${plural(count, 'node')} ${some.length === 1 ? 'is' : 'are'} ${word}`,
    some.length <= NAMES_MAX && some.map((node, at) => [at ? ', ' : ': ', isolated(node.name ?? node.address)]),
  ];
  return state(groups.has('dead') ? 'dead' : 'error', joined([...groups].map(describe), '; '));
}

function slots(node) {
  const [busy, length] = [busySlots(node), node.load.slots];
  return [
    make(
      'div',
      { className: 'slots' },
      Array.from({ length }, (_, at) => make('i', { className: at < busy ? 'busy' : '' })),
    ),
    make('p', {}, busy >= 0 ? `${busy} of ${plural(length, 'slot')} busy` : `${plural(length, 'slot')}, load unknown`),
  ];
}

const totals = ({ modules, passed, failed }) =>
  quiet(`${plural(modules, 'module')} · ${passed} passed · ${failed} failed`);

const machine = ({ address, release, tools, free_bytes }) =>
  joined([
    address,
    release,
    free_bytes && `${size(free_bytes)} free`,
    tools && (sandboxes[tools.tier] ?? 'no sandbox'),
  ]);

/** Returns a map from a node's address to the `runs` of which it runs modules. */
export function workByNode(runs) {
  const work = new Map();
  for (const run of runs) {
    const running = Object.values(run.module_results)
      .flatMap(Object.values)
      .filter(module => module.status === 'running');
    for (const node of new Set(running.map(module => module.node))) work.set(node, [...(work.get(node) ?? []), run]);
  }
  return work;
}

/** `share` is the node's row of /stats, if that is known. */
export function card(node, share, runs = []) {
  const look = isUp(node) ? (trouble(node) ? 'troubled' : '') : node.state;
  return make(
    'li',
    { className: 'node ' + look },
    make(
      'div',
      { className: 'axis' },
      make('h3', {}, isolated(node.name ?? node.address)),
      state(trouble(node) || node.state),
    ),
    isUp(node) && slots(node),
    share && totals(share),
    quiet(isUp(node) ? machine(node) : node.address),
    node.underreplicated &&
      quiet(
        state('error', `${plural(node.underreplicated.count, 'upload')} with too few copies`),
        ' (evaluations, hand-ins and stress tests)',
      ),
    node.losses && quiet(state('error', `losses: ${node.losses.count}`)),
    isUp(node) &&
      busySlots(node) > 0 &&
      quiet(
        joined(
          runs.map(run => link(address('run', run.id), isolated(runName(run)))),
          ', ',
        ),
      ),
  );
}
