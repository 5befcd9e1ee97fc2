// The source viewer in a project's results. It shows the project's files with line numbers, and highlights the lines at
// which tests failed. It shows pictures too, a PDF opens in its own tab, and each file can be downloaded.
import { button, fill, isolated, make, plural, quiet, size } from './text.js';
import { ask, latest } from './data.js';
import { explain } from './form.js';
import { colouredLines } from './colours.js';
import { isNotebook, notebookCells, picture, pictureType } from './notebook.js';

const REMARKS_MAX = 3; // below one line
const WHOLE_MAX_BYTES = 50e6; // of a picture or a notebook

const remarks = marks =>
  [
    ...marks.slice(0, REMARKS_MAX).map(({ text }) => text),
    ...(marks.length > REMARKS_MAX ? [`and ${marks.length - REMARKS_MAX} more`] : []),
  ].map(text => make('p', { className: 'failed' }, isolated(text)));

const sourceBox = path => make('div', { className: 'code source', tabIndex: 0, role: 'group', ariaLabel: path });

export class Code {
  /** `base`: the path of the project's list of files. */
  constructor(base) {
    this.base = base;
    this.files = [];
    this.marks = []; // { path, line, text }
    this.list = make('div', { className: 'chips files', role: 'group', ariaLabel: 'Files' });
    this.viewer = make('div');
    this.leftOut = quiet();
    this.saver = button('', () => this.download()); // outside of `viewer`, so that it keeps the focus during updates
    this.saver.hidden = true;
    this.problem = make('span', { className: 'failed', role: 'alert' });
    this.element = make(
      'section',
      { className: 'sources' },
      make('h2', {}, 'Submitted files'),
      this.list,
      this.leftOut,
      make('p', { className: 'download' }, this.saver, ' ', this.problem),
      this.viewer,
    );
    this.show = latest(([parts, line]) => {
      const target = fill(this.viewer, parts).querySelector(line ? `.line:nth-of-type(${line})` : '.marked');
      const box = target?.parentNode;
      if (box) box.scrollTop = target.offsetTop - box.clientHeight / 2;
      if (line) target?.scrollIntoView({ block: 'nearest' });
    });
  }

  /** Shows the file that the user has chosen, else the first with a mark, else the first Python file or notebook. */
  async update(marks) {
    try {
      const { files, more, left_out, root } = await ask(this.base);
      Object.assign(this, { files, more, root });
      this.marks = marks.map(mark => ({ ...mark, path: this.submitted(mark.path) }));
      fill(this.leftOut, left_out && ['Left out at the upload, and not stored: ', isolated(left_out)]);
    } catch (error) {
      return void fill(this.viewer, quiet(explain(error)));
    }
    const paths = this.files.map(({ path }) => path);
    if (paths.length)
      this.open(
        this.chosen ??
          this.marks.find(({ path }) => paths.includes(path))?.path ??
          paths.find(path => path.endsWith('.py')) ??
          paths.find(path => isNotebook(path) && !path.includes('.ipynb_checkpoints/')) ??
          paths[0],
      );
    else fill(this.viewer, quiet('There are no files.'));
  }

  /** Returns the path in the submission of a file that the tests know by `path`. */
  submitted(path) {
    return this.root ? `${this.root}/${path}` : path;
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
    if (wanted !== this.shown) fill(this.problem);
    this.shown = wanted;
    const file = this.files.find(({ path, link }) => path === wanted && !link);
    fill(this.saver, file && ['Download ', isolated(wanted), ` (${size(file.bytes)})`]).hidden = !file;
    this.show(
      this.read(wanted)
        .catch(error => quiet(explain(error)))
        .then(parts => [parts, line]),
    );
  }

  urlOf(path) {
    return this.base + '/' + path.split('/').map(encodeURIComponent).join('/');
  }

  /** Resolves to a whole file as a Blob. No browser renders the default type. */
  async fetchWhole(path, type = 'application/octet-stream') {
    return new Blob([await ask(this.urlOf(path) + '?download=1', { asFile: true })], { type });
  }

  /** Saves the shown file. A plain link would lack the token of a student's personal link. */
  async download() {
    const path = this.shown;
    fill(this.problem);
    try {
      const href = URL.createObjectURL(await this.fetchWhole(path));
      make('a', { href, download: path.split('/').at(-1) }).click();
      URL.revokeObjectURL(href);
    } catch (error) {
      fill(this.problem, explain(error));
    }
  }

  /** With this type, a browser never takes the file for HTML. Its URL stays valid, for saving from the tab. */
  async openPdf(path) {
    const tab = window.open(); // after the request, it would be blocked as a pop-up
    fill(this.problem);
    try {
      tab.opener = null;
      tab.location = URL.createObjectURL(await this.fetchWhole(path, 'application/pdf'));
    } catch (error) {
      tab?.close();
      fill(this.problem, tab ? explain(error) : 'The browser has blocked the new tab.');
    }
  }

  /** Resolves to an element, or to null if the file is not the picture that its name promises. */
  async picture(path) {
    const reader = new FileReader();
    reader.readAsDataURL(await this.fetchWhole(path, pictureType(path)));
    await new Promise(onloadend => void Object.assign(reader, { onloadend }));
    const image = picture(reader.result, path);
    return new Promise(resolve => {
      Object.assign(image, { onload: () => resolve(image), onerror: () => resolve(null) });
    });
  }

  async read(path) {
    const file = await ask(this.urlOf(path));
    const { text, bytes, truncated, note } = file;
    const hasContent = bytes > 0 && !this.files.find(one => one.path === path)?.link;
    if (hasContent && /\.pdf$/i.test(path)) return button('Open the PDF in a new tab', () => this.openPdf(path));
    const image = hasContent && pictureType(path) && bytes <= WHOLE_MAX_BYTES && (await this.picture(path));
    if (image) return [image, text && (await this.lines(path, file))];
    if (!text)
      return quiet(
        note ? isolated(note) : text === null ? `This is not a text file (${size(bytes)}).` : 'This file is empty.',
      );
    if (!isNotebook(path)) return this.lines(path, file);
    if (bytes > WHOLE_MAX_BYTES)
      return [quiet('This notebook is too large to be shown as cells.'), await this.lines(path, file)];
    const cells = await notebookCells(truncated ? await (await this.fetchWhole(path)).text() : text);
    return cells
      ? [note && quiet(isolated(note)), fill(sourceBox(path), cells)]
      : [quiet('This file is not a valid notebook.'), await this.lines(path, file)];
  }

  async lines(path, { text, bytes, truncated, note }) {
    const marks = Map.groupBy(
      this.marks.filter(mark => mark.path === path),
      mark => mark.line,
    );
    const box = sourceBox(path);
    for (const [at, parts] of (await colouredLines(path, text)).entries()) {
      box.append(
        make('div', { className: marks.has(at + 1) ? 'line marked' : 'line' }, make('span', {}, parts)),
        ...remarks(marks.get(at + 1) ?? []),
      );
    }
    return [note && quiet(isolated(note)), box, truncated && quiet(`Only the beginning of ${size(bytes)} is shown.`)];
  }
}
