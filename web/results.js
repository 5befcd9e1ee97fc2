// Shows one project's results, on the project's page and on a student's hand-in page: the failures beside the files,
// the passed tests, the feedback and the output.
import {
  address,
  ADVICE,
  coloured,
  counts,
  duration,
  fill,
  folded,
  isolated,
  joined,
  make,
  pre,
  quiet,
  state,
  withFields,
} from './text.js';
import { ask, isTransient, latest } from './data.js';
import { may } from './account.js';
import { explain } from './form.js';
import { awaitedFailures, isSuite } from './overview.js';
import { Code } from './code.js';
import { askTests, card, factsOf, grouped, marksOf, outputOf, TESTS_MAX, titleOf } from './failures.js';

const OUTPUT_MAX = 1 << 20;

/** Resolves to the names of the nodes by their addresses, or to undefined if the reader may not see the mesh. */
const askNames = () =>
  ask('/nodes', { once: true }).then(
    ({ nodes }) => new Map(nodes.map(node => [node.address, node.name])),
    () => {},
  );

const nodesOf = ({ node, more_nodes = [] }, names) =>
  [node, ...more_nodes].map(one => names.get(one) ?? one).join(', ');

// All logs take turns on one connection, and none waits at the node for output, because browsers allow six connections
// to a host.
let lastPiece = Promise.resolve();
const askPiece = path => (lastPiece = lastPiece.then(() => ask(path, { isQuiet: true }).catch(error => ({ error }))));

/** The output of a module, followed while it runs. Each call of `read` starts over, and ends the one before. */
function log(path, isOpen) {
  const text = make('pre', { className: 'log', tabIndex: 0 }, 'Waiting for output …');
  const wrong = make('p', { className: 'wrong' });
  let readers = 0;
  const read = async () => {
    const reader = ++readers;
    let from = 0;
    while (isOpen() && from < OUTPUT_MAX) {
      const { error, ...piece } = await askPiece(`${path}?from=${from}`);
      if (reader !== readers) return;
      fill(wrong, error && (isTransient(error) ? 'The node does not respond.' : error.message));
      if (error && !isTransient(error)) return;
      if (!error) {
        if (piece.from === 0 && (piece.text || !from))
          fill(text, !piece.text && piece.running && 'Waiting for output …');
        const follows = text.scrollTop + text.clientHeight >= text.scrollHeight - 8;
        if (piece.left_out) text.append(make('i', {}, `… ${piece.left_out} bytes are left out …\n`));
        text.append(...coloured(piece.text));
        if (piece.note) return void text.append(make('i', {}, piece.note));
        if (follows) text.scrollTop = text.scrollHeight;
        if (!piece.running && piece.next === from) break;
        from = piece.next;
      }
      if (error || piece.running)
        await new Promise(resolve => {
          setTimeout(resolve, 1000);
        });
    }
    if (!text.textContent) text.textContent = 'No output.';
  };
  return { parts: [text, wrong], read };
}

function moduleRow(path, base, name) {
  const head = make('summary');
  const again = make('div', { className: 'quiet' });
  const row = make('details', { className: 'module' }, head, again);
  const output = log(
    [base, 'logs', encodeURIComponent(name), path.split('/').map(encodeURIComponent).join('/')].join('/'),
    () => row.open && row.isConnected,
  );
  row.append(...output.parts);
  row.ontoggle = output.read;
  let attempt = 1;
  return {
    row,
    update(module, names) {
      if (module.attempts > attempt) {
        attempt = module.attempts;
        fill(again, `The module was started again. This is the output of attempt ${attempt}.`);
        output.read();
      }
      head.replaceChildren(
        state(module.status === 'done' ? module.outcome : module.status),
        ' ',
        isolated(path),
        ' ',
        make(
          'span',
          { className: 'quiet' },
          [
            counts(module),
            module.status === 'done' && duration(module.time),
            names && module.node && 'on ' + nodesOf(module, names),
            module.blame === 'cluster' && 'the fault of the mesh',
          ]
            .filter(Boolean)
            .join(' · '),
        ),
      );
    },
  };
}

/** A folded part that asks for its content whenever it opens. */
function onDemand(title, read) {
  const inside = make('div');
  const element = folded(title, inside);
  const show = latest(parts => fill(inside, parts));
  element.ontoggle = () => element.open && show(read().catch(error => quiet(explain(error))));
  return element;
}

const cut = items => items.length === TESTS_MAX && quiet(`Only the first ${TESTS_MAX} tests are shown.`);

/** Whether the reader may not see all of some module. Its visible tests are then missing from the project's counts. */
export const hasHidden = (doc, name) => Object.values(doc.module_results?.[name] ?? {}).some(module => module.hidden);

/** Returns the element, a function that takes each new document, and one that rereads the feedback. */
export function results(id, name, { chosen, isStudent } = {}) {
  const names = Promise.resolve(!isStudent && may('evaluate', 'read') && askNames());
  const base = address('evaluation', id);
  const code = new Code(address('evaluation', id, 'code', name));
  const failures = make('section');
  const faults = make('div');
  const unchecked = make('div');
  const notes = make('ul', { className: 'quiet' });
  const modules = make('div');
  const rows = new Map();
  let hasOwnTests;
  let ownNotes = [];
  const advice = new Set(); // stands once among the notes, instead of in each failure
  const takeAdvice = message => {
    const found = !isStudent && message?.match(ADVICE);
    if (found) advice.add(found[1]);
    return found ? message.replace(ADVICE, '') : message;
  };
  const showNotes = () =>
    fill(
      notes,
      [...ownNotes, ...advice].filter(Boolean).map(note => make('li', {}, isStudent ? note : withFields(note))),
    );
  const askShown = async outcomes => {
    const { items, isPartial } = await askTests(base, name, outcomes);
    // In a project's own suite, a failure's share of the mark is only noise. With an instructor's tests, its log is.
    return { items: items.map(item => ({ ...item, ...(hasOwnTests ? { cost: 0 } : { log: '' }) })), isPartial };
  };
  const passed = onDemand('Passed tests', async () => {
    const { items } = await askShown(['passed', 'xpassed']);
    return [
      make(
        'ul',
        { className: 'passes' },
        items.map(item =>
          make(
            'li',
            {},
            state('passed', isolated(titleOf(item))),
            ' ',
            make('span', { className: 'quiet' }, joined(factsOf(item))),
            outputOf(item),
          ),
        ),
      ),
      cut(items),
      !items.length && quiet('None.'),
    ];
  });
  const feedback = onDemand(isStudent ? 'Feedback as text' : 'Feedback for the student', async () =>
    pre(await ask(`${base}/feedback.txt?` + new URLSearchParams({ project: name }))),
  );
  const show = latest(({ items, isPartial, error }) => {
    if (error)
      return void fill(
        failures,
        make('p', { className: 'wrong' }, 'The failures could not be loaded: ', explain(error)),
      );
    const groups = grouped(items.map(item => ({ ...item, message: takeAdvice(item.message) })));
    showNotes();
    fill(
      failures,
      (items.length > 0 || isPartial) && [
        make('h2', {}, 'What failed'),
        isPartial && quiet('The details of some tests are missing: no reachable node has them.'),
        make(
          'ol',
          { className: 'failures' },
          groups.map(group =>
            card(group, { chosen, canRun: !isStudent, visit: (path, line) => code.choose(code.submitted(path), line) }),
          ),
        ),
        cut(items),
      ],
    );
    failures.querySelector('.chosen')?.scrollIntoView({ block: 'center' });
    code.update(marksOf(groups));
  });
  let seen, shown;
  return [
    make(
      'div',
      {},
      faults,
      unchecked,
      make(
        'div',
        { className: 'review' },
        make('div', {}, failures, notes, passed, feedback, make('h2', {}, 'Output of the test modules'), modules),
        code.element,
      ),
    ),
    doc => {
      const own = doc.projects[name];
      hasOwnTests = isSuite(doc);
      const mayHaveMore = own.status === 'done' && hasHidden(doc, name);
      fill(
        faults,
        own.faults?.map(fault => [
          make('p', {}, state('error'), ' outside of the tests: ', fault.message),
          fault.detail && pre(fault.detail),
        ]),
      );
      const warned = (own.notes ?? []).filter((_, at) => own.note_codes?.[at] === 'checks-nothing');
      fill(
        unchecked,
        warned.map(note =>
          make('p', { className: 'takeover caveat' }, make('b', {}, 'pytest warns: '), isolated(note)),
        ),
      );
      ownNotes = [
        own.recipe && 'Environment: ' + own.recipe,
        !own.recipe && own.requirements && 'Packages: ' + own.requirements,
        ...(own.skip_reasons ?? []).map(({ count, reason }) => `${count} skipped: ${reason ?? 'other reasons'}`),
        ...(own.notes ?? []).filter(note => !warned.includes(note) && !own.repair?.startsWith(note)),
      ];
      takeAdvice(own.message);
      showNotes();
      for (const [path, module] of Object.entries(doc.module_results?.[name] ?? {})) {
        if (module.hidden) continue;
        if (!rows.size) fill(modules);
        if (!rows.has(path)) modules.append(rows.set(path, moduleRow(path, base, name)).get(path).row);
        names.then(known => rows.get(path).update(module, known));
      }
      if (!rows.size)
        fill(
          modules,
          quiet(
            mayHaveMore
              ? 'The output of modules with hidden tests is not shown.'
              : own.status === 'done'
                ? 'There is none.'
                : 'The project is being prepared.',
          ),
        );
      passed.hidden = !own.passed && !mayHaveMore;
      feedback.hidden = own.status !== 'done' || isSuite(doc);
      if (shown !== (shown = JSON.stringify([own.passed, own.status, own.mark, own.adjustment, own.criteria])))
        [passed, feedback].forEach(part => part.ontoggle());
      if (
        seen ===
        (seen = [own.failed, own.errors, own.failed_skips, own.nota, own.status, JSON.stringify(doc.criteria)].join())
      )
        return;
      if (own.failed + own.errors > 0 && !failures.hasChildNodes()) fill(failures, awaitedFailures());
      const counted = { failed: own.failed, error: own.errors, skipped: own.failed_skips, xfailed: own.failed_skips };
      show(
        askShown(Object.keys(counted).filter(outcome => mayHaveMore || counted[outcome])).catch(error => ({ error })),
      );
    },
    feedback.ontoggle,
  ];
}
