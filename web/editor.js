// The source code editor of the pages for scripts and stress tests: a text area with line numbers. It saves its text
// in `drafts`, by default for later visits.
import { make } from './text.js';

/** Indents the selected lines, or at the cursor. Only execCommand() makes an edit that the browser can undo. */
function indent(area) {
  const { value, selectionStart, selectionEnd } = area;
  if (selectionStart === selectionEnd) return void document.execCommand('insertText', false, '    ');
  const start = value.slice(0, selectionStart).lastIndexOf('\n') + 1;
  const lines = value.slice(start, selectionEnd).replace(/^(?=.)/gm, '    ');
  area.setSelectionRange(start, selectionEnd);
  document.execCommand('insertText', false, lines);
  area.setSelectionRange(start, start + lines.length);
}

export function editor(name, title, sample, rows, drafts = localStorage) {
  const area = make('textarea', {
    className: 'code',
    rows,
    wrap: 'off',
    spellcheck: false,
    autocapitalize: 'off',
    id: 'code-' + name,
  });
  const numbers = make('div', { className: 'code numbers', ariaHidden: 'true' });
  const set = text => {
    if (area.value !== text) area.value = text;
    numbers.textContent = text
      .split('\n')
      .map((_, at) => at + 1)
      .join('\n');
  };
  set(drafts[area.id] ?? sample);
  area.oninput = () => set((drafts[area.id] = area.value));
  area.onscroll = () => {
    numbers.scrollTop = area.scrollTop;
  };
  area.onkeydown = event => {
    // Escape, and then Tab, leaves it
    if (event.key !== 'Tab' || event.shiftKey || area.leaving) return void (area.leaving = event.key === 'Escape');
    event.preventDefault();
    indent(area);
  };
  return {
    area,
    set,
    element: make(
      'div',
      {},
      make('label', { htmlFor: area.id }, title),
      make('div', { className: 'editor' }, numbers, area),
    ),
  };
}
