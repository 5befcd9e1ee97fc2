// The source viewer in a project's results. It shows the project's files with line numbers, and highlights the lines at
// which tests failed.
import { button, fill, isolated, make, plural, quiet, size } from './text.js';
import { ask, latest } from './data.js';
import { explain } from './form.js';
import { colouredLines } from './colours.js';

const REMARKS_MAX = 3; // below one line

const remarks = marks =>
  [
    ...marks.slice(0, REMARKS_MAX).map(({ text }) => text),
    ...(marks.length > REMARKS_MAX ? [`and ${marks.length - REMARKS_MAX} more`] : []),
  ].map(text => make('p', { className: 'failed' }, isolated(text)));

export class Code {
  /** `base`: the path of the project's list of files. */
  constructor(base) {
    this.base = base;
    this.files = [];
    this.marks = []; // { path, line, text }
    this.list = make('div', { className: 'chips files', role: 'group', ariaLabel: 'Files' });
    this.viewer = make('div');
    this.element = make('section', { className: 'sources' }, make('h2', {}, 'Submitted files'), this.list, this.viewer);
    this.show = latest(([parts, line]) => {
      const target = fill(this.viewer, parts).querySelector(line ? `.line:nth-of-type(${line})` : '.marked');
      const box = target?.parentNode;
      if (box) box.scrollTop = target.offsetTop - box.clientHeight / 2;
      if (line) target?.scrollIntoView({ block: 'nearest' });
    });
  }

  /** Shows the file that the user has chosen, else the first one with a mark, else the first Python file. */
  async update(marks) {
    this.marks = marks;
    try {
      ({ files: this.files, more: this.more } = await ask(this.base));
    } catch (error) {
      return void fill(this.viewer, quiet(explain(error)));
    }
    const paths = this.files.map(({ path }) => path);
    if (paths.length)
      this.open(
        this.chosen ??
          marks.find(({ path }) => paths.includes(path))?.path ??
          paths.find(path => path.endsWith('.py')) ??
          paths[0],
      );
    else fill(this.viewer, quiet('There are no files.'));
  }

  choose(path, line) {
    this.open((this.chosen = path), line);
  }

  open(wanted, line) {
    const hadFocus = this.list.contains(document.activeElement);
    fill(
      this.list,
      this.files.map(({ path }) =>
        button(
          [this.marks.some(mark => mark.path === path) && make('span', { className: 'failed' }, '✗ '), isolated(path)],
          () => this.choose(path),
          { ariaPressed: String(path === wanted) },
        ),
      ),
      this.more > 0 && quiet(`and ${plural(this.more, 'more file')}`),
    );
    if (hadFocus) this.list.querySelector('[aria-pressed=true]').focus();
    this.show(
      this.read(wanted)
        .catch(error => quiet(explain(error)))
        .then(parts => [parts, line]),
    );
  }

  async read(path) {
    const { text, bytes, truncated, note } = await ask(
      this.base + '/' + path.split('/').map(encodeURIComponent).join('/'),
    );
    if (!text)
      return quiet(
        note ? isolated(note) : text === null ? `This is not a text file (${size(bytes)}).` : 'This file is empty.',
      );
    const marks = Map.groupBy(
      this.marks.filter(mark => mark.path === path),
      mark => mark.line,
    );
    const box = make('div', { className: 'code source', tabIndex: 0, role: 'group', ariaLabel: path });
    for (const [at, parts] of (await colouredLines(path, text)).entries()) {
      box.append(
        make('div', { className: marks.has(at + 1) ? 'line marked' : 'line' }, make('span', {}, parts)),
        ...remarks(marks.get(at + 1) ?? []),
      );
    }
    return [note && quiet(isolated(note)), box, truncated && quiet(`Only the beginning of ${size(bytes)} is shown.`)];
  }
}
