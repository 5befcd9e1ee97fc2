// Draws an evaluation's timeline, a chart of when each test module ran on which node. All bars of a node that have the
// same style form one SVG path, so that thousands draw quickly.
import {
  address,
  byName,
  duration,
  fill,
  isolated,
  joined,
  labels,
  make,
  phrase,
  plural,
  quiet,
  shape,
} from './text.js';
import { ask, Refusal } from './data.js';
import { may } from './account.js';
import { finished } from './attention.js';

const WIDTH = 1000; // of the drawing, in its own units; a lane has the height 1
const PAUSE_MS = 1000; // between two requests
const NAMED_MIN = 25; // the width of a bar that may have room for its name
const TEXT_PX = 14;
const isRunning = bar => bar.outcome === 'running';
// Later looks cover earlier ones. `least` is the minimum width.
const solid = { top: 0.08, height: 0.84, least: 2 };
const colours = [
  { ...solid, name: 'good', text: 'no failure', has: bar => !bar.failed && !isRunning(bar) && !bar.isRepeat, least: 1 },
  { ...solid, name: 'repeat', text: 'repeats', has: bar => bar.isRepeat },
  { ...solid, name: 'running', text: 'running', has: isRunning },
  { ...solid, name: 'bad', text: 'failure', has: bar => bar.failed },
];

/** Results stored before 0.3.0 do not say whether a second attempt followed a loss or only a move. */
const stripeLook = knowsRedone => ({
  name: 'again',
  text: knowsRedone ? 'run again after a fault' : 'repeated or moved',
  has: bar => (knowsRedone ? bar.redone : bar.again),
  top: 0.8,
  height: 0.16,
  least: 2,
});

/** Puts a bar for the time of its repeats before a module's own. */
const withRepeats = bar => {
  const { project, module, lane, from_ms, repeat_ms } = bar;
  return repeat_ms
    ? [{ project, module, lane, from_ms: from_ms - repeat_ms, to_ms: from_ms, isRepeat: true }, bar]
    : bar;
};

const laneCount = bars => bars.reduce((most, bar) => Math.max(most, bar.lane + 1), 0);

/** Lies over a bar. The style sheet hides a name that does not fit. */
function nameOver(bar, left, width, laneHeight) {
  const element = make(
    'p',
    { className: bar.failed ? 'on-bad' : isRunning(bar) ? 'on-running' : '', ariaHidden: 'true' },
    bar.isRepeat ? 'repeats' : isolated(bar.module.split('/').pop()),
  );
  const percent = units => (units / WIDTH) * 100 + '%';
  Object.assign(element.style, {
    left: percent(left),
    width: percent(width),
    top: bar.lane * laneHeight + 'px',
    height: laneHeight + 'px',
  });
  return element;
}

/** The lanes of one node. `point` is called with the bar under the pointer, if any. */
function drawing(bars, { looks, total, laneHeight, point }) {
  const lanes = laneCount(bars);
  const x = ms => (ms / (total || 1)) * WIDTH;
  const ends = new Map(); // a bar is cut off where the next one of its lane begins
  for (const lane of Map.groupBy(bars, bar => bar.lane).values())
    lane.forEach((bar, at) => ends.set(bar, Math.min(bar.to_ms, lane[at + 1]?.from_ms ?? total)));
  const outline = ({ has, top, height, least }) =>
    bars.filter(has).map(bar => {
      const width = Math.max(x(ends.get(bar) - bar.from_ms) - 2, least).toFixed(1);
      return `M${x(bar.from_ms).toFixed(1)} ${bar.lane + top}h${width}v${height}h-${width}z`;
    });
  const tally = looks.map(({ has, text }) => `${text}: ${bars.filter(has).length}`);
  const svg = shape(
    'svg',
    {
      viewBox: `0 0 ${WIDTH} ${lanes}`,
      preserveAspectRatio: 'none',
      height: lanes * laneHeight,
      role: 'img',
      'aria-label': `${plural(bars.filter(bar => !bar.isRepeat).length, 'module')}; ${tally.join(', ')}`,
    },
    looks.map(look => shape('path', { class: look.name, d: outline(look).join('') })),
  );
  svg.onpointermove = svg.onpointerdown = ({ clientX, clientY }) => {
    const box = svg.getBoundingClientRect();
    const at = ((clientX - box.left) / box.width) * WIDTH;
    const lane = Math.floor((clientY - box.top) / laneHeight);
    const near = bars.filter(bar => bar.lane === lane && x(bar.from_ms) <= at + 1 && at - 2 <= x(bar.to_ms));
    point(near.find(bar => bar.failed) ?? near[0]);
  };
  const widthOf = bar => x(ends.get(bar) - bar.from_ms);
  const named = laneHeight >= TEXT_PX ? bars.filter(bar => widthOf(bar) >= NAMED_MIN) : [];
  return make(
    'div',
    { className: 'named' },
    svg,
    named.map(bar => nameOver(bar, x(bar.from_ms), widthOf(bar), laneHeight)),
  );
}

const describe = (bar, label, stripe) =>
  joined([
    isolated(label(bar.project)),
    [bar.isRepeat && 'before ', bar.part && 'a part of ', isolated(bar.module)],
    bar.isRepeat ? 'repeats' : phrase(bar.outcome),
    duration((bar.to_ms - bar.from_ms) / 1000),
    stripe.has(bar) && [stripe.text, bar.lost_on && [' on ', isolated(bar.lost_on)]],
  ]);

/** The times in which no module ran, up to the first module of the last project. `isOpen`: one has yet to begin. */
function idleSpans(bars, total, isOpen) {
  const spans = [];
  const begun = new Set();
  let [busyUntil, count] = [0, 0];
  for (const { project, from_ms, to_ms } of bars.toSorted((a, b) => a.from_ms - b.from_ms)) {
    if (from_ms > busyUntil) spans.push([busyUntil, from_ms]);
    if (!begun.has(project)) count = spans.length;
    begun.add(project);
    busyUntil = Math.max(busyUntil, to_ms);
  }
  return isOpen ? [...spans, [busyUntil, total]] : spans.slice(0, count);
}

function band([title, spans], total) {
  const outline = spans.map(([from, to]) => `M${from} 0H${to}V1H${from}z`).join('');
  const time = duration(spans.reduce((sum, [from, to]) => sum + to - from, 0) / 1000);
  return [
    make('span', {}, title, ' ', make('span', { className: 'time' }, time)),
    shape(
      'svg',
      { viewBox: `0 0 ${total || 1} 1`, preserveAspectRatio: 'none', height: 18, 'aria-hidden': true },
      shape('path', { class: 'period', d: outline }),
    ),
  ];
}

/** Returns a title and its spans for each band. Results stored before 0.7.0 have no periods, only gaps. */
function bands({ periods, total_ms }, bars, doc) {
  if (periods?.length)
    return [...Map.groupBy(periods, period => period.state)].map(([state, some]) => [
      state,
      some.map(period => [period.from_ms, period.to_ms]),
    ]);
  const begun = new Set(bars.map(bar => bar.project));
  const isOpen = Object.entries(doc.projects).some(([name, project]) => !finished(project) && !begun.has(name));
  return [['preparing and waiting', idleSpans(bars, total_ms, isOpen)]];
}

/** Returns a function from a node's address to its name. Namesakes and unknown nodes show their addresses. */
function nodeLabels(names = {}) {
  const uses = Map.groupBy(Object.values(names), name => name);
  return node => (uses.get(names[node])?.length > 1 ? `${names[node]} (${node})` : names[node] || node);
}

function chart(data, doc) {
  const { nodes, names, knows_redone, total_ms: total, untimed, clocks_differ, bottleneck } = data;
  const label = labels(doc.projects);
  const all = Object.values(nodes).flat().flatMap(withRepeats);
  const lost = new Set(all.map(bar => bar.lost_on).filter(name => name && !Object.values(names).includes(name)));
  const nameOf = nodeLabels(names);
  const rows = Object.entries(nodes)
    .map(([node, bars]) => [node, bars.flatMap(withRepeats)])
    .sort(([a], [b]) => byName(nameOf(a), nameOf(b)));
  const stripe = stripeLook(knows_redone);
  const looks = [...colours, stripe].filter(({ has }) => rows.some(([, bars]) => bars.some(has)));
  const lanes = rows.reduce((sum, [, bars]) => sum + laneCount(bars), 0);
  const laneHeight = Math.max(4, Math.min(20, Math.floor(480 / lanes)));
  const pointed = make('span');
  const point = bar => fill(pointed, bar && describe(bar, label, stripe));
  return [
    make('h2', {}, 'Timeline'),
    make(
      'div',
      { className: 'lanes quiet' },
      bands(data, all, doc).map(one => band(one, total)),
      rows.map(([node, bars]) => [
        make('bdi', { title: node }, nameOf(node)),
        drawing(bars, { looks, total, laneHeight, point }),
      ]),
      [...lost].map(name => [isolated(name), make('span', { className: 'cluster' }, 'its work was lost')]),
      make(
        'p',
        { className: 'axis', ariaHidden: 'true' },
        ['0', duration(total / 2000), duration(total / 1000)].map(text => make('span', {}, text)),
      ),
    ),
    make(
      'p',
      { className: 'legend quiet' },
      looks.map(({ name, text }) => make('span', {}, make('i', { className: name }), ' ', text)),
      pointed,
    ),
    data.periods?.some(period => period.state === 'not recorded') &&
      quiet(
        'Not recorded: the time before ',
        doc.takeover
          ? [isolated(doc.takeover.to.name), ' took over as leader.']
          : 'a new or restarted leader took over.',
      ),
    untimed > 0 && quiet(`Not shown: ${plural(untimed, 'module')} without a start time.`),
    clocks_differ && quiet("The nodes' clocks differ, so their rows may be shifted against each other."),
    bottleneck.message && make('p', { className: 'bottleneck' }, isolated(bottleneck.message)),
  ];
}

/** Returns the section, and a function to call with each new document of the evaluation. */
export function timeline(id) {
  const section = make('section', { className: 'timeline', hidden: true });
  let doc, shown;
  let isAsking = false;
  async function refresh() {
    const asked = doc;
    let mayRetry = false;
    isAsking = true;
    const data = await ask(address('evaluation', id, 'timeline'), { once: true }).catch(error => {
      mayRetry = !(error instanceof Refusal) || error.status >= 500;
    });
    setTimeout(() => {
      isAsking = false;
      if (mayRetry || doc !== asked || (data && !finished(doc) && !document.hidden)) refresh();
    }, PAUSE_MS);
    if (!data || data === shown) return;
    shown = data;
    section.hidden = finished(doc) && !Object.keys(data.nodes).length;
    fill(section, chart(data, doc));
  }
  function update(news) {
    doc = news;
    if (!isAsking && !doc.assignment && may('evaluate', 'read')) refresh();
  }
  document.addEventListener('visibilitychange', () => doc && !finished(doc) && update(doc));
  return [section, update];
}
