// The staff's page of one assignment. It shows the hand-ins, the marks, and the students who need attention.
import {
  address,
  button,
  byName,
  choice,
  fill,
  folded,
  isIncomplete,
  isolated,
  joined,
  link,
  make,
  mark,
  plain,
  plural,
  quiet,
  setView,
  shownMark,
  state,
  table,
  view,
  warningBox,
} from './text.js';
import { ask, latest, repeat } from './data.js';
import { may } from './account.js';
import { gradebook } from './gradebook.js';
import { finished } from './attention.js';
import { criteriaCommands } from './criteria.js';
import { writer } from './deadline.js';
import { Edits, effects, notesOf } from './edit.js';
import { due, openness, rules, standing } from './rules.js';
import { commands } from './staff.js';
import { manageStudent } from './student.js';

const ROWS_MAX = 200; // until the user asks for all
// With criteria, `previous_mark` is a total, and an attempt's mark is not. An attempt that came after the new tests has
// no earlier mark.
const hasChanged = student =>
  student.counted?.status === 'marked' &&
  student.counted.previous_evaluation !== null &&
  student.previous_mark !== null &&
  (student.criteria
    ? !student.adjusted && student.previous_mark !== student.mark
    : student.previous_mark !== student.counted.mark);
const kinds = {
  '': ['All', () => true],
  attention: ['Needs attention', student => student.attention.length > 0],
  missing: ['Not handed in', student => !student.counted],
  late: ['Late', student => student.counted?.late_days > 0],
  changed: ['Changed by the new tests', hasChanged],
};
const visibilities = {
  visible: 'everything',
  name: 'name and outcome, after publishing',
  count: 'only a count, after publishing',
  published: 'everything, after publishing',
};

/** Under the current rules, an extension only postpones the times of the class. */
const isExtended = ({ deadline }, it) =>
  it.attempt_rules === 1 || [it.deadline, it.closes].some(time => time && new Date(time) < new Date(deadline));

function remarks(student, it, time) {
  const ofAttempt = student.counted && standing(student.counted, student.attention.length > 0);
  return joined([
    ofAttempt?.length && ofAttempt,
    student.adjusted && 'adjusted',
    student.deadline &&
      (isExtended(student, it)
        ? `extended to ${time(student.deadline)}`
        : `the extension to ${time(student.deadline)} has no effect`),
    hasChanged(student) && `${mark(student.previous_mark)} with the earlier tests`,
  ]);
}

/** Whether hand-ins are open, and whether the marks are published. */
function phaseOf(it) {
  const extended = it.open_extensions;
  return joined([
    it.attention && state('attention', it.attention),
    [openness(it), !it.is_open && extended > 0 && `, except for ${plural(extended, 'student')} with an extension`],
    it.published ? 'marks published' : 'marks not published',
  ]);
}

/** The changes of an edit, with the marks of the assignment `it` in place of the pending ones. */
const settled = (changes, it) =>
  changes
    .map(change =>
      change.pending
        ? { ...change, pending: false, new_mark: it.students.find(({ id }) => id === change.student)?.mark ?? null }
        : change,
    )
    .filter(change => change.new_mark !== change.old_mark);

/** The control runs of the tests. */
function checked(check, hasCriteria) {
  const summary = !finished(check)
    ? state('running', 'Your tests are being checked')
    : state(check.ok ? 'passed' : 'failed', check.ok ? 'Your tests have been checked' : 'Your tests have a problem');
  return [
    make(
      'p',
      {},
      joined([
        summary,
        finished(check) &&
          make(
            'span',
            { className: 'quiet' },
            hasCriteria && "tests' mark: ",
            joined([
              `an empty project gets ${mark(check.empty?.nota)}`,
              check.solution?.nota !== undefined && `your solution gets ${mark(check.solution.nota)}`,
            ]),
          ),
      ]),
    ),
    finished(check) &&
      folded(
        plural(check.tests.length, 'test function'),
        table(
          ['Test', 'Points', 'Students see'],
          make(
            'tbody',
            {},
            check.tests.map(test =>
              make(
                'tr',
                {},
                [isolated(test.id), String(test.points ?? ''), visibilities[test.visibility]].map(cell =>
                  make('td', {}, cell),
                ),
              ),
            ),
          ),
        ),
      ),
  ];
}

export function assignment(main, id) {
  const base = address('assignments', id);
  const title = make('h1');
  const about = quiet();
  const phase = make('p', { className: 'phase' });
  const actions = make('div', { className: 'actions' });
  const summary = make('p', { className: 'big result' });
  const said = make('div', { className: 'seen result told', role: 'status' });
  const check = make('div');
  const [warnings, warn] = warningBox();
  const [troubles, warnOfClass] = warningBox('Warnings about the hand-ins');
  const body = make('tbody', { className: 'students' });
  const chips = make('div', { className: 'chips', role: 'group', ariaLabel: 'Show' });
  const find = make('input', { type: 'search', placeholder: 'a student', value: view.get('find') ?? '' });
  const order = choice({ '': 'by name', mark: 'by mark' }, view.get('order'));
  const more = button(
    '',
    () => {
      limit = Infinity;
      draw();
    },
    { className: 'result', hidden: true },
  );
  let it;
  let checkedId;
  let limit = ROWS_MAX;
  const tell = parts =>
    fill(
      said,
      parts,
      button('Dismiss', () => fill(said)),
    );
  const newest = latest(show);
  const edits = new Edits(id, async response => {
    const told = effects(response, 'changed');
    tell(told);
    if (response.changes?.some(change => change.pending))
      repeat(
        base,
        news =>
          news.pending ||
          told.replaceWith(effects({ ...response, changes: settled(response.changes, news) }, 'changed')),
        1000,
        () => told.isConnected,
      );
    await newest(ask(base)).catch(() => {}); // the edit has succeeded, and the page asks again by itself
  });
  const [buttons, offerCommands] = commands(edits);
  const [markByHand, criteriaItems, offerCriteria] = criteriaCommands(edits, id);
  fill(
    main,
    make('div', { className: 'head' }, title, actions),
    phase,
    about,
    said,
    troubles,
    warnings,
    summary,
    check,
    make(
      'div',
      { className: 'tools' },
      make('h2', {}, 'Students'),
      chips,
      make('label', {}, 'Order ', order),
      make('label', { className: 'find' }, 'Find ', find),
    ),
    table(['Student', 'Mark', 'Attempts', 'Counted attempt', 'State', 'Details'], body),
    more,
  );
  const notes = JSON.parse(sessionStorage['notes-' + id] ?? '[]');
  if (notes.length) tell(make('div', {}, notesOf(notes)));
  delete sessionStorage['notes-' + id];

  const row = (student, time) =>
    make(
      'tr',
      {},
      make(
        'th',
        { scope: 'row' },
        student.counted || student.adjusted
          ? link(address('run', id, student.project), isolated(student.label))
          : isolated(student.label),
      ),
      make('td', {}, shownMark(student)),
      [String(student.attempts), student.counted && time(student.counted.received_at)].map(cell =>
        make('td', {}, cell),
      ),
      make(
        'td',
        { className: 'words' },
        student.attention.length > 0 &&
          make('p', {}, state('error', student.attention.map(({ message }) => message).join(' '))),
        remarks(student, it, time),
      ),
      make(
        'td',
        {},
        button('Details', () => manageStudent(it, student.id, edits), {
          ariaLabel: 'Details of ' + student.label,
          id: 'student-' + student.id,
        }),
      ),
    );

  function draw() {
    const kind = kinds[view.get('show')] ? view.get('show') : '';
    const wanted = plain(find.value);
    const time = writer(it.time_zone);
    const focused = document.activeElement.id;
    const shown = it.students
      .filter(
        student =>
          kinds[kind][1](student) &&
          [student.label, ...student.members.map(({ name }) => name)].some(name => plain(name).includes(wanted)),
      )
      .sort((a, b) => byName(a.label, b.label));
    if (order.value === 'mark') shown.sort((a, b) => (a.mark ?? 1e9) - (b.mark ?? 1e9));
    fill(
      chips,
      Object.entries(kinds).map(
        ([key, [word, is]]) =>
          (key !== 'changed' || it.tests.previous !== null) &&
          button(
            `${word} ${it.students.filter(is).length}`,
            () => {
              setView('show', key);
              draw();
            },
            { ariaPressed: String(key === kind), id: 'show-' + key },
          ),
      ),
    );
    fill(
      body,
      shown.slice(0, limit).map(student => row(student, time)),
    );
    fill(more, `Show all ${shown.length} students`).hidden = shown.length <= limit;
    if (focused && document.activeElement === document.body)
      document.getElementById(focused)?.focus({ preventScroll: true });
  }

  const showCheck = latest(found => {
    fill(check, checked(found, Boolean(it.criteria)));
    warn({
      withheld: found.withheld,
      warnings: [
        ...new Map(
          [...(found.problems ?? []).map(why => ({ why })), ...found.warnings].map(one => [one.why, one]),
        ).values(),
      ].filter(one => !it.warnings?.includes(one.why)),
    });
  });

  function show(news) {
    if (it?.scale !== news.scale)
      fill(
        actions,
        markByHand,
        gradebook(address('evaluation', id), news.scale, criteriaItems),
        may('evaluate') && buttons,
      );
    it = news;
    document.title = `${it.name} · testmesh`;
    fill(title, isolated(it.name));
    fill(phase, phaseOf(it));
    fill(about, joined([`Deadline: ${due(it)}`, rules(it), it.attempt_rules === 1 && 'earlier rules for attempts']));
    warnOfClass({ warnings: it.warnings?.map(why => ({ why })) });
    offerCommands(it);
    offerCriteria(it);
    const incomplete = it.students.filter(isIncomplete).length;
    const marks = it.students.map(student => student.mark).filter(value => value !== null);
    fill(
      summary,
      joined([
        `${it.handed_in} of ${it.student_count} handed in`,
        it.pending && `${it.pending} being tested`,
        marks.length && `mean ${mark(marks.reduce((sum, value) => sum + value) / marks.length, it.scale)}`,
        incomplete && `${incomplete} incomplete`,
        it.handed_in && link(address('run', id), 'Results of each test'),
      ]),
    );
    if (!it.handed_in && may('evaluate'))
      summary.append(
        make('br'),
        make(
          'span',
          { className: 'quiet' },
          'Send each student a link from Manage › Personal links, for example by mail merge.',
        ),
      );
    if (checkedId !== (checkedId = it.tests.evaluation + it.tests.status + Boolean(it.criteria)))
      showCheck(ask(address('evaluation', it.tests.evaluation, 'check')));
    draw();
  }

  find.oninput = () => {
    setView('find', find.value);
    draw();
  };
  order.onchange = () => {
    setView('order', order.value);
    draw();
  };
  return repeat(base, newest);
}
