// Shows the cells of a Jupyter notebook in the source viewer, with their pictures. Markdown and other outputs stay
// text, and HTML is only named.
import { coloured, make, plural } from './text.js';
import { colouredLines } from './colours.js';

const OUTPUT_MAX = 5000; // characters of the outputs of one cell
const CELLS_MAX = 5000;
const PICTURES_MAX = 1000;
const TEXT_MAX = 2 ** 20; // characters of the sources of all cells, as for other files

export const isNotebook = path => /\.ipynb$/i.test(path);

/** A notebook stores a text as a string, or as a list of lines. */
const textOf = value => [value].flat().join('');

const TYPES = ['svg+xml', 'png', 'jpeg', 'gif', 'webp', 'avif', 'bmp'].map(name => 'image/' + name);
const PASTED = /data:(image\/[\w+]+);base64,([\w+/=]+)/g; // Colab puts pictures into the Markdown

/** The media type of a picture with this file name, or undefined. */
export const pictureType = path => {
  const end = /\.(\w+)$/.exec(path.toLowerCase())?.[1];
  return TYPES.find(type => type === 'image/' + ({ jpg: 'jpeg', svg: 'svg+xml' }[end] ?? end));
};

/** Submitted pictures are shown in no other way: in an <img>, an SVG runs no script and loads nothing. */
export const picture = (src, alt) => make('img', { className: 'picture', src, alt });

/** Returns { src } for the picture among the forms of an output or attachment. An SVG may be text or base64. */
function pictureIn(forms) {
  const type = TYPES.find(one => forms?.[one]);
  const text = type && textOf(forms[type]).toWellFormed();
  return type && { src: `data:${type}${text.includes('<') ? ',' + encodeURIComponent(text) : ';base64,' + text}` };
}

/** Returns a picture or a text. */
function outputOf({ text, data, traceback, png, jpeg, svg }) {
  if (traceback) return traceback.join('\n').trimEnd();
  const plain = textOf(text ?? data?.['text/plain']);
  return (
    pictureIn(data ?? { 'image/png': png, 'image/jpeg': jpeg, 'image/svg+xml': svg }) ??
    (plain || !data ? plain.trimEnd() : `[${Object.keys(data).join(', ')} is only in the download]`)
  );
}

/** Reads versions 3 and 4 of the format. Returns null for any other text. */
function parse(json) {
  try {
    const top = JSON.parse(json);
    return (top.worksheets?.[0] ?? top).cells.map(({ cell_type, source, input, outputs, attachments }) => {
      const text = textOf(source ?? input);
      const pasted = cell_type === 'markdown' ? [...text.matchAll(PASTED)] : [];
      const pictures = [...pasted.map(([, type, data]) => ({ [type]: data })), ...Object.values(attachments ?? {})];
      return {
        kind: textOf(cell_type),
        source: pasted.length ? text.replace(PASTED, 'data:$1…') : text,
        outputs: [...pictures.map(pictureIn), ...(outputs ?? []).map(outputOf)].filter(Boolean),
      };
    });
  } catch {
    return null;
  }
}

const label = text => make('div', { className: 'cell-label' }, text);

/** Resolves to the elements for a notebook, or to null if it is invalid. Cells have the numbers that failures name. */
export async function notebookCells(json) {
  const cells = parse(json);
  if (!cells) return null;
  const parts = [];
  let length = 0;
  let picturesLeft = PICTURES_MAX;
  for (const { kind, source, outputs } of cells.slice(0, CELLS_MAX)) {
    if ((length += source.length) > TEXT_MAX) break;
    const lines = await colouredLines(kind === 'code' ? 'cell.py' : '', source);
    let room = OUTPUT_MAX;
    const shown = outputs.flatMap(output => {
      if (output.src) return picturesLeft-- > 0 ? picture(output.src, `A picture of cell ${parts.length + 1}`) : [];
      const text = output.slice(0, Math.max(room, 0));
      room -= output.length;
      return text ? make('div', {}, coloured(text)) : [];
    });
    const part = make(
      'div',
      { className: 'notebook-cell' },
      label(`Cell ${parts.length + 1}, ${kind}`),
      lines.map(line => make('div', { className: 'line' }, make('span', {}, line))),
      shown.length > 0 && make('div', { className: 'cell-output' }, shown),
      (room < 0 || shown.length < outputs.length) && label('The rest of this output is only in the download.'),
    );
    parts.push(part);
  }
  const rest = cells.length - parts.length;
  return [
    parts,
    rest > 0 && label(`The download has ${plural(rest, 'more cell')}.`),
    !cells.length && label('This notebook has no cells.'),
  ];
}
