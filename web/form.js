// The building blocks of all forms and dialogs. When the node refuses a form, its error appears at the field that it
// names.
import { button, make, withFields } from './text.js';
import { Refusal, upload } from './data.js';

let fields = 0;

/** The place for errors about the field that the node calls `name`. */
export function errorOf(name) {
  const wrong = make('span', { className: 'wrong', id: 'wrong-' + ++fields, role: 'alert' });
  wrong.dataset.field = name;
  return wrong;
}

export function field(name, text, control) {
  const wrong = errorOf(name);
  control.name = name;
  control.setAttribute('aria-describedby', wrong.id);
  return make(
    'div',
    {},
    control.type === 'checkbox'
      ? make('label', { className: 'check' }, control, text)
      : make('label', {}, text, control),
    wrong,
  );
}

export const input = (name, text, more = {}) => field(name, text, make('input', more));
export const sides = (...parts) => make('div', { className: 'sides' }, parts);
export const words = (text, between) =>
  text
    .split(between)
    .map(word => word.trim())
    .filter(Boolean);

/** A body with the entries that are not empty; objects become JSON. */
export function formData(entries) {
  const data = new FormData();
  for (const [name, value] of Object.entries(entries))
    if (value) data.append(name, typeof value === 'object' && !(value instanceof Blob) ? JSON.stringify(value) : value);
  return data;
}

export const explain = error =>
  [error.message, error.hint]
    .filter(Boolean)
    .map(text => text.replace(/[^.?!]$/, '$&.'))
    .join(' ');
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join('-');

/** The named fields: a checkbox as a boolean, a password as it is, other text trimmed. */
export function valuesOf(form) {
  return Object.fromEntries(
    [...form.elements]
      .filter(({ name }) => name)
      .map(({ name, type, checked, value }) => [
        name,
        type === 'checkbox' ? checked : type === 'password' ? value : value.trim(),
      ]),
  );
}

export class Form {
  /** The button `verb` calls `work` with this form. `beside` follows the button. */
  constructor(label, parts, verb, work, beside) {
    this.keys = {}; // by path
    this.wrong = errorOf('');
    this.progress = make('progress', { hidden: true, max: 1, ariaLabel: 'Upload' });
    this.button = make('button', { className: 'main', hidden: !verb }, verb);
    this.element = make(
      'form',
      { ariaLabel: label },
      parts,
      this.wrong,
      make('p', { className: 'actions' }, this.button, beside, this.progress),
    );
    this.element.onsubmit = async event => {
      event.preventDefault();
      this.button.disabled = true;
      await this.attempt(() => work(this));
      this.button.disabled = false;
    };
  }

  get values() {
    return valuesOf(this.element);
  }

  async attempt(work) {
    const places = [...this.element.querySelectorAll('[data-field]')];
    for (const place of places) place.textContent = '';
    try {
      await work();
    } catch (error) {
      for (const { field, message } of error.fields?.length ? error.fields : [{ message: explain(error) }]) {
        const place = places.find(({ dataset }) => dataset.field === field?.replace('options.', '')) ?? this.wrong;
        place.textContent = withFields(message);
        place.closest('details')?.setAttribute('open', '');
      }
    }
  }

  // Posts formData(entries). If the outcome is unknown, the next call repeats the request's key, so it cannot count
  // twice. If the node has that key from other entries, these are a new request.
  async send(path, entries) {
    try {
      const answer = await upload(path, formData(entries), {
        progress: this.progress,
        key: (this.keys[path] ??= newKey()),
      });
      delete this.keys[path];
      return answer;
    } catch (error) {
      if (error instanceof Refusal && error.status < 500) delete this.keys[path];
      if (error.code === 'idempotency-key-reused') return this.send(path, entries);
      throw error;
    }
  }
}

// A Form above the page. It closes after `work`, unless that returns true. Resolves to whether `work` has closed it.
// Once the user has typed into it, Escape no longer closes it, unless it asks for a password.
export const dialog = (title, parts, verb, work, leave = 'Close') =>
  new Promise(resolve => {
    if ([...document.querySelectorAll('dialog[open]')].some(open => open.ariaLabel === title))
      return void resolve(false); // a double click
    const box = make('dialog', { ariaLabel: title });
    const form = new Form(
      title,
      [make('h2', {}, title), parts],
      verb,
      async () => (await work(form)) === true || box.close('done'),
      button(leave, () => box.close(), { autofocus: verb === 'Delete' || leave === 'Cancel' }),
    );
    const keepDraft = event => {
      event.preventDefault();
      form.wrong.textContent = `Your input is not saved. “${leave}” discards it.`;
    };
    box.oninput = ({ target }) => {
      if (['file', 'checkbox', 'radio'].includes(target.type) || box.querySelector('[type=password]')) return;
      box.oncancel = keepDraft;
      // Browsers do not let a page prevent two `cancel` events in a row.
      box.onkeydown = event => void (event.key === 'Escape' && keepDraft(event));
    };
    box.append(form.element);
    box.onclose = () => {
      box.remove();
      resolve(box.returnValue === 'done');
    };
    document.body.append(box);
    box.showModal();
  });
