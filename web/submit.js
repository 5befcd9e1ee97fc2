// The start page's form for a new run. It also shows how the node interprets the chosen files.
import { address, choice, controls, fill, folded, labels, make, notes, plural, quiet, warning } from './text.js';
import { ask, latest, upload } from './data.js';
import { openRun } from './edit.js';
import { field, Form, formData, input, sides, words } from './form.js';
import { solutionDrop, submissionsDrop, testsDrop } from './drop.js';

function understood({ projects, tests, ignored, remarks }) {
  const names = Object.keys(projects);
  const bare = names.filter(name => !projects[name].python_files && !projects[name].message).length;
  return [
    make('h2', {}, plural(names.length, 'project') + (bare ? `, ${bare} without Python files` : '')),
    notes(remarks),
    tests.length
      ? quiet(`Your tests run in each: ${tests.join(', ')}`)
      : names.length === 1 && !projects[names[0]].platform
        ? quiet('Its own tests run.')
        : warning(
            'You have not chosen tests. Each project runs only its own tests, and a project without tests gets 0.',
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
    [make('b', {}, 'Or git repositories'), ' Public repositories, one URL per line.'],
    urls,
  );
  element.className = 'repositories';
  return element;
}

export function submission() {
  const optional =
    "Optional: an instructor's test file, folder or archive, to run in every project. " +
    'Without it, each project runs its own tests.';
  const drops = { file: submissionsDrop(), tests: testsDrop(optional), solution: solutionDrop() };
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
      sides(drops.tests.element, drops.solution.element),
      seen,
      sides(input('name', 'Name', { maxLength: 100, placeholder: 'week-3' }), scaleField()),
      folded(
        'More options',
        sides(
          field('layout', 'Folder layout', layout),
          input('by', 'Your name', { maxLength: 100, value: localStorage.by ?? '', autocomplete: 'name' }),
          field('paths', 'Run only these modules or folders', paths),
          input('pytest_args', 'Run only matching tests (pytest -k)', { placeholder: 'deposit or withdraw' }),
        ),
        trustField(),
        list,
      ),
    ],
    'Run',
    async () => {
      preview?.abort();
      const sent = await entries();
      if (!sent.file && !sent.projects) throw new Error('Choose the submissions, or enter the URL of a repository.');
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
        trust_tests: values.trust_tests || undefined,
        paths: values.paths ? words(values.paths, ',') : undefined,
        pytest_args: values.pytest_args ? ['-k' + values.pytest_args] : undefined,
      },
    };
    return {
      tests,
      solution,
      ...(file ? { file, ...said } : { projects: urls.length && { projects: urls, ...said } }),
    };
  }

  let preview;
  function look() {
    preview?.abort();
    const { signal } = (preview = new AbortController());
    fill(seen);
    form.attempt(async () => {
      const sent = await entries();
      if (sent.file)
        fill(seen, understood(await upload('/preview', formData(sent), { progress: form.progress, signal })));
    });
  }
  for (const part of [layout, ...Object.values(drops)]) part.onchange = look;
  paths.setAttribute('list', list.id);
  const suggest = latest(options => fill(list, options));
  paths.onfocus = () => suggest(suggestions(form.values.name));
  return form.element;
}
