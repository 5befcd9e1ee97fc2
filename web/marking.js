// The page on which the staff gives points by hand, one student after another. Several people may use it at once, so it
// sends only what the user has changed, and asks before it replaces what a colleague has saved meanwhile.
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
import { ask, latest, repeat } from './data.js';
import { explain, field, Form } from './form.js';
import { finished } from './attention.js';
import { author, byHand } from './criteria.js';
import { pointToLatest } from './manage.js';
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
const storedText = ({ criteria }, { kind, name }) =>
  String(criteria.find(row => row.name === name)?.[kind === 'points' ? 'points' : 'comment'] ?? '');
const normalised = (kind, text) => (kind === 'points' && text.trim() ? Number(text.replace(',', '.')) : text.trim());
const isStored = (student, entry) =>
  normalised(entry.kind, entry.text) === normalised(entry.kind, storedText(student, entry));

// The input that has not been saved, which survives a reload. An entry has the `project`, the `kind` and `name` of its
// field, the `text`, the stored text that it replaces as `before`, and the `evaluation` and `attempt` that were shown.
class Drafts {
  constructor(id) {
    this.key = 'drafts-' + id;
    this.entries = JSON.parse(sessionStorage[this.key] ?? '[]');
    addEventListener('beforeunload', event => this.entries.length && event.preventDefault());
  }

  of({ project }) {
    return this.entries.filter(entry => entry.project === project);
  }

  find(student, { kind, name }) {
    return this.of(student).find(entry => entry.kind === kind && entry.name === name);
  }

  replace(old, ...added) {
    this.entries = [...this.entries.filter(entry => !old.includes(entry)), ...added];
    sessionStorage[this.key] = JSON.stringify(this.entries);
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
  const run = await ask(address('evaluation', id));
  const source = address(run.assignment ? 'assignments' : 'evaluation', id);
  const drafts = new Drafts(id);
  const progress = make('p', { className: 'big' });
  const picker = make('select', { onchange: () => open(students[picker.selectedIndex]) });
  const heading = make('h2', { className: 'big' });
  const facts = make('div', { className: 'facts' });
  const boxes = make('div', { className: 'criteria' });
  const status = make('div', { className: 'said quiet', role: 'status' });
  const pane = make('div');
  const discard = button('Discard my input', () => {
    drafts.replace(drafts.of(student));
    open(student, true);
  });
  const confirm = button('Keep the points for this attempt', () => {
    for (const one of fields)
      if (one.kind === 'points' && one.control.value) drafts.replace([drafts.find(student, one)], entryOf(one));
    form.element.requestSubmit();
  });
  const form = new Form('Points', [heading, facts, boxes], 'Save and next', save, [discard, confirm]);
  form.element.append(
    quiet(make('kbd', {}, 'Enter'), ' saves, ', make('kbd', {}, 'Shift+Enter'), ' begins a new line'),
    status,
  );
  form.element.onkeydown = event => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing || !event.target.name) return;
    event.preventDefault();
    if (!event.repeat && !form.button.disabled) form.element.requestSubmit();
  };
  const desk = make('div', { className: 'marking' }, form.element, pane);
  const nothing = make('p', { className: 'result' });
  const newer = make('p', { className: 'box actions', hidden: true });
  pointToLatest(newer, run).catch(console.warn);
  document.title = `Mark by hand · ${runName(run)} · testmesh`;
  fill(
    main,
    make(
      'div',
      { className: 'head' },
      make(
        'h1',
        {},
        link(address(run.assignment ? 'assignment' : 'run', id), isolated(runName(run))),
        ' / Mark by hand',
      ),
      make('div', { className: 'tools' }, progress, make('label', {}, 'Student ', picker)),
    ),
    newer,
    nothing,
    desk,
  );

  let students = [];
  let student; // who is open; not among `students` if the work has vanished since
  let shown; // the `project`, `evaluation` and `attempt` of the work in the pane
  let fields = []; // { kind, name, control, note }
  let drawnCriteria;
  let lastGiven = []; // the names of the criteria that the user has saved last
  const newest = latest(show);

  /** The draft of a field as it is now. */
  const entryOf = ({ kind, name, control }) => ({
    ...shown,
    kind,
    name,
    text: control.value,
    before: drafts.find(student, { kind, name })?.before ?? storedText(student, { kind, name }),
  });

  function criterionBox({ name, max }) {
    const note = quiet();
    const box = (kind, label, control) => {
      const one = { kind, name, control, note };
      fields.push(one);
      control.oninput = () => {
        const entry = entryOf(one);
        drafts.replace([drafts.find(student, one)], ...(isStored(student, entry) ? [] : [entry]));
        drawProgress();
      };
      return field(`${kind}-${fields.length}`, make('span', {}, label), control);
    };
    return make(
      'div',
      {},
      box(
        'points',
        [make('b', {}, isolated(name)), `, out of ${max}`],
        make('input', { inputMode: 'decimal', autocomplete: 'off' }),
      ),
      box('comments', ['Comment on ', isolated(name), ', which the student reads'], make('textarea', { rows: 2 })),
      note,
    );
  }

  function drawProgress() {
    const unsaved = new Set(drafts.entries.map(({ project }) => project));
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
    discard.hidden = !unsaved.has(student.project);
  }

  /** Discards the input that can no longer be saved, and says so. That of the open student stays visible. */
  function dropOrphans() {
    const owner = ({ project }) => [student, ...students].find(one => one.project === project);
    const orphans = drafts.entries.filter(entry => !owner(entry) || !fields.some(({ name }) => name === entry.name));
    if (!orphans.length) return;
    drafts.replace(orphans);
    const names = new Set(orphans.map(entry => `${owner(entry)?.label ?? entry.project} (${entry.name})`));
    fill(
      status,
      'Unsaved input was discarded, because its criterion or work is gone: ',
      isolated([...names].join(', ')),
    );
  }

  function drawStudent() {
    dropOrphans();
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
    for (const one of fields) {
      const text = drafts.find(student, one)?.text;
      // The user's way to write a stored value stays, such as "3," on the way to "3,5".
      if (text !== undefined || !isStored(student, { ...one, text: one.control.value }))
        one.control.value = text ?? storedText(student, one);
      const row = student.criteria.find(({ name }) => name === one.name);
      fill(one.note, row?.at && author(row));
    }
    drawProgress();
  }

  // With `takesFocus`, the cursor goes to an empty field. It prefers the criteria that the user has saved last, since
  // colleagues may divide the criteria among them.
  function open(wanted, takesFocus) {
    student = wanted;
    setView('by-hand', student.project);
    fill(form.wrong);
    drawStudent();
    if (!takesFocus) return;
    const all = fields.filter(({ kind }) => kind === 'points');
    const empty = all.filter(({ control }) => !control.value);
    const control = (empty.find(({ name }) => lastGiven.includes(name)) ?? empty[0] ?? all[0])?.control;
    control?.focus();
    control?.select();
  }

  /** The first student after the open one who still needs points, or else who has unsaved input. */
  function next() {
    const at = students.indexOf(student);
    const others = [...students.slice(at + 1), ...students.slice(0, Math.max(at, 0))];
    return others.find(one => !isMarked(one)) ?? others.find(one => drafts.of(one).length);
  }

  function show(news) {
    const all = news.criteria ? (run.assignment ? ofAssignment : ofClass)(news) : [];
    students = all.sort((a, b) => byName(a.label, b.label));
    desk.hidden = progress.parentNode.hidden = !students.length;
    fill(nothing, !students.length && (news.criteria ? 'Nothing has been handed in.' : 'There are no criteria.'));
    if (!students.length) return;
    if (drawnCriteria !== (drawnCriteria = JSON.stringify(news.criteria))) {
      fields = [];
      fill(boxes, byHand(news.criteria).map(criterionBox));
    }
    const isFirst = !student;
    const wanted = view.get('by-hand');
    // Another student never opens by itself, because that student would get the keys that the user is typing.
    student = students.find(({ project }) => project === wanted) ?? student;
    if (wanted && !student) fill(status, isolated(wanted), ' has no work to mark.');
    if (isFirst) open(student ?? next() ?? students[0], true);
    else drawStudent();
  }

  /** Throws if a colleague has changed a field since the user began to edit it. A second save replaces the value. */
  function checkConflicts(entries) {
    const conflicts = entries.filter(one => one.before !== storedText(student, one) && !isStored(student, one));
    if (!conflicts.length) return;
    const updated = conflicts.map(one => ({ ...one, before: storedText(student, one) }));
    drafts.replace(conflicts, ...updated);
    const changes = updated.map(
      ({ kind, name, before }) => `${kind === 'points' ? 'the points for' : 'the comment on'} ${name} to “${before}”`,
    );
    throw new Error(`Not saved: someone has just changed ${changes.join(' and ')}. Save again to replace that.`);
  }

  async function send() {
    const { project, attempt } = shown;
    await newest(ask(source));
    if (!students.includes(student)) throw new Error('Not saved: the student has no work to mark any more.');
    const entries = drafts.of(student);
    if (!entries.length) return;
    checkConflicts(entries);
    const json = { attempt };
    for (const { kind, name, text } of entries) json[kind] = { ...json[kind], [name]: text.trim() };
    const stored = await ask(address('evaluation', id, 'points', project), { method: 'PUT', json });
    drafts.replace(entries);
    lastGiven = entries.map(({ name }) => name);
    const saved = Object.assign(student, { mark: stored.mark, criteria: stored.criteria });
    const back = () => form.button.disabled || open(students.find(one => one.project === project) ?? student, true);
    fill(
      status,
      make('p', {}, 'Saved ', button(isolated(saved.label), back), ` ${shownMark(saved, run._run_info.scale)}`),
      stored.notes.map(note => make('p', {}, isolated(note))),
    );
  }

  async function save() {
    // The open student and the drafts must not change while they are being sent.
    const lock = isLocked => {
      picker.disabled = discard.disabled = confirm.disabled = isLocked;
      for (const { control } of fields) control.readOnly = isLocked;
    };
    lock(true);
    try {
      await send();
    } catch (error) {
      if (!(error instanceof TypeError)) throw error;
      throw new Error('The node does not respond. Your input stays here; save it again when the node is back.', {
        cause: error,
      });
    } finally {
      lock(false);
    }
    open(next() ?? student, true);
  }

  return repeat(source, newest);
}
