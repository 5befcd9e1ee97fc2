// The page that shows the mesh at work, as seen by the node that serves it. Loads come from /nodes, which is cheap and
// always responds. Totals and evaluations need the store, so they are read less often and may be missing.
import { address, byName, copied, fill, isolated, joined, link, make, plural, quiet, quoted, table } from './text.js';
import { ask, repeat } from './data.js';
import { loadChart } from './chart.js';
import { busySlots, card, health, isUp, workByNode } from './nodes.js';
import { progressBar, runName } from './overview.js';

const LOAD_MS = 1000; // between two requests
const STORE_MS = 2500;
const RUNS_MAX = 5; // whose work is shown
const NODE_UIDS = 1024; // nodes on one machine need separate user ids for their tests

/** Replaces only the children that differ, so that the others keep the focus and the selection. */
function renew(parent, children) {
  if (children.length !== parent.children.length) return fill(parent, children);
  children.forEach((child, at) => child.isEqualNode(parent.children[at]) || parent.children[at].replaceWith(child));
  return parent;
}

async function askRuns() {
  const lists = await Promise.all(
    ['running', 'preparing', 'submitted'].map(status =>
      ask(`/evaluation?status=${status}&all=1&limit=${RUNS_MAX + 1}`),
    ),
  );
  const ids = [...new Set(lists.flatMap(list => list.evaluations))];
  const runs = await Promise.all(ids.slice(0, RUNS_MAX).map(id => ask(address('evaluation', id))));
  return { runs, hasMore: ids.length > RUNS_MAX, work: workByNode(runs) };
}

function runRow(run) {
  const total = run.executed + run.executing + run.pending;
  const text = joined([run.step, total && `${run.executed} of ${plural(total, 'module')}`]);
  return make(
    'div',
    {},
    make(
      'p',
      { className: 'axis' },
      link(address('run', run.id), isolated(runName(run))),
      make('span', { className: 'quiet' }, text),
    ),
    progressBar({ quiet: run.executed, running: run.executing }, total, `${run.executing} running`),
  );
}

function runRows({ runs, hasMore }) {
  if (!runs?.length) return [quiet(runs ? 'None.' : 'Not known at the moment.')];
  return [...runs.map(runRow), ...(hasMore ? [quiet(link('/?show=open', 'All unfinished evaluations'))] : [])];
}

const figure = ([title, value]) =>
  make('div', {}, make('dt', { className: 'quiet' }, title), make('dd', {}, String(value ?? '–')));

/** /nodes lacks the nodes that died before this one started. */
const withDown = (nodes, down = []) =>
  [...nodes, ...down.filter(dead => !nodes.some(node => node.address === dead.address))].sort((a, b) =>
    byName(a.name ?? '', b.name ?? ''),
  );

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
  const { program, cluster, token_file, hosts } = self.setup;
  const needsKey = token_file && !self.setup.key_file;
  const key_file = needsKey ? 'mesh.key' : self.setup.key_file;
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
    token_file ? ['--token-file', token_file] : (!isLocal || hosts.length > 0) && '--open',
    cluster !== 'testmesh' && ['--cluster', cluster],
    ...hosts.map(name => ['--host', name]),
    ['--join', self.mesh],
  ];
  return [
    make('h2', {}, 'Add a node'),
    needsKey &&
      quiet(
        'A node with tokens needs a mesh key to have peers. Create one with ' +
          '"(umask 077 && openssl rand -hex 32 >mesh.key)", and restart this node with --key-file mesh.key.',
      ),
    quiet(
      isLocal
        ? 'This mesh listens on the loopback interface. Run this on its machine, as the user of its nodes:'
        : `Copy ${files} to another machine that reaches ${host}, and run this there:`,
    ),
    copied(words.filter(Boolean).flat().map(quoted).join(' ')),
  ];
}

export function mesh(main) {
  document.title = 'Mesh · testmesh';
  const headline = make('p', { className: 'big' });
  const seenBy = quiet();
  const figures = make('dl', { className: 'figures' });
  const running = make('div', { className: 'runs' });
  const [chart, addSample] = loadChart();
  const [fullNodes, workers] = ['nodes', 'nodes workers'].map(className => make('ul', { className }));
  const lost = make('div');
  const join = make('div', { className: 'result' });
  const section = (title, body, hidden) => make('section', { className: 'part', hidden }, make('h2', {}, title), body);
  fill(
    main,
    make('h1', {}, 'Mesh'),
    headline,
    seenBy,
    figures,
    make('div', { className: 'sides' }, section('Load', chart), section('Running evaluations', running)),
    section('Nodes', fullNodes),
    section('Workers', workers, true),
    lost,
    join,
  );

  let members, stats, evaluations;
  function draw() {
    const { load } = members;
    const nodes = withDown(members.nodes, stats?.down);
    const sum = count => nodes.filter(isUp).reduce((total, node) => total + (count(node) || 0), 0);
    const [busy, slots] = [sum(busySlots), sum(node => node.load.slots)];
    const shareOf = node => stats?.[isUp(node) ? 'nodes' : 'down']?.find(row => row.address === node.address);
    const cards = some => some.map(node => card(node, shareOf(node), evaluations?.work.get(node.address)));
    const { worker = [], full } = Object.groupBy(nodes, node => node.role ?? 'full');
    const values = {
      'Busy slots': `${busy} of ${slots}`,
      'Waiting modules': load?.waiting,
      'Projects to prepare': load?.preparing,
      Evaluations: stats?.all.evaluations,
      'Passed tests': stats?.all.passed,
      'Failed tests': stats?.all.failed,
    };
    renew(headline, [health(nodes)]);
    renew(figures, Object.entries(values).map(figure));
    renew(running, runRows(evaluations ?? {}));
    renew(fullNodes, cards(full));
    renew(workers, cards(worker)).parentNode.hidden = !worker.length;
    addSample({ busy, slots, waiting: load?.waiting ?? sum(node => node.load.waiting) });
  }

  let dueMs = 0;
  async function readStore() {
    dueMs = Infinity;
    [stats, evaluations] = (await Promise.allSettled([ask('/stats?ids=0'), askRuns()])).map(({ value }) => value);
    dueMs = performance.now() + STORE_MS;
    draw();
  }

  function show(response) {
    const self = response.nodes.find(node => node.version);
    members = response;
    if (self.state !== 'catching-up' && performance.now() >= dueMs) readStore();
    draw();
    fill(seenBy, 'As seen by ', isolated(self.name));
    renew(lost, [make('div', { className: 'result' }, self.advice && quiet(self.advice), lossList(self))]);
    if (!join.childNodes.length && self.setup) fill(join, joining(response.nodes, self));
  }
  return repeat('/nodes', show, LOAD_MS);
}
