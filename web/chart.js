// The Mesh page's chart of busy slots and waiting modules since the page was opened.
import { duration, fill, make, shape } from './text.js';

const SAMPLES_MAX = 600; // then neighbours merge
const SPAN_MIN_S = 60;
const GAP_S = 5; // a longer pause, as in a hidden tab, stays empty

/** Halves the number of samples, and keeps their peaks. */
const thinned = samples =>
  samples.flatMap((first, at) => {
    const last = samples[at + 1] ?? first;
    return at % 2
      ? []
      : {
          from: first.from,
          to: last.to,
          busy: Math.max(first.busy, last.busy),
          waiting: Math.max(first.waiting, last.waiting),
        };
  });

function strip(samples, key, title, top, span) {
  const peak = Math.max(0, ...samples.map(sample => sample[key]));
  const height = Math.max(top, peak, 1);
  const d = samples.map(sample => `M${sample.from} ${height}v${-sample[key]}H${sample.to}V${height}z`).join('');
  return [
    make('p', { className: 'axis' }, make('span', {}, title), make('span', {}, `peak ${peak}`)),
    shape(
      'svg',
      { class: key, viewBox: `0 0 ${span} ${height}`, preserveAspectRatio: 'none', 'aria-hidden': true },
      shape('path', { d }),
    ),
  ];
}

/** Returns the element, and a function that adds the current load. */
export function loadChart() {
  const element = make('div', { className: 'chart quiet' });
  let samples = [];
  function add({ busy, waiting, slots }) {
    const to = performance.now() / 1000;
    const from = Math.max(samples.at(-1)?.to ?? 0, to - GAP_S);
    samples.push({ from, to, busy, waiting });
    if (samples.length > SAMPLES_MAX) samples = thinned(samples);
    const span = Math.max(SPAN_MIN_S, to);
    fill(
      element,
      strip(samples, 'busy', 'Busy slots', slots, span),
      strip(samples, 'waiting', 'Waiting modules', slots, span),
      make('p', { className: 'axis' }, make('span', {}, 'page opened'), make('span', {}, duration(span), ' later')),
    );
  }
  return [element, add];
}
