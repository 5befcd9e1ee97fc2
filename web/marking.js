// The page on which the staff gives points by hand, one student after another. Several people may use it at once, so it
// sends only what the user has changed, and asks before it replaces what a colleague has saved meanwhile. Typing never
// waits for the node: saves are sent in the background, and updates leave the fields alone while the user is in them.
import {
  address,
  button,
  byName,
  fill,
  isolated,
  joined,
  labels,
  link,
  make,
  mark,
  plural,
  quiet,
  setView,
  shownMark,
  view,
  warning,
} from './text.js';
import { ask, isTransient, latest, repeat, seriesOf } from './data.js';
import { explain, field, Form } from './form.js';
import { finished } from './attention.js';
import { author, byHand } from './criteria.js';
import { runName } from './overview.js';
import { results } from './results.js';

// The students of an assignment or the projects of a class in one form. `evaluation` has the work, and `attempt` is its
// number in an assignment.
const ofAssignment = it =>
  it.students
    .filter(student => student.counted)
    .map(student => ({
      ...student,
      evaluation: student.counted.evaluation,
      attempt: student.counted.number,
      warnings: student.attention.map(({ code, message }) => ({ kind: code, why: message })),
    }));
function ofClass(doc) {
  const label = labels(doc.projects);
  return Object.entries(doc.projects).map(([project, own]) => ({
    ...own,
    project,
    label: label(project),
    adjusted: Boolean(own.adjustment),
    evaluation: doc.id,
    warnings: (doc.warnings ?? []).filter(({ path }) => path === project),
  }));
}

const isMarked = student => student.adjusted || byHand(student.criteria).every(({ points }) => points !== null);

// A criterion has two fields. Their `kind` is their key in a request: "points" or "comments".
const rowOf = (student, { name }) => student.criteria.find(row => row.name === name);
const keyOf = kind => (kind === 'points' ? 'points' : 'comment');
const storedText = (student, one) => String(rowOf(student, one)?.[keyOf(one.kind)] ?? '');
const normalised = (kind, text) =>
  kind === 'points' && text.trim() ? Number(text.replace(',', '.')).toFixed(5) : text.trim();
const isStored = (student, one, text) => normalised(one.kind, text) === normalised(one.kind, storedText(student, one));
const isAt = (project, one) => entry => entry.project === project && entry.kind === one.kind && entry.name === one.name;
const quoted = text => (text ? `“${text}”` : 'an empty field');

/** As fill(), but leaves an element with the same text alone, so that its buttons stay under the pointer. */
function redraw(element, inside) {
  const fresh = make('div', {}, inside);
  if (fresh.textContent !== element.textContent) fill(element, [...fresh.childNodes]);
}

// A list that survives a reload. An entry has a `project`, the `kind` and `name` of a field, and the user's `text`.
class Entries {
  constructor(key) {
    this.key = key;
    this.all = JSON.parse(sessionStorage[key] ?? '[]');
  }

  of({ project }) {
    return this.all.filter(entry => entry.project === project);
  }

  find({ project }, one) {
    return this.all.find(isAt(project, one));
  }

  /** Also stores the changes that were made to the entries themselves. */
  replace(old, ...added) {
    this.all = [...this.all.filter(entry => !old.includes(entry)), ...added];
    sessionStorage[this.key] = JSON.stringify(this.all);
  }
}

/** The failed tests and the files of a student. They update themselves until the tests have run. */
function work({ evaluation, project, attempt }) {
  const element = make('div');
  let update;
  repeat(
    address('evaluation', evaluation) + (attempt ? '' : '?' + new URLSearchParams({ project })),
    doc => {
      const [[name, own]] = Object.entries(doc.projects);
      if (!update) fill(element, make('p', { className: 'error' }), ([, update] = results(evaluation, name))[0]);
      fill(element.firstChild, own.message);
      update(doc);
    },
    1000,
    doc => !finished(doc) && element.isConnected,
  ).catch(error => fill(element, make('p', { className: 'wrong' }, explain(error))));
  return element;
}

export async function marking(main, id) {
  let run = await ask(address('evaluation', id)); // a class moves on to each finished rerun
  const { origin } = run.assignment ? { origin: id } : await seriesOf(run);
  // A draft also has the stored text that the user saw as `before`, and the `evaluation` and `attempt` that were shown.
  // `queued` is the text that waits to be saved, and `wrong` the reason for a refusal.
  const drafts = new Entries('drafts-' + origin);
  const saves = new Entries('saves-' + origin); // with the node's time `at`
  addEventListener('beforeunload', event => drafts.all.length && event.preventDefault());
  const progress = make('p', { className: 'big' });
  const picker = make('select', { onchange: () => open(students[picker.selectedIndex]) });
  const heading = make('h2', { className: 'big' });
  const facts = make('div', { className: 'facts' });
  const boxes = make('div', { className: 'criteria' });
  const status = make('div', { className: 'said quiet', role: 'status' });
  const end = make('div', { className: 'said', role: 'status', tabIndex: -1 });
  const pane = make('div');
  const notices = make('div', { className: 'notices', role: 'alert' });
  const discard = button('Discard my input', () => forget(drafts.of(student)));
  const confirm = button('Keep the points for this work', () => {
    for (const one of fields) if (one.kind === 'points' && one.control.value) draft(one);
    form.element.requestSubmit();
  });
  const form = new Form('Points', [heading, facts, boxes], 'Save and next', save, [discard, confirm]);
  form.element.append(
    quiet(make('kbd', {}, 'Enter'), ' saves, ', make('kbd', {}, 'Shift+Enter'), ' begins a new line'),
    end,
    status,
    notices,
  );
  form.element.onkeydown = event => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing || !event.target.name) return;
    event.preventDefault();
    if (!event.repeat) form.element.requestSubmit();
  };
  const desk = make('div', { className: 'marking' }, form.element, pane);
  const nothing = make('p', { className: 'result' });
  const newer = quiet();
  const back = link(address(run.assignment ? 'assignment' : 'run', id), isolated(runName(run)));
  document.title = `Mark by hand · ${runName(run)} · testmesh`;
  fill(
    main,
    make(
      'div',
      { className: 'head' },
      make('h1', {}, back, ' / Mark by hand'),
      make('div', { className: 'tools' }, progress, make('label', {}, 'Student ', picker)),
    ),
    newer,
    nothing,
    desk,
  );

  let last; // the node's last response
  let students = [];
  let byProject;
  let student; // who is open; not among `students` if the work has vanished since
  let shown; // the `project`, `evaluation` and `attempt` of the work in the pane
  let criteria = [];
  let fields = []; // { kind, name, control, wrong, box, seen }; `seen` is the stored text that the field showed
  let isSending = false;
  let isStuck = false; // the last save got no response
  const own = new Set(); // the criteria that the user has marked, since colleagues may divide the criteria among them
  const newest = latest(show);
  const ownerOf = ({ project }) => byProject.get(project);
  const isQueued = entry => entry?.queued !== undefined;

  /** Records the text of a field as a draft, and returns that. */
  function draft(one) {
    const { kind, name, seen, control } = one;
    const entry = drafts.find(student, one) ?? { kind, name, before: seen };
    drafts.replace([entry], Object.assign(entry, shown, { text: control.value, wrong: undefined }));
    return entry;
  }

  function forget(entries) {
    drafts.replace(entries);
    if (entries.some(({ project }) => project === student.project)) open(student, true);
    else drawStudent();
  }

  function criterionBox(name) {
    const box = { name, max: make('span'), note: quiet() };
    const part = (kind, label, control) => {
      const element = field(`${kind}-${name}`, make('span', {}, label), control);
      const one = { kind, name, control, box, wrong: element.lastChild };
      fields.push(one);
      control.oninput = () => {
        const entry = draft(one);
        if (!isQueued(entry) && entry.text === entry.before) drafts.replace([entry]);
        drawStudent();
      };
      return element;
    };
    box.element = make(
      'div',
      {},
      part(
        'points',
        [make('b', {}, isolated(name)), box.max],
        make('input', { inputMode: 'decimal', autocomplete: 'off' }),
      ),
      part('comments', ['Comment on ', isolated(name), ', which the student reads'], make('textarea', { rows: 2 })),
      box.note,
    );
    return box;
  }

  /** The box with the focus is never moved, which would end the typing. With `keepsBox`, it outlives its criterion. */
  function drawCriteria(keepsBox) {
    const wanted = criteria.map(({ name, max }) => {
      const box = fields.find(one => one.name === name)?.box ?? criterionBox(name);
      fill(box.max, `, out of ${max}`);
      return box.element;
    });
    const active = [...boxes.children].find(box => box.contains(document.activeElement));
    if (active && keepsBox && !wanted.includes(active)) wanted.splice([...boxes.children].indexOf(active), 0, active);
    fields = wanted.flatMap(element => fields.filter(({ box }) => box.element === element));
    for (const box of [...boxes.children]) if (!wanted.includes(box)) box.remove();
    wanted.forEach((box, at) => {
      if (box !== active) return box === boxes.children[at] || boxes.insertBefore(box, boxes.children[at]);
      while (boxes.children[at] !== box) boxes.children[at].remove();
    });
  }

  const isConflict = entry =>
    !isQueued(entry) && [entry.before, entry.text].every(text => !isStored(ownerOf(entry), entry, text));
  const canSave = entry => ownerOf(entry) && rowOf(ownerOf(entry), entry);
  const changed = (whose, one) => `Someone has changed this to ${quoted(storedText(whose, one))}.`;

  /** Why a draft cannot be saved, if that is known. */
  function problem(entry) {
    if (!ownerOf(entry)) return 'The student has no work to mark any more.';
    if (!canSave(entry)) return 'This criterion has been removed.';
    return isConflict(entry) ? changed(ownerOf(entry), entry) : entry.wrong;
  }

  function answers(entry, more) {
    const stored = canSave(entry) && isConflict(entry) && storedText(ownerOf(entry), entry);
    const insist = () => {
      Object.assign(entry, { before: stored, wrong: undefined });
      if (entry.project !== student.project) open(ownerOf(entry));
      form.element.requestSubmit();
    };
    return [
      stored !== false && button('Save mine instead', insist, more),
      button('Discard mine', () => forget([entry]), more),
    ];
  }

  /** Lists the refused drafts of all students, and the user's saves that were replaced later. */
  function drawNotices() {
    const line = (entry, text, buttons) => {
      const label = isolated(ownerOf(entry)?.label ?? entry.project);
      const name = ownerOf(entry) ? button(label, () => open(ownerOf(entry), true)) : label;
      const subject = `${entry.kind === 'points' ? 'points for' : 'comment on'} ${entry.name}`;
      return make('p', {}, name, isolated(`Your ${subject}, ${quoted(entry.text)}: ${text}`), buttons);
    };
    // An older value comes from a node that has not heard of the save yet.
    const isReplaced = entry =>
      canSave(entry) && rowOf(ownerOf(entry), entry).at >= entry.at && !isStored(ownerOf(entry), entry, entry.text);
    redraw(notices, [
      isStuck && make('p', {}, 'The node does not respond. Your input stays here, and is saved when it is back.'),
      drafts.all.filter(problem).map(entry => line(entry, 'not saved. ' + problem(entry), answers(entry))),
      saves.all
        .filter(entry => isReplaced(entry) && !isQueued(drafts.find(entry, entry)))
        .map(entry =>
          line(
            entry,
            'replaced. ' + changed(ownerOf(entry), entry),
            button('OK', () => {
              saves.replace([entry]);
              drawNotices();
            }),
          ),
        ),
    ]);
  }

  function drawProgress() {
    const unsaved = new Set(drafts.all.map(({ project }) => project));
    fill(
      progress,
      joined([
        `${students.filter(isMarked).length} of ${students.length} marked`,
        unsaved.size && make('span', { className: 'error' }, `${plural(unsaved.size, 'student')} not saved`),
      ]),
    );
    // The options stay, so that a colleague's save does not close the open list.
    picker.length = students.length;
    students.forEach((one, at) => {
      const text = one.label + (unsaved.has(one.project) ? ' (not saved)' : isMarked(one) ? ' ✓' : '');
      if (picker[at].textContent !== text) picker[at].textContent = text;
    });
    if (picker.selectedIndex !== students.indexOf(student)) picker.selectedIndex = students.indexOf(student);
    discard.hidden = !unsaved.has(student.project) || drafts.of(student).some(isQueued);
  }

  function drawStudent(isOpening) {
    drawCriteria(!isOpening);
    // The work on which unsaved input is based stays, even if another attempt counts by now.
    const { project, evaluation, attempt } = drafts.of(student).find(one => one.attempt !== student.attempt) ?? student;
    if (JSON.stringify(shown) !== JSON.stringify((shown = { project, evaluation, attempt }))) fill(pane, work(shown));
    const tests = student.criteria.find(({ name }) => name === 'tests');
    fill(heading, isolated(student.label));
    fill(
      facts,
      quiet(
        joined([
          attempt && `Attempt ${attempt}`,
          tests.points === null ? 'no automatic mark' : `tests ${+mark(tests.points)} of ${tests.max}`,
          (student.late || student.counted?.late_days > 0) && 'late',
          `mark ${shownMark(student, run._run_info.scale)}`,
        ]),
      ),
      !students.includes(student) && warning('This student has no work to mark any more.'),
      student.adjusted && warning('The adjusted mark replaces these points.'),
      attempt !== student.attempt && warning(`Attempt ${student.attempt} counts now.`),
      student.warnings.map(({ why }) => warning(isolated(why))),
    );
    confirm.hidden = !student.warnings.some(({ kind }) => kind.endsWith('other-attempt'));
    // While the cursor is in one field, the others do not change either, because Tab may lead there at any moment.
    const isTyping = !isOpening && boxes.contains(document.activeElement);
    for (const one of fields) {
      const entry = drafts.find(student, one);
      if (!isTyping || one.seen === undefined) {
        one.seen = entry?.before ?? storedText(student, one);
        one.control.value = entry?.text ?? one.seen;
      }
      const said = entry ? problem(entry) : !isStored(student, one, one.seen) && changed(student, one);
      // Keys that are meant for the next field must not answer. The notices have these buttons for the keyboard.
      redraw(one.wrong, said && [isolated(said), entry && answers(entry, { tabIndex: -1 })]);
      const isEdited = drafts.of(student).some(({ name }) => name === one.name);
      fill(one.box.note, rowOf(student, one)?.at && (isEdited ? 'Not saved yet' : author(rowOf(student, one))));
    }
    drawProgress();
    drawNotices();
  }

  const isOwn = ({ name }) => own.has(name) || !criteria.some(row => own.has(row.name));

  /** With `takesFocus`, the cursor goes to a field of the user's own criteria, an empty one if possible. */
  function open(wanted, takesFocus) {
    student = wanted;
    setView('by-hand', student.project);
    for (const element of [end, ...fields.map(({ wrong }) => wrong)]) fill(element);
    drawStudent(true);
    if (!takesFocus) return;
    const all = fields.filter(one => one.kind === 'points' && isOwn(one));
    const control = (all.find(({ control }) => !control.value) ?? all[0])?.control;
    heading.scrollIntoView({ block: 'nearest' });
    control?.focus();
    control?.select();
  }

  /** The first student after the open one who needs points of the user, or else who has unsaved input. */
  function next() {
    const at = students.indexOf(student);
    const others = [...students.slice(at + 1), ...students.slice(0, Math.max(at, 0))];
    const lacks = (one, row) => row.points === null && !isQueued(drafts.find(one, { ...row, kind: 'points' }));
    return (
      others.find(one => !one.adjusted && byHand(one.criteria).some(row => isOwn(row) && lacks(one, row))) ??
      others.find(one => drafts.of(one).some(entry => canSave(entry) && !isQueued(entry)))
    );
  }

  async function load() {
    if (run.assignment) return ask(address('assignments', id));
    const { reruns } = await seriesOf(run);
    const rerun = reruns.find(item => item.id === run.id || item.status === 'done');
    return ask(address('evaluation', rerun?.id ?? run.id));
  }

  function show(news) {
    // A redraw ends a selection. It is needed without news only for a field that waits for the cursor to leave.
    if (last === (last = news) && fields.every(one => isStored(student, one, one.seen))) return;
    if (!run.assignment && run.id !== (run = news).id) {
      history.replaceState(null, '', (back.href = address('run', run.id)) + location.search);
      fill(newer, 'This class has been run again. The page now shows the new results.');
    }
    const all = news.criteria ? (run.assignment ? ofAssignment : ofClass)(news) : [];
    students = all.sort((a, b) => byName(a.label, b.label));
    byProject = new Map(students.map(one => [one.project, one]));
    criteria = byHand(news.criteria ?? []);
    desk.hidden = progress.parentNode.hidden = !students.length && !student;
    fill(nothing, !students.length && (news.criteria ? 'Nothing has been handed in.' : 'There are no criteria.'));
    if (desk.hidden) return;
    const isFirst = !student;
    const wanted = view.get('by-hand');
    // Another student never opens by itself, because that student would get the keys that the user is typing.
    student = ownerOf({ project: wanted }) ?? student;
    if (wanted && !student) fill(status, isolated(wanted), ' has no work to mark.');
    if (isFirst) open(student ?? next() ?? students[0], true);
    else drawStudent();
  }

  /** Sends the queued drafts of one student. The user may go on editing them meanwhile. */
  async function send(entries) {
    const sent = entries.map(entry => ({ ...entry, text: entry.queued }));
    // The node notes for which work the points were given.
    const { project, attempt, evaluation } = sent.find(({ kind }) => kind === 'points') ?? sent[0];
    const json = { attempt, seen: {} };
    for (const { kind, name, text, before } of sent) {
      json[kind] = { ...json[kind], [name]: text.trim() };
      json.seen[kind] = { ...json.seen[kind], [name]: before };
    }
    let stored;
    try {
      stored = await ask(address('evaluation', attempt ? id : evaluation, 'points', project), { method: 'PUT', json });
    } catch (error) {
      if (!(error.status < 500)) throw error;
      for (const { criterion, field, stored } of error.conflicts)
        Object.assign(rowOf(ownerOf({ project }), { name: criterion }) ?? {}, { [keyOf(field)]: stored });
      const wrong = error.conflicts.length ? 'Save this student again.' : explain({ message: error.message });
      for (const entry of entries) Object.assign(entry, { queued: undefined, wrong });
      return fill(status);
    }
    await newest(load());
    entries.forEach((entry, at) => {
      const { kind, name, text } = sent[at];
      saves.replace([saves.find(entry, entry)], { project, kind, name, text, at: rowOf(stored, entry)?.at });
      entry.before = text;
      if (entry.queued === text) entry.queued = undefined;
      if (entry.text === text && !isQueued(entry)) drafts.replace([entry]);
      for (const one of fields) if (isAt(student.project, one)(entry)) one.seen = text;
    });
    const saved = ownerOf({ project }) ?? { ...stored, label: project };
    const again = button(isolated(saved.label), () => open(ownerOf(saved) ?? student, true));
    fill(
      status,
      make('p', {}, 'Saved ', again, ` ${shownMark(saved, run._run_info.scale)}`),
      stored.notes.map(note => make('p', {}, isolated(note))),
    );
  }

  /** Works off the queue. If the node does not respond, the next poll calls this again. */
  async function flush() {
    if (isSending) return;
    isSending = true;
    try {
      for (let first; (first = drafts.all.find(isQueued)); drawStudent()) {
        const entries = drafts.of(first).filter(isQueued);
        for (const entry of entries) if (!canSave(entry)) entry.queued = undefined;
        if (entries.some(isQueued)) await send(entries.filter(isQueued));
        drafts.replace([]);
        isStuck = false;
      }
    } catch (error) {
      if (!isTransient(error)) throw error;
      isStuck = true;
      drawNotices();
    } finally {
      isSending = false;
    }
  }

  /** Queues the open student's drafts and opens the next student at once, unless a field needs the user first. */
  function save() {
    const entries = drafts.of(student).filter(canSave);
    for (const entry of entries) {
      const { max } = rowOf(student, entry);
      const points = entry.kind === 'points' ? +normalised(entry.kind, entry.text) : 0;
      const isNumber = entry.kind !== 'points' || /^\d*[.,]?\d*$/.test(entry.text.trim());
      entry.wrong = isNumber && points <= max ? undefined : `Enter a number from 0 to ${max}.`;
    }
    const refused = fields.find(one => entries.some(entry => isAt(student.project, one)(entry) && problem(entry)));
    if (refused || !ownerOf(student)) {
      drawStudent();
      refused?.control.focus();
      return refused?.wrong.scrollIntoView({ block: 'nearest' });
    }
    for (const entry of entries) {
      entry.queued = entry.text;
      own.add(entry.name);
    }
    drafts.replace([]);
    const following = next();
    open(following ?? student, true);
    if (!following && criteria.some(row => !isOwn(row))) {
      fill(
        end,
        'Everybody has points for ',
        isolated([...own].join(', ')),
        '. The other criteria are left as they are.',
      );
      end.focus(); // a further number must not replace the last one
    }
    flush();
  }

  async function poll() {
    await newest(load());
    if (student) flush();
    return true;
  }

  return repeat(poll, () => {});
}
