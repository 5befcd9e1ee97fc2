// The source code editor of the pages for scripts and stress tests: a text area with line numbers. The browser saves
// its text between visits.
import { make } from './text.js';

export function editor(name, title, sample, rows) {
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
  set(localStorage[area.id] ?? sample);
  area.oninput = () => set((localStorage[area.id] = area.value));
  area.onscroll = () => {
    numbers.scrollTop = area.scrollTop;
  };
  area.onkeydown = event => {
    // Escape, and then Tab, leaves it
    if (event.key !== 'Tab' || event.shiftKey || area.leaving) return void (area.leaving = event.key === 'Escape');
    event.preventDefault();
    area.setRangeText('    ', area.selectionStart, area.selectionEnd, 'end');
    area.oninput();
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
