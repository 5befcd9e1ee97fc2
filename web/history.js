// Shows the earlier runs of a project, and how a failed repository differs from its last pass.
import { address, folded, isolated, joined, link, make, moment, quiet, shownMark, table } from './text.js';
import { ask, earlier } from './data.js';
import { isSuite, verdict } from './overview.js';
import { isSameRepository, shortCommit } from './repository.js';

/** The project's marks in earlier runs of the same name. Forks share the name of their project. */
async function earlierMarks(doc, name) {
  const runs = await Promise.all(
    (await earlier(doc)).map(({ id }) => ask(address('evaluation', id) + '?' + new URLSearchParams({ project: name }))),
  );
  const { git } = doc.projects[name];
  const marks = runs
    .filter(run => run.projects[name] && isSameRepository(run.projects[name].git, git))
    .map(run =>
      make('a', { href: address('run', run.id, name), title: moment(run.submitted_at) }, shownMark(run.projects[name])),
    );
  return (
    marks.length > 0 &&
    quiet(`Marks in earlier evaluations of this ${git ? 'repository' : 'name'}: `, joined(marks, ', '))
  );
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

/** Resolves to the elements. */
export const history = (doc, name) =>
  isSuite(doc) && doc.projects[name].git
    ? ask(address('evaluation', doc.id, 'history', name)).then(repositoryHistory)
    : earlierMarks(doc, name);
