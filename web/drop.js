// The drop area of the upload forms, which accepts an archive, a folder or loose files. Folders and files are zipped in
// the browser, as the command-line client zips them (cli/pack.c).
import { button, fill, isolated, make, plural, quiet, size } from './text.js';
import { errorOf } from './form.js';
import { zip } from './zip.js';

const ARCHIVE = /\.(zip|tar|tgz|tbz2?|txz|7z|rar|tar\.\w+)$/i;
const UNWANTED =
  /^(.*?\/)??(\.(git|hg|svn|[tn]ox)|__pycache__|\.(pytest|mypy|ruff)_cache|node_modules|__MACOSX|\.DS_Store)(?=\/|$)/;

/** The folder that contains all files, or undefined. */
function topOf(files) {
  const top = files[0].path.split('/')[0];
  return files.every(({ path }) => path.startsWith(top + '/')) ? top : undefined;
}

/** Each returns the path of a file in the archive. `top`: see topOf(). */
export const layouts = {
  projects: path => path,
  project: (path, top, files) =>
    top && !files.some(one => one.path === top + '/__init__.py') ? path : 'project/' + path,
  tests: (path, top) =>
    !top || /^tests?\/(?!(testmesh\.ini|requirements[^/]*\.txt)$)/i.test(path) ? path : path.slice(top.length + 1),
};

/** Divides files into those to send, and the names of caches, repositories and virtual environments. */
function sift(all) {
  const environments = all.map(({ path }) => /^(.+\/.+)\/pyvenv\.cfg$/.exec(path)?.[1]).filter(Boolean);
  const groups = Map.groupBy(all, ({ path }) =>
    (environments.find(folder => path.startsWith(folder + '/')) ?? UNWANTED.exec(path)?.[0])?.split('/').pop(),
  );
  return [groups.get(undefined) ?? [], [...groups.keys()].filter(Boolean)];
}

async function walk(entry) {
  if (entry.isFile)
    return [{ path: entry.fullPath.slice(1), file: await new Promise((...ends) => entry.file(...ends)) }];
  const reader = entry.createReader();
  const found = [];
  for (let some; (some = await new Promise((...ends) => reader.readEntries(...ends))).length;)
    found.push(...(await Promise.all(some.map(walk))));
  return found.flat();
}

// For a file that misses the areas, the browser would leave the page and its form.
document.ondragover = document.ondrop = event => {
  if (event.dataTransfer.types.includes('Files')) event.preventDefault();
};

export class Drop {
  /** `name`: the node's field. Without a `layout`, the area takes one file as it is. */
  constructor(name, title, hint, layout) {
    this.title = title;
    this.layout = layout;
    this.packed = Promise.resolve({}); // of the result of pack(), if a file is chosen
    this.onchange = () => {};
    this.chosen = make('p', { ariaLive: 'polite' });
    this.wrong = errorOf(name);
    const picker = (text, more) =>
      make(
        'label',
        {},
        text,
        make('input', {
          type: 'file',
          className: 'hidden',
          ariaLabel: `${title}: ${text}`,
          ...more,
          onchange: ({ target }) => {
            this.take([...target.files].map(file => ({ path: file.webkitRelativePath || file.name, file })));
            target.value = ''; // the same file can be chosen again after a change
          },
        }),
      );
    this.element = make(
      'div',
      { className: 'drop' },
      make('b', {}, title),
      make(
        'p',
        {},
        'Drop here, or ',
        layout
          ? [picker('choose files', { multiple: true }), ' or ', picker('a folder', { webkitdirectory: true })]
          : picker('choose a file'),
      ),
      quiet(hint),
      this.chosen,
      this.wrong,
    );
    this.element.ondragover =
      this.element.ondragleave =
      this.element.ondrop =
        event => {
          event.preventDefault();
          this.element.classList.toggle('over', event.type === 'dragover');
          const items =
            event.type === 'drop'
              ? [...event.dataTransfer.items]
                  .filter(({ kind }) => kind === 'file')
                  .map(item => [item.webkitGetAsEntry(), item.getAsFile()])
              : [];
          if (items.length)
            this.take(
              Promise.all(items.map(([entry, file]) => (entry ? walk(entry) : { path: file.name, file }))).then(all =>
                all.flat(),
              ),
            );
        };
  }

  /** A promise of the File to send, if there is one. After an edit, a browser has only a file's old content or none. */
  get file() {
    const check = ({ path, file }) =>
      file
        .slice(0, 1)
        .arrayBuffer()
        .catch(({ name }) => {
          if (name === 'NotReadableError') throw new Error(`${path} has changed since you chose it. Choose it again.`);
        });
    return this.packed.then(({ file, files = [] }) => Promise.all(files.map(check)).then(() => file));
  }

  async required() {
    const file = await this.file;
    if (!file) throw new Error(`${this.title}: no file is chosen.`);
    return file;
  }

  clear() {
    this.packed = Promise.resolve({});
    fill(this.chosen);
    fill(this.wrong);
    this.onchange();
  }

  /** `all`: [{ path, file }], or a promise of it. */
  take(all) {
    const mine = (this.packed = this.pack(all));
    const tell = said =>
      mine === this.packed &&
      fill(
        this.chosen,
        said,
        ' ',
        button('Remove', () => this.clear()),
      );
    mine.then(
      ({ description }) => tell(description),
      error => tell(make('span', { className: 'wrong' }, error.message)),
    );
    fill(this.chosen, 'Reading …');
    this.onchange();
  }

  /** Resolves to the `file` to send, the chosen `files`, and their `description`. */
  async pack(all) {
    const [files, unwanted] = sift(await all);
    if (!files.length) throw new Error('This folder has no files to send.');
    if (!this.layout && files.length > 1) throw new Error('Choose a single file.');
    files.sort((a, b) => (a.path < b.path ? -1 : 1));
    const top = topOf(files);
    const { path } = files[0];
    const isWhole = !this.layout || (files.length === 1 && !top && ARCHIVE.test(path));
    const file = isWhole
      ? files[0].file
      : await zip(
          files.map(one => ({ ...one, path: this.layout(one.path, top, files) })),
          (top ?? path.replace(/\.[^.]*$/, '')) + '.zip',
        );
    const description = [
      make('b', {}, isolated(top ? top + '/' : path)),
      top ? ` · ${plural(files.length, 'file')}` : files.length > 1 && ` and ${files.length - 1} more`,
      ` · ${size(file.size)}`,
      unwanted.length > 0 && ` · without ${unwanted.join(', ')}`,
    ];
    return { file, files, description };
  }
}

export const testsDrop = (hint = 'A test file, a folder of tests, or an archive. They run in every project.') =>
  new Drop('tests', 'Your tests', hint, layouts.tests);
export const solutionDrop = () =>
  new Drop(
    'solution',
    'Your solution',
    'Optional. Your tests are checked on it, and students never get it.',
    layouts.project,
  );
export const submissionsDrop = () =>
  new Drop(
    'file',
    'Submissions',
    'The download from Moodle, Canvas or another platform, a folder for each student, or a single project.',
    layouts.projects,
  );
