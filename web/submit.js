// The start page's form for a new run. It also shows how the node interprets the chosen files.
import {
  address,
  choice,
  controls,
  fill,
  folded,
  labels,
  make,
  notes,
  PACKAGES,
  plural,
  quiet,
  TOKEN,
  view,
  warning,
} from './text.js';
import { ask, latest, upload } from './data.js';
import { openRun } from './edit.js';
import { field, Form, formData, input, sides, words } from './form.js';
import { Drop, layouts, solutionDrop, testsDrop } from './drop.js';
import { isUnnamed } from './overview.js';

const isFromPlatform = projects => Object.values(projects).some(project => project.platform);

function understood({ projects, tests, ignored, remarks }) {
  const names = Object.keys(projects);
  const bare = names.filter(name => !projects[name].python_files && !projects[name].message).length;
  return [
    make('h2', {}, plural(names.length, 'project') + (bare ? `, ${bare} without Python files` : '')),
    notes(remarks),
    tests.length
      ? quiet(`Your tests run in each: ${tests.join(', ')}`)
      : isFromPlatform(projects)
        ? warning(
            'You have not chosen tests. Each project runs only its own tests, and a project without tests gets 0.',
          )
        : quiet(
            names.length === 1
              ? 'Its own tests run.'
              : 'Each project runs its own tests. To run yours, open “Grade a class”.',
          ),
    folded('All projects', notes(names.map(labels(projects)).map(why => ({ path: '', why })))),
    ignored.length > 0 && folded('Left out', notes(ignored)),
  ];
}

/** The test modules of the last run of that name. */
async function suggestions(name) {
  const {
    items: [last],
  } = await ask('/evaluation?limit=1' + (name && '&name=' + encodeURIComponent(name)));
  const { tests } = last ? await ask(address('evaluation', last.id, 'matrix')) : { tests: [] };
  return [...new Set(tests.map(test => test.split('::')[0]))].map(value => make('option', { value }));
}

export const trustField = () => input('trust_tests', controls['--trust-tests'], { type: 'checkbox' });

export const scaleField = (more = {}) =>
  input('scale', 'Maximum mark', {
    type: 'number',
    min: 1,
    max: 1000,
    placeholder: '20, unless your tests set it',
    ...more,
  });

function repositoriesField() {
  const urls = make('textarea', { rows: 2, spellcheck: false, placeholder: 'https://github.com/owner/name' });
  const element = field(
    'projects',
    [
      make('b', {}, 'Or git repositories'),
      make('span', { className: 'quiet' }, 'One URL per line; it may name a branch, a pull request or a folder.'),
    ],
    urls,
  );
  element.className = 'repositories';
  return element;
}

/** Splits at spaces and commas, except within a requirement such as "a[b, c] >= 1, < 2". A marker takes the rest. */
const requirements = text => words(text, /(?<![<>=~\s,]|;.*|\[[^\]]*)[\s,]+(?=[a-z\d]|$)/i);

function otherOptions(text) {
  try {
    return JSON.parse(text || '{}');
  } catch (error) {
    throw new Error(`“Other options” must be JSON: ${error.message}`, { cause: error });
  }
}

/** The values of the fields that repeat a run of repositories. An option that no field holds exactly stays JSON. */
function valuesLike(doc) {
  const { scale, strict, independent, ...other } = doc.options;
  const take = (key, text, read) => {
    if (!text || JSON.stringify(read(text)) !== JSON.stringify(other[key])) return '';
    delete other[key];
    return text;
  };
  return {
    projects: Object.values(doc.projects)
      .map(project => project.git?.requested)
      .filter(Boolean)
      .join('\n'),
    name: !isUnnamed(doc) && doc.name,
    scale,
    strict,
    independent,
    with: take('with', other.with?.join(' '), requirements),
    paths: take('paths', other.paths?.join(', '), text => words(text, ',')),
    pytest_args: take('pytest_args', other.pytest_args?.[0].slice(2), text => ['-k' + text]),
    options: Object.keys(other).length && JSON.stringify(other),
  };
}

async function fillLike(form, id) {
  const doc = await ask(address('evaluation', id));
  if (!doc.options) throw new Error('This form cannot repeat that evaluation.');
  const aged = doc.projects[view.get('dated')]; // only this project, with the packages of its commit's day
  if (aged) Object.assign(doc, { projects: [aged], options: { ...doc.options, as_of: aged.suggested_as_of } });
  for (const [name, value] of Object.entries(valuesLike(doc)))
    if (value) form.elements[name][value === true ? 'checked' : 'value'] = value;
  for (const control of [form.elements.with, doc.options.scale && form.elements.scale])
    if (control) control.closest('details').open = true;
}

/** `like`: the id of a run of repositories whose URLs and options the form begins with, or null. */
export function submission(like) {
  const drops = {
    file: new Drop(
      'file',
      'A zip of your projects',
      'One project, a folder for each, or a download from Moodle or Canvas.',
      layouts.projects,
    ),
    tests: testsDrop("An instructor's test file, folder or archive, to run in every project instead of its own tests."),
    solution: solutionDrop(),
  };
  const grading = folded(
    'Grade a class',
    sides(drops.tests.element, drops.solution.element),
    sides(scaleField(), trustField()),
  );
  const seen = make('div', { className: 'seen', ariaLive: 'polite' });
  const layout = choice(
    { auto: 'Detect automatically', class: 'Each folder is a project', one: 'All folders are one project' },
    'auto',
  );
  const paths = make('input', { placeholder: 'tests/test_bank.py, tests/web' });
  const list = make('datalist', { id: 'paths' });
  const form = new Form(
    'New evaluation',
    [
      sides(drops.file.element, repositoriesField()),
      seen,
      make(
        'div',
        { className: 'groups' },
        grading,
        folded(
          'More options',
          sides(
            input('name', 'Name', { maxLength: 100, placeholder: 'week-3' }),
            input('auth_token', TOKEN, {
              type: 'password',
              autocomplete: 'new-password',
              placeholder: 'for private repositories',
            }),
            input('with', PACKAGES, { spellcheck: false, placeholder: 'pytest-mock numpy<2' }),
            input('by', 'Your name', { maxLength: 100, value: localStorage.by ?? '', autocomplete: 'name' }),
            field('layout', 'Folder layout', layout),
            field('paths', 'Run only these modules or folders', paths),
            input('pytest_args', 'Run only matching tests (pytest -k)', { placeholder: 'deposit or withdraw' }),
            input('options', 'Other options, as JSON', { spellcheck: false, placeholder: '{"python": "3.12"}' }),
          ),
          sides(
            input('strict', 'Strict: replace no package, and ignore no failed build', { type: 'checkbox' }),
            input('independent', 'Independent: each module can run by itself', { type: 'checkbox' }),
          ),
          list,
        ),
      ),
    ],
    'Run',
    async () => {
      preview?.abort();
      const sent = await entries();
      if (!sent.file && !sent.projects) throw new Error('Choose a zip or a folder, or enter the URL of a repository.');
      localStorage.by = form.values.by;
      await openRun(await form.send('/evaluation', sent));
    },
  );

  async function entries() {
    const [file, tests, solution] = await Promise.all(Object.values(drops).map(drop => drop.file));
    const values = form.values;
    const urls = words(values.projects, /\s/);
    if (file && urls.length) throw new Error('Choose either files or repositories, not both.');
    const said = {
      name: values.name || undefined,
      by: values.by || undefined,
      options: {
        layout: values.layout,
        scale: +values.scale || undefined,
        strict: values.strict || undefined,
        independent: values.independent || undefined,
        trust_tests: values.trust_tests || undefined,
        paths: values.paths ? words(values.paths, ',') : undefined,
        pytest_args: values.pytest_args ? ['-k' + values.pytest_args] : undefined,
        with: values.with ? requirements(values.with) : undefined,
      },
    };
    for (const [name, value] of Object.entries(otherOptions(values.options))) {
      const own = said.options[name];
      said.options[name] = Array.isArray(own) ? own.concat(value) : value;
    }
    const auth_token = values.auth_token.trim() || undefined;
    return {
      tests,
      solution,
      ...(file ? { file, ...said } : { projects: urls.length && { projects: urls, auth_token, ...said } }),
    };
  }

  let preview;
  function look() {
    preview?.abort();
    const { signal } = (preview = new AbortController());
    fill(seen);
    form.attempt(async () => {
      const sent = await entries();
      if (!sent.file) return;
      const found = await upload('/preview', formData(sent), { progress: form.progress, signal });
      fill(seen, understood(found));
      grading.open ||= isFromPlatform(found.projects);
    });
  }
  for (const part of [layout, ...Object.values(drops)]) part.onchange = look;
  paths.setAttribute('list', list.id);
  const suggest = latest(options => fill(list, options));
  paths.onfocus = () => suggest(suggestions(form.values.name));
  if (like) form.attempt(() => fillLike(form.element, like));
  form.element.className = 'new';
  return form.element;
}
