// The page for stress tests, which search for an input on which two programs disagree.
import {
  address,
  button,
  choice,
  copied,
  duration,
  fill,
  folded,
  joined,
  link,
  make,
  plural,
  pre,
  quiet,
  setView,
  state,
  view,
  warning,
  warningsOf,
} from './text.js';
import { ask, latest, watch } from './data.js';
import { session } from './account.js';
import { explain, Form, input, sides } from './form.js';
import { editor } from './editor.js';
import { finished } from './attention.js';

const languages = { py: 'Python', cpp: 'C++', c: 'C' };

// By the name in a search: the name in a room, the title, and a sample.
const programs = {
  generator: [
    'test_gen',
    'Generator: gets SEED and SIZE, prints an input',
    'import random, sys\n\nsize = int(sys.argv[2])\nprint(*random.choices(range(-9, 9), k=size))\n',
  ],
  reference: ['bruteforce', 'Reference: slow, but right', 'print(max(map(int, input().split())))\n'],
  tested: [
    'tested',
    'Tested program',
    'best = 0\nfor number in map(int, input().split()):\n    best = max(best, number)\nprint(best)\n',
  ],
  checker: [
    'checker',
    'Checker: gets the files INPUT, OUTPUT and ANSWER; exits with 0 if OUTPUT is right, and with 1 if not',
    '',
  ],
};

const unit = name => (name === 'time_limit_ms' ? 1000 : 1); // of a field, in the API's units
const tabKey = () => ['stress', session.account, view.get('id')].join('/');

function verdict({ verdict, status, program, counterexample }) {
  const who = `The ${program === 'tested' ? 'tested program' : program}`;
  return state(
    verdict ?? status,
    {
      same: 'The programs agree',
      different: counterexample?.error ? 'The checker rejects the output' : 'The outputs differ',
      runtime_error: `${who} ended with an error`,
      time_limit: `${who} exceeded the time limit`,
      compile_error: `${who} does not compile`,
    }[verdict] ??
      (finished({ status })
        ? `The stress test has ${status === 'cancelled' ? 'been stopped' : 'failed'}`
        : 'The stress test is running'),
  );
}

function found(search) {
  const { input, expected, got, error, seed, size, confirmed } = search.counterexample ?? {};
  const hasRun = search.verdict !== 'compile_error';
  return [
    make('h2', {}, verdict(search)),
    hasRun &&
      quiet(
        joined([
          plural(search.rounds ?? 0, 'round'),
          duration(search.elapsed_time),
          seed !== undefined && `seed ${seed}, size ${size}`,
        ]),
      ),
    hasRun &&
      confirmed === false &&
      warning('Repeating the round gave another result: a program does not depend on its input alone.'),
    warningsOf(search),
    search.incomplete && warning('The mesh could not run some of the rounds.'),
    error ? pre(error) : search.status === 'failed' && pre(search.output ?? ''),
    hasRun &&
      sides(
        Object.entries({ Input: input, Expected: expected, Got: got }).map(
          ([title, text]) => typeof text === 'string' && make('section', {}, make('h3', {}, title), pre(text)),
        ),
      ),
    quiet('Link to this result:'),
    copied(location.href),
  ];
}

/** With an account, its rooms keep the programs. `room` is the field with the name. */
async function rooms(form, parts, room, isRestored) {
  if (!session.account)
    return quiet('The programs stay in this browser. Log in with an account to keep them on the mesh.');
  const list = make(
    'datalist',
    { id: 'rooms' },
    session.rooms.map(value => make('option', { value })),
  );
  const path = verb => `/rooms/${verb}?` + new URLSearchParams(room.value && { name: room.value });
  const show = latest(kept => {
    if (!kept.tested_src) return;
    for (const { key, code, language } of parts) {
      code.set(kept[key + '_src'] ?? '');
      language.value = kept[key + '_lang'] || 'py';
    }
    form.element.querySelector('details').open ||= Boolean(kept.checker_src);
    if (view.has('id')) form.element.oninput();
    else delete sessionStorage[tabKey()];
  });
  // a change makes a new one
  const load = (room.onchange = () => show(room.value && !session.rooms.includes(room.value) ? {} : ask(path('get'))));
  form.element.onchange = () =>
    form.attempt(async () => {
      const saved = sessionStorage[tabKey()];
      session.rooms.push(room.value);
      await ask(path('update'), {
        method: 'PUT',
        json: Object.fromEntries(
          parts.flatMap(({ key, code, language }) => [
            [key + '_src', code.area.value],
            [key + '_lang', language.value],
          ]),
        ),
      });
      if (!view.has('id') && saved === sessionStorage[tabKey()]) delete sessionStorage[tabKey()];
    });
  room.setAttribute('list', list.id);
  if (!isRestored) await load();
  return make(
    'div',
    { className: 'tools' },
    make('label', {}, 'Room ', room),
    list,
    quiet(
      'A room is a set of these programs, saved in your account as you edit them. ' +
        'Enter a new name to start another one.',
    ),
  );
}

// With an id in the address, the form shows that stress test. The tab remembers the form for each address, so that a
// reload loses no edit. Unless the tab came by a link, edits also go to the user's programs in the browser or a room.
export async function stress(main) {
  document.title = 'Stress test · testmesh';
  const tab = JSON.parse(sessionStorage[tabKey()] ?? 'null') ?? { isLinked: view.has('id') };
  const drafts = tab.isLinked ? {} : localStorage;
  const parts = Object.entries(programs).map(([name, [key, title, sample]]) => {
    const code = editor(name, title, tab.isLinked ? '' : sample, 10, drafts);
    const language = choice(languages, drafts['language-' + name] ?? 'py', { ariaLabel: 'Language of the ' + name });
    language.onchange = () => {
      drafts['language-' + name] = language.value;
    };
    return { key, name, code, language, box: make('div', {}, code.element, language) };
  });
  const number = (name, text, value, min, max, step = 1) =>
    input(name, text, { type: 'number', required: true, min, max, step, value });
  const room = make('input', { placeholder: 'default', value: tab.room ?? '' });
  const result = make('div', { className: 'result', ariaLive: 'polite' });
  const edited = make('div');
  const path = (...more) => address('stress', view.get('id'), ...more);
  const cancel = () => ask(path(), { method: 'DELETE' });
  const stop = button('Stop', () => form.attempt(cancel), { hidden: true });
  const follow = id =>
    watch('stress', id, search => {
      if (id !== view.get('id')) return;
      stop.hidden = finished(search);
      fill(result, found(search));
    });
  function read() {
    const json = {};
    for (const [name, value] of Object.entries(form.values)) json[name] = Math.round(value * unit(name));
    for (const { name, code, language } of parts)
      if (name !== 'checker' || code.area.value.trim())
        json[name] = { source: code.area.value, language: language.value };
    return json;
  }
  function write(json) {
    for (const name in form.values) form.element.elements[name].value = json[name] / unit(name);
    for (const { name, code, language } of parts) {
      code.set(json[name]?.source ?? '');
      language.value = json[name]?.language ?? 'py';
    }
  }
  function remember() {
    const original = make('a', { href: location.href, target: '_blank' }, 'Open the tested version');
    const isEdited = tab.tested && JSON.stringify(read()) !== tab.tested;
    fill(edited, isEdited && quiet('The form has changed since this stress test. ', original));
    sessionStorage[tabKey()] = JSON.stringify({ ...tab, json: read(), room: room.value });
  }
  const form = new Form(
    'Stress test',
    [
      sides(parts.slice(0, 3).map(part => part.box)),
      folded('Checker, if several outputs are right', parts[3].box),
      sides(
        number('rounds', 'Rounds', 1000, 1, 100000),
        number('seed', 'First seed', 1, 0, 2 ** 52),
        number('size', 'Largest size', 100, 1, 1e9),
        number('time_limit_ms', 'Time limit per input, in s', 2, 0.01, 10, 0.001),
        number('memory_mb', 'Memory, in MiB', 256, 16, 1024),
      ),
    ],
    'Start',
    async () => {
      const json = read();
      // No page lists stress tests, so the tab's previous one would go on unseen.
      if (tab.hasStarted && (!stop.hidden || !result.hasChildNodes()))
        await cancel().catch(error => {
          if (![404, 409].includes(error.status)) throw error; // else it is deleted, or has ended
        });
      const { id } = await ask('/stress', { method: 'POST', json });
      delete sessionStorage[tabKey()];
      setView('id', id);
      Object.assign(tab, { hasStarted: true, tested: JSON.stringify(json) });
      fill(result);
      remember();
      await follow(id);
      result.scrollIntoView({ block: 'nearest' });
    },
    stop,
  );
  form.element.oninput = remember;
  if (tab.json) write(tab.json);
  else if (tab.isLinked)
    await form.attempt(async () => {
      write(await ask(path('request')));
      tab.tested = JSON.stringify(read());
    });
  if (tab.json) remember();
  form.element.querySelector('details').open = Boolean(parts[3].code.area.value.trim());
  fill(
    main,
    make('h1', {}, 'Find an input that breaks a program'),
    quiet('The reference and the tested program read what the generator prints, seed after seed, until they disagree.'),
    tab.isLinked
      ? quiet(
          'These programs came with the link. Your edits stay in this tab. ',
          link('/stress-test', 'Your own programs'),
        )
      : await rooms(form, parts, room, Boolean(tab.json)),
    form.element,
    edited,
    result,
  );
  if (view.has('id')) await follow(view.get('id')).catch(error => fill(result, warning(explain(error))));
}
