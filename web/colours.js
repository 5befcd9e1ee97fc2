// Highlights syntax for the source viewer, with the Prism library (prism/). Only Prism's tokens are used, so source
// code never becomes markup.
import { make } from './text.js';

const COLOURED_MAX = 200_000; // characters

let loaded;
async function load() {
  window.Prism = { manual: true };
  await import('./prism/prism-core.min.js');
  await import('./prism/prism-python.min.js');
  return window.Prism;
}

const leaves = (token, type) =>
  typeof token === 'string'
    ? [[token, type]]
    : Array.isArray(token)
      ? token.flatMap(one => leaves(one, type))
      : leaves(token.content, token.type);

/** Resolves to the lines of a file, each as a list of texts and elements. */
export async function colouredLines(path, source) {
  const text = source.replace(/\r\n?/g, '\n').replace(/\n$/, '');
  const lines = [[]];
  const prism = /\.pyi?(\.txt)?$/i.test(path) && text.length <= COLOURED_MAX && (await (loaded ??= load()));
  for (const [piece, type] of leaves(prism ? prism.tokenize(text, prism.languages.python) : text)) {
    piece.split('\n').forEach((part, at) => {
      if (at) lines.push([]);
      lines.at(-1).push(type ? make('span', { className: 'token-' + type }, part) : part);
    });
  }
  return lines;
}
