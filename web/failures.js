// Shows the failed tests in a project's results as cards. Tests with the same error share one card.
import {
  button,
  copied,
  folded,
  isolated,
  joined,
  make,
  mark,
  plural,
  points,
  pre,
  quiet,
  quoted,
  state,
} from './text.js';
import { ask } from './data.js';

export const TESTS_MAX = 200; // in a list

/** Resolves to the first tests of a project with one of the outcomes, and whether details are missing. */
export async function askTests(base, project, outcomes) {
  const items = [];
  let isPartial = false;
  for (const outcome of outcomes) {
    let cursor = '';
    do {
      const page = await ask(
        `${base}/tests?${new URLSearchParams({ project, outcome, limit: 100, ...(cursor && { cursor }) })}`,
      );
      items.push(...page.items.filter(item => !['skipped', 'xfailed'].includes(outcome) || item.counts_as_failed));
      isPartial ||= page.missing?.length > 0;
      cursor = page.next;
    } while (cursor && items.length < TESTS_MAX);
  }
  return { items: items.slice(0, TESTS_MAX), isPartial };
}

export const titleOf = item =>
  [item.number, item.title ?? (item.test.split('::').slice(1).join('::') || item.test)].filter(Boolean).join(' ');
const cost = value => Boolean(value) && make('b', {}, value > 0 ? `costs ${mark(value)}` : `adds ${mark(-value)}`);
export const factsOf = item => [
  isolated(item.module),
  'earned' in item && points(item),
  cost(item.cost),
  item.counts_as_failed && 'skipped, which counts as failed',
  item.hidden && make('span', { className: 'cluster' }, 'hidden from students'),
];

/** Results stored before 0.4.0 have no code. */
const codeOf = ({ code, message = '', module }) =>
  code ?? (message.startsWith(module + ' cannot be imported: ') && 'import-failed');

/** An import error names the test module before its cause and as its place. Those make no other error of it. */
function messageOf(item) {
  const { message = '', module } = item;
  if (codeOf(item) !== 'import-failed') return message;
  const [cause, place] = message.slice(message.indexOf(': ', module.length)).split(` ${module}:`);
  return 'Import failed' + (place ? cause.slice(0, cause.lastIndexOf(' ')) : cause);
}

/** Tests that show no details come last. */
export const grouped = items =>
  [
    ...Map.groupBy(items, item => JSON.stringify([item.outcome, messageOf(item) || item.test, item.place])).values(),
  ].sort(([a], [b]) => Boolean(a.details_hidden) - Boolean(b.details_hidden));

/** The lines of the project's code at which tests have failed, for Code. */
export const marksOf = groups =>
  groups
    .filter(([{ place }]) => place && !place.cell)
    .map(group => ({
      ...group[0].place,
      text:
        (group.length > 1 ? plural(group.length, 'test') : titleOf(group[0])) +
        `: ${messageOf(group[0]).split('\n')[0]}`,
    }));

const fold = (title, text) => text && folded(title, pre(text));
const passesOnly = {
  alone: 'It passes when its module runs alone.',
  together: 'It passes together with other modules.',
};

/** The log and the output of a test, folded. The output starts open if it is the only explanation of a failure. */
export function outputOf(item) {
  const element = fold('Output', [item.stdout, item.stderr].filter(Boolean).join('\n'));
  if (element) element.open = item.outcome === 'failed' && !item.longrepr;
  return [fold('Log', item.log), element];
}

/** In the lines that explain a value, pytest writes "<function f at 0x7f…>" for a function of a module. */
const withoutAddresses = message =>
  message.replace(/\n \+ +where <function \S+ at \w+> = .*/g, '').replace(/<function (\S+) at \w+>(?=\()/g, '$1');

/** A failed comparison as in the feedback, followed by pytest's diff. */
const compared = ({ comparison: { check, expected, got }, message }) =>
  [check, `expected: ${expected}`, `got:      ${got}`, ...message.split('\n').slice(1)]
    .filter(line => line && !/^ \+ +(where|and) /.test(line))
    .join('\n');

/** A format's message is the first line of its explanation, which takes the place of a traceback. */
function explanationOf(item) {
  const { message = '', longrepr } = item;
  if (item.comparison) return compared(item);
  return message && longrepr?.trimStart().startsWith(message) ? longrepr : withoutAddresses(message);
}

const details = (item, shown) => [
  item.longrepr !== shown && fold('Traceback', item.longrepr),
  outputOf(item),
  item.passes_only && make('p', {}, passesOnly[item.passes_only]),
];
const command = item => copied(`python -m pytest ${quoted(item.test)}`);

// `chosen`: the id of a test to point out. `visit` gets the path and the line of a place. `canRun`: the reader has the
// tests.
export function card(group, { chosen, visit, canRun }) {
  const [first] = group;
  const { place, outcome } = first;
  const isOne = group.length === 1;
  const message = isOne ? explanationOf(first) : withoutAddresses(messageOf(first));
  const many = first.details_hidden ? 'hidden tests' : 'tests with the same error';
  return make(
    'li',
    { className: group.some(item => item.test === chosen) ? 'chosen' : '' },
    make('h3', {}, state(outcome, isolated(isOne ? titleOf(first) : `${group.length} ${many}`))),
    quiet(joined(isOne ? factsOf(first) : [cost(group.reduce((sum, item) => sum + (item.cost ?? 0), 0))])),
    message && pre(message, 'message'),
    first.details_hidden &&
      make('p', {}, `Your instructor has hidden the details of ${isOne ? 'this test' : 'these tests'}.`),
    place?.cell
      ? quiet(isolated(place.path), `, cell ${place.cell}, line ${place.line}`)
      : place && button(['Show ', isolated(place.path), `, line ${place.line}`], () => visit(place.path, place.line)),
    isOne
      ? [details(first, message), canRun && command(first)]
      : folded(
          'The tests',
          group.map(item =>
            make(
              'div',
              { className: 'member' },
              make('b', {}, isolated(titleOf(item))),
              quiet(joined(factsOf(item))),
              details(item, message),
              canRun && command(item),
            ),
          ),
        ),
  );
}
