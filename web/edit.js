// Sends the staff's edits of an assignment. Each edit goes to the node as a dry run first, and is applied once the user
// has seen its effects.
import { address, byName, isolated, joined, make, mark, plural, quiet, table } from './text.js';
import { ask, forced } from './data.js';
import { dialog, explain } from './form.js';

const row = change =>
  make(
    'tr',
    {},
    make('th', { scope: 'row' }, isolated(change.name)),
    make('td', {}, mark(change.old_mark)),
    make(
      'td',
      {},
      change.pending
        ? 'pending'
        : make(
            'b',
            { className: change.new_mark < change.old_mark ? 'failed' : '' },
            change.new_mark === null ? 'no mark' : mark(change.new_mark),
          ),
    ),
    make('td', { className: 'words' }, isolated(change.reason)),
  );

export const notesOf = (notes = []) => notes.map(note => make('p', { className: 'said' }, isolated(note)));

/** Sends a DELETE, lets the user read its notes, and goes to the page `next`. */
export async function deleteAndLeave(url, next) {
  const { notes } = await ask(url, { method: 'DELETE' });
  if (notes?.length) await dialog('Deleted', notesOf(notes));
  location.href = next;
}

/** Lets the user read the notes on an accepted run, and goes to its page. */
export async function openRun({ id, notes }) {
  if (notes?.length) await dialog('Accepted', notesOf(notes));
  location.href = address('run', id);
}

const tableCounts = ({ rows, applied }, verb) =>
  rows !== undefined && `${plural(rows, 'row')} read, ${plural(applied.length, 'cell')} ${verb}`;

const cellRow = ({ name, criterion, field, stored, sent }) =>
  make(
    'tr',
    {},
    make('th', { scope: 'row' }, isolated(name)),
    [criterion + (field === 'comments' ? ' comment' : ''), stored, sent].map(value =>
      make('td', { className: 'words' }, isolated(String(value ?? '–'))),
    ),
  );

const cellTable = (cells, ...titles) => table(['Student', 'Column', ...titles], make('tbody', {}, cells.map(cellRow)));

/** The cells of an uploaded table of points that differ from the stored values. */
const differences = ({ applied = [], skipped = [] }) => [
  applied.length > 0 && cellTable(applied, 'Old', 'New'),
  skipped.length > 0 && [
    make('b', {}, 'These cells were not edited, so the newer values stay'),
    cellTable(skipped, 'Stored', 'In the table'),
  ],
];

/** The changes and the notes of an edit or its dry run. `verb`: "changed" or "will change". */
export function effects({ changes = [], notes, rows, applied, skipped }, verb) {
  const pending = changes.filter(change => change.pending).length;
  const known = changes.length - pending;
  return make(
    'div',
    { className: 'effects' },
    make(
      'b',
      {},
      joined([
        tableCounts({ rows, applied }, verb),
        (known || !pending) && `${known ? plural(known, 'mark') : 'No mark'} ${verb}`,
        pending && `${plural(pending, 'mark')} may change when the tests have run`,
      ]),
    ),
    differences({ applied, skipped }),
    changes.length > 0 &&
      table(
        ['Student', 'Old mark', 'New mark', 'Reason'],
        make('tbody', {}, changes.toSorted((a, b) => byName(a.name, b.name)).map(row)),
      ),
    notes?.length > 0 && make('div', { tabIndex: 0 }, notesOf(notes)),
  );
}

// An edit has a `path` below the assignment, and `send`, which makes the request to a URL. If the edit itself has
// another route, that is its `url`.
export const put = (json, path = '') => ({ path, send: url => ask(url, { method: 'PUT', json }) });

export class Edits {
  /** `took` gets the response of each edit that was applied. */
  constructor(id, took = () => {}) {
    this.base = address('assignments', id);
    this.took = took;
  }

  /** The question about a likely mistake comes with the edit itself, when the user has seen its effects. */
  preview({ path, send }) {
    return send(forced(`${this.base}/preview${path}`));
  }

  async apply({ path, send, url = this.base + path }) {
    const response = await send(url);
    this.notes = response.notes; // of the last edit
    await this.took(response);
  }

  /** Shows the effects of an edit, or its refusal, and asks. Resolves to whether it was applied. */
  async confirm(title, text, verb, edit, preview) {
    if (this.isAsking) return false; // a second click during the dry run
    this.isAsking = true;
    const isApplied = await (preview ?? this.preview(edit)).then(
      found =>
        dialog(
          title,
          [text && make('div', {}, text), effects(found, 'will change')],
          verb,
          () => this.apply(edit),
          'Cancel',
        ),
      error => dialog(title, [make('p', { className: 'failed' }, explain(error)), quiet('Nothing has changed.')]),
    );
    this.isAsking = false;
    return isApplied;
  }

  // A dialog whose form `editOf` turns into an edit. A second dialog asks if there are changes or notes; cancelling it
  // leads back to the form.
  dialog(title, parts, verb, editOf) {
    return dialog(title, parts, verb, async form => {
      const edit = await editOf(form);
      const preview = this.preview(edit);
      const { changes, notes, applied, skipped } = await preview;
      if (!form.element.isConnected) return; // closed during the dry run
      if (![changes, notes, applied, skipped].some(list => list?.length)) return this.apply(edit);
      return !(await this.confirm('Check the changes', '', 'Apply', edit, preview));
    });
  }
}

/** In place of Edits for an evaluation. The user reads the changes and notes afterwards. */
const direct = {
  dialog: (title, parts, verb, editFrom) =>
    dialog(title, parts, verb, async form => {
      const { send, url } = await editFrom(form);
      const response = await send(url);
      const said = [tableCounts(response, 'changed'), ...(response.notes ?? [])].filter(Boolean);
      if (said.length)
        await dialog('Saved', make('div', { className: 'effects' }, notesOf(said), differences(response)));
    }),
  confirm: (title, text, verb, edit) => direct.dialog(title, make('p', {}, text), verb, () => edit),
};

/** Sends the edits of the evaluation `doc`, which may be the class of an assignment. */
export const editsOf = doc => (doc.assignment ? new Edits(doc.id) : direct);
