// The page that shows the nodes of the mesh, as seen by the node that serves it.
import {
  address,
  byName,
  copied,
  duration,
  fill,
  isolated,
  joined,
  link,
  make,
  plural,
  quiet,
  quoted,
  size,
  state,
  table,
} from './text.js';
import { ask, repeat } from './data.js';
import { runName } from './overview.js';

const RUNS_MAX = 5; // whose work is shown
const NODE_UIDS = 1024; // nodes on one machine need separate user ids for their tests
const isUp = node => !['dead', 'left'].includes(node.state);
const trouble = node =>
  node.state === 'alive'
    ? (node.reachable === false && 'unreachable') || (node.losses && 'missing data')
    : node.state !== 'left' && node.state;
const troubles = {
  full: 'out of disk space',
  suspect: 'not responding',
  'catching-up': 'catching up',
  stale: 'possibly out of date',
};
const busy = ({ load: { slots = 0, running, free = slots } = {} }) =>
  Math.max(0, Math.min(slots, running ?? slots - free));
const waiting = ({ load }) => (load?.waiting ?? 0) + (load?.preparing ?? 0);

function health(nodes) {
  const groups = [...Map.groupBy(nodes.filter(trouble), trouble)];
  const count = nodes.filter(node => node.state !== 'left').length;
  if (!groups.length) return state('passed', count === 1 ? 'The node is healthy' : `All ${count} nodes are healthy`);
  return state(
    groups.some(([word]) => word === 'dead') ? 'dead' : 'error',
    groups
      .map(
        ([word, some]) =>
          `${some.length} of ${plural(count, 'node')} ${some.length === 1 ? 'is' : 'are'} ${troubles[word] ?? word}`,
      )
      .join('; '),
  );
}

/** Links to the runs of which the node runs modules. */
const work = (node, runs) =>
  joined(
    runs.map(run => {
      const count = Object.values(run.module_results)
        .flatMap(Object.values)
        .filter(module => module.status === 'running' && module.node === node.address).length;
      return count && [link(address('run', run.id), isolated(runName(run))), ` (${plural(count, 'module')})`];
    }),
    ', ',
  );

const disk = ({ state: word, free_bytes, underreplicated, losses }) =>
  joined([
    word === 'full' ? state('error', 'full') : free_bytes ? `${size(free_bytes)} free` : 'unknown',
    underreplicated && state('error', `${plural(underreplicated.count, 'evaluation')} with too few copies`),
    losses && state('error', `losses: ${losses.count}`),
  ]);

const sandboxes = { A: 'yes', B: 'reduced' }; // by tier

function row(node, runs) {
  const slots = node.load?.slots ?? 0;
  const cells = isUp(node)
    ? [disk(node), `${busy(node)} of ${slots}`, String(waiting(node)), work(node, runs)]
    : ['', '', '', ''];
  return make(
    'tr',
    {},
    make('th', { scope: 'row' }, isolated(node.name ?? ''), node.role === 'worker' && ' (worker)'),
    [
      [
        state(trouble(node) || node.state),
        make('span', { className: 'quiet' }, ' for ', duration(node.uptime_s ?? node.since_s)),
      ],
      node.address,
      node.release ?? 'unknown',
      node.tools && (sandboxes[node.tools.tier] ?? 'none'),
      ...cells,
    ].map(cell => make('td', {}, cell)),
  );
}

const lossRow = ({ id, kind, file, evaluation, found_at }) =>
  make(
    'tr',
    {},
    [id, kind, file, evaluation, found_at].map(cell => make('td', {}, cell)),
  );

const lossList = ({ name, losses }) =>
  losses && [
    make('h2', {}, 'Losses of ', isolated(name)),
    quiet('Restore a backup, or accept a loss with "testmesh acknowledge".'),
    table(['Loss', 'Kind', 'File', 'Evaluation', 'Found'], make('tbody', {}, losses.items.map(lossRow))),
  ];

// The command for one more node of this mesh: beside the others if they listen on the loopback interface, else on
// another machine.
function joining(nodes, self) {
  const { program, cluster, key_file, token_file, hosts } = self.setup;
  const host = self.mesh.replace(/:\d+$/, '');
  const isLocal = /^(127\.|\[::1\])/.test(host);
  const port =
    Math.max(...nodes.flatMap(node => [node.mesh, node.address]).map(text => +/\d*$/.exec(text ?? '')[0])) + 1;
  const files = [key_file, token_file].filter(Boolean).join(' and ');
  const words = [
    isLocal
      ? [program, 'node', '--listen', `${host}:${port}`, '--name', `node-${port}`, '--data', `node-${port}`]
      : ['testmesh', 'node', '--listen', '0.0.0.0:5001'],
    isLocal && ['--uid-base', String(port * NODE_UIDS)],
    isLocal && self.sandbox === 'none' && '--allow-unsandboxed',
    key_file && ['--key-file', key_file],
    token_file ? ['--token-file', token_file] : !isLocal && '--open',
    cluster !== 'testmesh' && ['--cluster', cluster],
    ...hosts.map(name => ['--host', name]),
    ['--join', self.mesh],
  ];
  return [
    make('h2', {}, 'Add a node'),
    quiet(
      isLocal
        ? 'This mesh listens on the loopback interface. Run this on its machine, as the user of its nodes:'
        : `Copy ${files} to another machine that reaches ${host}, and run this there:`,
    ),
    copied(words.filter(Boolean).flat().map(quoted).join(' ')),
  ];
}

export async function mesh(main) {
  document.title = 'Mesh · testmesh';
  const headline = make('p', { className: 'big' });
  const load = quiet();
  const body = make('tbody');
  const lost = make('div');
  const join = make('div', { className: 'result' });
  fill(
    main,
    make('h1', {}, 'Mesh'),
    headline,
    load,
    table(['Node', 'State', 'Address', 'Version', 'Sandbox', 'Disk', 'Busy slots', 'Queue', 'Current work'], body),
    lost,
    join,
  );
  return repeat('/nodes', async ({ nodes }) => {
    const isWaiting = nodes.some(node => node.state === 'catching-up');
    const { items } = isWaiting ? { items: [] } : await ask(`/evaluation?status=running&all=1&limit=${RUNS_MAX}`);
    const runs = (await Promise.all(items.map(({ id }) => ask(address('evaluation', id)).catch(() => null)))).filter(
      Boolean,
    );
    const sum = count => nodes.filter(isUp).reduce((total, node) => total + count(node), 0);
    const self = nodes.find(node => node.version);
    fill(headline, health(nodes));
    fill(
      load,
      `${sum(busy)} of ${plural(
        sum(node => node.load?.slots ?? 0),
        'slot',
      )} busy · ${plural(sum(waiting), 'module')} waiting · as seen by `,
      isolated(self.name),
    );
    fill(
      body,
      nodes
        .toSorted((a, b) => !trouble(a) - !trouble(b) || byName(a.name ?? '', b.name ?? '') || byName(a.mesh, b.mesh))
        .map(node => row(node, runs)),
    );
    fill(lost, self.advice && quiet(self.advice), lossList(self));
    if (!join.childNodes.length && self.setup) fill(join, joining(nodes, self));
  });
}
