// Shows the cells of a Jupyter notebook in the source viewer. Markdown and outputs stay text, and pictures and HTML are
// only named.
import { coloured, make, plural } from './text.js';
import { colouredLines } from './colours.js';

const OUTPUT_MAX = 5000; // characters of the outputs of one cell
const CELLS_MAX = 5000;
const TEXT_MAX = 2 ** 20; // characters of the sources of all cells, as for other files

export const isNotebook = path => /\.ipynb$/i.test(path);

/** A notebook stores a text as a string, or as a list of lines. */
const textOf = value => [value].flat().join('');

function outputText({ text, data, traceback }) {
  if (traceback) return traceback.join('\n');
  const picture = Object.keys(data ?? {}).find(type => type.startsWith('image/'));
  const plain = !picture && (text ?? data?.['text/plain']);
  return plain ? textOf(plain) : data ? `[${picture ?? Object.keys(data).join(', ')} is only in the download]` : '';
}

/** Reads versions 3 and 4 of the format. Returns null for any other text. */
function parse(json) {
  try {
    const top = JSON.parse(json);
    return (top.worksheets?.[0] ?? top).cells.map(({ cell_type, source, input, outputs }) => ({
      kind: textOf(cell_type),
      source: textOf(source ?? input),
      output: (outputs ?? []).map(output => outputText(output).trimEnd()).join('\n'),
    }));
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
  for (const { kind, source, output } of cells.slice(0, CELLS_MAX)) {
    if ((length += source.length) > TEXT_MAX) break;
    const lines = await colouredLines(kind === 'code' ? 'cell.py' : '', source);
    const part = make(
      'div',
      { className: 'notebook-cell' },
      label(`Cell ${parts.length + 1}, ${kind}`),
      lines.map(line => make('div', { className: 'line' }, make('span', {}, line))),
      output && make('div', { className: 'cell-output' }, coloured(output.slice(0, OUTPUT_MAX))),
      output.length > OUTPUT_MAX && label('The rest of this output is only in the download.'),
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
