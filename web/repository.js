// Describes the repository that a project or a run has tested. `git` is the API's field of that name.
import { isolated, joined, link, make } from './text.js';

const COMMIT_DIGITS = 7;

export const fullName = ({ owner, name }) => (owner ? `${owner}/${name}` : name);

/** The `git` of a run of one repository; the run may be an item of the list. */
export const gitOf = run => run.git ?? run.projects?.[run.repository]?.git;

/** Whether both are the same folder of the same repository, or neither is a repository. */
export const isSameRepository = (a, b) => a?.url.toLowerCase() === b?.url.toLowerCase() && a?.folder === b?.folder;

export const shortCommit = commit => make('code', {}, commit.slice(0, COMMIT_DIGITS));

export const version = git =>
  joined([
    link(git.url, isolated(git.url.replace('https://', ''))),
    git.pull_request && `pull request ${git.pull_request}`,
    ...['branch', 'folder'].map(key => git[key] && [key, ' ', make('code', {}, isolated(git[key]))]),
    git.commit && ['commit ', link(git.commit_url, shortCommit(git.commit))],
  ]);
