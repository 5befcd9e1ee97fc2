// Scripts, and searches for an input for which two programs disagree.
import { busy, choice, coloured, duration, isolated, make, plural, state } from './text.js';
import { ask, latest, logIn, watch } from './data.js';

const languages = { py: 'Python', cpp: 'C++', c: 'C' };

/** A text that is kept in this browser. */
function editor(name, title, sample, rows = 12) {
  const area = make('textarea', { className: 'code', rows, spellcheck: false, autocapitalize: 'off', value: localStorage['code-' + name] ?? sample });
  area.oninput = () => { localStorage['code-' + name] = area.value; };
  area.onkeydown = event => { // Escape, and then Tab, leaves it
    if (event.key !== 'Tab' || event.shiftKey || area.leaving) return void (area.leaving = event.key === 'Escape');
    event.preventDefault();
    area.setRangeText('    ', area.selectionStart, area.selectionEnd, 'end');
    area.oninput();
  };
  return { area, label: make('label', {}, make('span', {}, title), area) };
}

const pre = text => make('pre', { tabIndex: 0 }, coloured(text));
const whenSent = (form, ...how) => { form.onsubmit = event => { event.preventDefault(); busy(...how); }; };

function scriptForm() {
  const code = editor('script', 'Python', 'print("Hello from the mesh")\n', 8), stdin = editor('stdin', 'Input', '', 2);
  const button = make('button', { className: 'main' }, 'Run'), result = make('div', { className: 'result', ariaLive: 'polite' });
  const form = make('form', { ariaLabel: 'Script' }, code.label, stdin.label, button);
  whenSent(form, button, result, async () => {
    const data = new FormData();
    data.append('file', new Blob([code.area.value]), 'script.py');
    if (stdin.area.value) data.append('stdin', stdin.area.value);
    const { outcome, time, exit_code, output, error, files } = await ask('/execute', { method: 'POST', body: data });
    result.replaceChildren(make('p', {}, state(outcome), ` in ${duration(time)}, exit code ${exit_code}`), pre(output), error.trim() && pre(error),
      ...files.map(({ filename, encoding, content }) => make('a', { download: filename,
        href: URL.createObjectURL(new Blob([encoding ? Uint8Array.from(atob(content), letter => letter.charCodeAt()) : content])) }, filename)));
  });
  return [form, result];
}

const samples = {
  generator: 'import random, sys\n\nprint(*random.choices(range(-9, 9), k=int(sys.argv[2])))\n',
  reference: 'print(max(map(int, input().split())))\n',
  tested: 'best = 0\nfor number in map(int, input().split()):\n    best = max(best, number)\nprint(best)\n',
};

function found(search) {
  const { input, expected, got } = search.counterexample ?? {};
  return [make('p', {}, state(search.verdict ?? search.status), search.program ? ` (${search.program})` : '', ` after ${plural(search.rounds ?? 0, 'round')}, ${duration(search.elapsed_time)}`),
    make('div', { className: 'sides' }, Object.entries({ Input: input, Expected: expected, Got: got }).map(([title, text]) => (text ?? false) !== false && make('section', {}, make('h3', {}, title), pre(text)))),
    search.output ? pre(search.output) : ''];
}

/** With an account, its rooms keep the programs. */
async function keep(place, form, parts) {
  const { account, rooms } = await ask('/session');
  if (!account) return place.append(make('button', { onclick: async () => await logIn() && location.reload() }, 'Log in'), ' to keep the programs in your rooms.');
  const list = make('datalist', { id: 'rooms' }, rooms.map(value => make('option', { value }))), room = make('input', { placeholder: 'the first one' });
  const path = verb => `/rooms/${verb}?` + new URLSearchParams(room.value && { name: room.value });
  const show = latest(kept => {
    parts.checker = kept.checker_src && { source: kept.checker_src, language: kept.checker_lang };
    if (kept.tested_src) for (const { key, code, language } of parts) [code.area.value, language.value] = [kept[key + '_src'], kept[key + '_lang']];
  });
  const load = room.onchange = () => show(room.value && !rooms.includes(room.value) ? {} : ask(path('get'))); // a change makes a new one
  form.onchange = () => {
    rooms.push(room.value);
    ask(path('update'), { method: 'PUT', json: Object.fromEntries(parts.flatMap(({ key, code, language }) => [[key + '_src', code.area.value], [key + '_lang', language.value]])) });
  };
  room.setAttribute('list', list.id);
  place.append(make('label', {}, isolated(account), ', your room: ', room), list);
  load();
}

function searchForm() {
  const titles = { generator: 'Generator: prints an input for a seed and a size', reference: 'Reference: slow, but right', tested: 'Tested' };
  const parts = Object.entries(titles).map(([name, title]) => {
    const code = editor(name, title, samples[name], 9);
    const language = choice(languages, localStorage['language-' + name] ?? 'py', { ariaLabel: 'Language of the ' + name });
    language.onchange = () => { localStorage['language-' + name] = language.value; };
    return { key: { generator: 'test_gen', reference: 'bruteforce' }[name] ?? name, name, code, language, box: make('div', {}, code.label, language) };
  });
  const rounds = make('input', { type: 'number', min: 1, max: 100000, value: 1000 });
  const place = make('p'), button = make('button', { className: 'main' }, 'Search'), result = make('div', { className: 'result', ariaLive: 'polite' });
  const form = make('form', { ariaLabel: 'Search' }, make('div', { className: 'sides' }, ...parts.map(part => part.box)), make('label', {}, 'Rounds ', rounds), ' ', button);
  whenSent(form, button, result, async () => {
    const request = { rounds: rounds.valueAsNumber, ...parts.checker && { checker: parts.checker } };
    for (const { name, code, language } of parts) request[name] = { source: code.area.value, language: language.value };
    const { id } = await ask('/stress', { method: 'POST', json: request });
    await watch('stress', id, search => result.replaceChildren(...found(search)));
  });
  keep(place, form, parts);
  return [place, form, result];
}

export function scripts(main) {
  document.title = 'Scripts · testmesh';
  main.replaceChildren(make('h1', {}, 'Run a script'), make('p', { className: 'quiet' }, 'In a sandbox without a network. What it writes into its folder comes back.'), ...scriptForm(),
    make('h1', {}, 'Find an input that breaks a program'), make('p', { className: 'quiet' }, 'Two programs read what the generator prints, seed after seed, until they disagree.'), ...searchForm());
}
