// Draws an evaluation's timeline, a chart of when each test module ran on which node. All bars of a node that have the
// same style form one SVG path, so that thousands draw quickly.
import { address, byName, duration, fill, isolated, joined, labels, make, phrase, plural, quiet } from './text.js';
import { ask, Refusal } from './data.js';
import { may } from './account.js';

const WIDTH = 1000; // of the drawing, in its own units; a lane has the height 1
const PAUSE_MS = 1000; // between two requests
// Later looks cover earlier ones. `least` is the minimum width.
const looks = [
  { name: 'good', text: 'no failure', has: bar => !bar.failed, top: 0.08, height: 0.84, least: 1 },
  { name: 'bad', text: 'failure', has: bar => bar.failed, top: 0.08, height: 0.84, least: 2 },
  { name: 'again', text: 'repeated or moved', has: bar => bar.again, top: 0.38, height: 0.24, least: 2 },
];

function shape(tag, attributes, ...inside) {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const pair of Object.entries(attributes)) element.setAttribute(...pair);
  return fill(element, inside);
}

const laneCount = bars => bars.reduce((most, bar) => Math.max(most, bar.lane + 1), 0);

/** The lanes of one node. `point` is called with the bar under the pointer, if any. */
function drawing(bars, total, laneHeight, point) {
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
  const [, failed, again] = looks.map(({ has }) => bars.filter(has).length);
  const svg = shape(
    'svg',
    {
      viewBox: `0 0 ${WIDTH} ${lanes}`,
      preserveAspectRatio: 'none',
      height: lanes * laneHeight,
      role: 'img',
      'aria-label': `${plural(bars.length, 'module')}, ${failed} failed, ${again} repeated or moved`,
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
  return svg;
}

const describe = (bar, label) =>
  joined([
    isolated(label(bar.project)),
    [bar.part && 'a part of ', isolated(bar.module)],
    phrase(bar.outcome),
    duration((bar.to_ms - bar.from_ms) / 1000),
    bar.again && 'repeated or moved',
  ]);

function chart({ nodes, total_ms: total, untimed, clocks_differ, bottleneck }, label) {
  const rows = Object.entries(nodes).sort(([a], [b]) => byName(a, b));
  const lanes = rows.reduce((sum, [, bars]) => sum + laneCount(bars), 0);
  const laneHeight = Math.max(4, Math.min(18, Math.floor(480 / lanes)));
  const pointed = make('span');
  const point = bar => fill(pointed, bar && describe(bar, label));
  return [
    make('h2', {}, 'Timeline'),
    make(
      'div',
      { className: 'lanes quiet' },
      rows.map(([node, bars]) => [isolated(node), drawing(bars, total, laneHeight, point)]),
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
      if (mayRetry || doc !== asked) refresh();
    }, PAUSE_MS);
    if (!data || data === shown) return;
    shown = data;
    section.hidden = !Object.keys(data.nodes).length;
    fill(section, chart(data, labels(doc.projects)));
  }
  return [
    section,
    news => {
      doc = news;
      if (!isAsking && !doc.assignment && may('evaluate', 'read')) refresh();
    },
  ];
}
