// Shows the earlier runs of a project, what has changed since the last one, and how a failed repository differs from
// its last pass.
import {
  address,
  counted,
  folded,
  isIncomplete,
  isolated,
  joined,
  link,
  make,
  moment,
  quiet,
  shownMark,
  table,
  view,
} from './text.js';
import { ask, earlier } from './data.js';
import { projectCompared } from './compare.js';
import { explain } from './form.js';
import { isSuite, verdict } from './overview.js';
import { isSameRepository, shortCommit } from './repository.js';

/** The earlier runs of the same name, and the project's marks in them. Forks share the name of their project. */
async function earlierMarks(doc, name) {
  const all = await Promise.all(
    (await earlier(doc)).map(({ id }) => ask(address('evaluation', id) + '?' + new URLSearchParams({ project: name }))),
  );
  const { git } = doc.projects[name];
  const runs = all.filter(run => run.projects[name] && isSameRepository(run.projects[name].git, git));
  const marks = runs
    .filter(run => counted(run.projects[name]) !== null || isIncomplete(run.projects[name]))
    .map(run =>
      make('a', { href: address('run', run.id, name), title: moment(run.submitted_at) }, shownMark(run.projects[name])),
    );
  return [
    runs,
    marks.length > 0 &&
      quiet(`Marks in earlier evaluations of this ${git ? 'repository' : 'name'}: `, joined(marks, ', ')),
  ];
}

const linkTo = run => link(address('run', run.id, run.project), moment(run.submitted_at));
const branchOf = ({ git }) => isolated(git.pull_request ? `pull request ${git.pull_request}` : (git.branch ?? '–'));

const runRow = run =>
  make(
    'tr',
    {},
    [
      verdict(run),
      branchOf(run),
      run.git.commit && link(run.git.commit_url, shortCommit(run.git.commit)),
      linkTo(run),
    ].map(cell => make('td', {}, cell)),
  );

const change = ({ kind, name, before, now }) => [
  make('b', {}, name),
  ' ',
  joined(
    [before, now].map(value => (kind === 'commit' ? shortCommit(value) : (value ?? 'none'))),
    ' → ',
  ),
];

const repositoryHistory = ({ runs, last_pass, changes, packages_compared }) => [
  last_pass &&
    make(
      'p',
      {},
      'Changes since it last passed (',
      joined([linkTo(last_pass), last_pass.git.branch && branchOf(last_pass)], ', '),
      '): ',
      joined([
        ...changes.map(change),
        packages_compared
          ? !changes.length && 'the commit, the Python and the packages are the same'
          : 'the versions of the packages are not known for both runs',
      ]),
    ),
  runs.length > 0 &&
    folded(
      'Earlier evaluations of this repository',
      table(['Verdict', 'Branch', 'Commit', 'Date'], make('tbody', {}, runs.map(runRow))),
    ),
];

async function past(doc, name) {
  const own = doc.projects[name];
  const [runs, parts] =
    isSuite(doc) && own.git
      ? await ask(address('evaluation', doc.id, 'history', name)).then(all => [all.runs, repositoryHistory(all)])
      : await earlierMarks(doc, name);
  const done = runs.filter(run => run.status === 'done' && run.verdict !== 'cancelled');
  const last = view.get('with')
    ? { id: view.get('with') }
    : (done.find(run => run.git?.branch === own.git?.branch) ?? done[0]);
  return [last && own.status === 'done' && (await projectCompared(doc.id, name, last)), parts];
}

/** Resolves to the elements. An earlier run may be deleted at any time, which must not replace the page. */
export const history = (doc, name) =>
  past(doc, name).catch(error => quiet('The earlier runs could not be loaded: ', explain(error)));
