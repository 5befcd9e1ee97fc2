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
import { Form, input, sides } from './form.js';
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

function verdict({ verdict, status, program }) {
  const who = `The ${program === 'tested' ? 'tested program' : program}`;
  return state(
    verdict ?? status,
    {
      same: 'The programs agree',
      different: 'The outputs differ',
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
    hasRun &&
      sides(
        Object.entries({ Input: input, Expected: expected, Got: got }).map(
          ([title, text]) => typeof text === 'string' && make('section', {}, make('h3', {}, title), pre(text)),
        ),
      ),
    error ? pre(error) : search.status === 'failed' && pre(search.output ?? ''),
    quiet('Link to this result:'),
    copied(location.href),
  ];
}

/** With an account, its rooms keep the programs. */
function rooms(form, parts) {
  if (!session.account)
    return quiet('The programs stay in this browser. Log in with an account to keep them on the mesh.');
  const list = make(
    'datalist',
    { id: 'rooms' },
    session.rooms.map(value => make('option', { value })),
  );
  const room = make('input', { placeholder: 'default' });
  const path = verb => `/rooms/${verb}?` + new URLSearchParams(room.value && { name: room.value });
  const show = latest(kept => {
    if (!kept.tested_src) return;
    for (const { key, code, language } of parts) {
      code.set(kept[key + '_src'] ?? '');
      language.value = kept[key + '_lang'] || 'py';
    }
    form.element.querySelector('details').open ||= Boolean(kept.checker_src);
  });
  // a change makes a new one
  const load = (room.onchange = () => show(room.value && !session.rooms.includes(room.value) ? {} : ask(path('get'))));
  form.element.onchange = () =>
    form.attempt(() => {
      session.rooms.push(room.value);
      return ask(path('update'), {
        method: 'PUT',
        json: Object.fromEntries(
          parts.flatMap(({ key, code, language }) => [
            [key + '_src', code.area.value],
            [key + '_lang', language.value],
          ]),
        ),
      });
    });
  room.setAttribute('list', list.id);
  load();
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

export function stress(main) {
  document.title = 'Stress test · testmesh';
  const parts = Object.entries(programs).map(([name, [key, title, sample]]) => {
    const code = editor(name, title, sample, 10);
    const language = choice(languages, localStorage['language-' + name] ?? 'py', {
      ariaLabel: 'Language of the ' + name,
    });
    language.onchange = () => {
      localStorage['language-' + name] = language.value;
    };
    return { key, name, code, language, box: make('div', {}, code.element, language) };
  });
  const number = (name, text, value, min, max, step = 1) =>
    input(name, text, { type: 'number', required: true, min, max, step, value });
  const result = make('div', { className: 'result', ariaLive: 'polite' });
  const stop = button('Stop', () => form.attempt(() => ask(address('stress', view.get('id')), { method: 'DELETE' })), {
    hidden: true,
  });
  const follow = id =>
    watch('stress', id, search => {
      if (id !== view.get('id')) return;
      stop.hidden = finished(search);
      fill(result, found(search));
    });
  const form = new Form(
    'Stress test',
    [
      sides(parts.slice(0, 3).map(part => part.box)),
      folded('Checker, if several outputs are right', parts[3].box),
      sides(
        number('rounds', 'Rounds', 1000, 1, 100000),
        number('seed', 'First seed', 1, 0, 2 ** 52),
        number('size', 'Largest size', 100, 1, 1e9),
        number('time_limit_ms', 'Time limit for one input, in seconds', 2, 0.01, 10, 0.01),
      ),
    ],
    'Start',
    async ({ values }) => {
      const json = {
        rounds: +values.rounds,
        seed: +values.seed,
        size: +values.size,
        time_limit_ms: Math.round(values.time_limit_ms * 1000),
      };
      for (const { name, code, language } of parts)
        if (name !== 'checker' || code.area.value.trim())
          json[name] = { source: code.area.value, language: language.value };
      const { id } = await ask('/stress', { method: 'POST', json });
      setView('id', id);
      await follow(id);
      result.scrollIntoView({ block: 'nearest' });
    },
    stop,
  );
  form.element.querySelector('details').open = Boolean(parts[3].code.area.value.trim());
  fill(
    main,
    make('h1', {}, 'Find an input that breaks a program'),
    quiet('The reference and the tested program read what the generator prints, seed after seed, until they disagree.'),
    rooms(form, parts),
    form.element,
    result,
  );
  if (view.has('id')) form.attempt(() => follow(view.get('id')));
}
