// The class of an assignment: who has handed in, the marks, and the staff's commands.
import {
  address,
  button,
  byName,
  choice,
  fill,
  folded,
  isolated,
  joined,
  link,
  make,
  mark,
  plain,
  plural,
  quiet,
  setView,
  state,
  table,
  view,
  warningBox,
} from './text.js';
import { ask, latest, repeat } from './data.js';
import { may } from './account.js';
import { dialog, explain } from './form.js';
import { submissionsDrop } from './drop.js';
import { gradebook, menu } from './gradebook.js';
import { finished } from './attention.js';
import { scaleField, trustField } from './submit.js';
import { rosterFields, testFields } from './assignments.js';
import { writer } from './deadline.js';
import { ruleFields, rules, settingsOf, standing } from './rules.js';
import { manageStudent } from './student.js';

const ROWS_MAX = 200; // until the user asks for all
const hasChanged = student =>
  student.counted?.status === 'marked' &&
  student.previous_mark !== null &&
  student.previous_mark !== student.counted?.mark;
const kinds = {
  '': ['All', () => true],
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

/** The dialogs that change the assignment. `now` gives its latest state; `took` gets each response. */
function commands(base, now, took) {
  const put = json => ask(base, { method: 'PUT', json }).then(took);
  const sender = (title, hint, path, fields) =>
    button(title + ' …', () => {
      const [parts, entries] = fields();
      dialog(title, [quiet(hint), parts], 'Send', async form =>
        took(await form.send(base + path, await entries(form.values))),
      );
    });
  const publish = button(
    '',
    () =>
      now().published
        ? dialog(
            'Withdraw the marks',
            make('p', {}, 'Students no longer see their marks and the results of hidden tests.'),
            'Withdraw',
            () => put({ published: false }),
          )
        : dialog(
            'Publish the marks',
            make('p', {}, 'Students then see their marks, your comments, and the results of hidden tests.'),
            'Publish',
            () => put({ published: true }),
          ),
    { className: 'main' },
  );
  return [
    publish,
    menu('Manage', [
      make(
        'a',
        { href: `${base}/links.csv?` + new URLSearchParams({ base: location.origin }), download: '' },
        'Personal links',
        make('span', {}, '.csv'),
      ),
      button('Change the rules …', () =>
        dialog('Change the rules', ruleFields(now()), 'Save', ({ values }) => put(settingsOf(values))),
      ),
      sender(
        'Replace the tests',
        'All permitted attempts are marked again. If you use a solution, send it again.',
        '/tests',
        () => {
          const [parts, files] = testFields();
          return [
            [parts, scaleField({ value: now().scale }), trustField()],
            async ({ scale, trust_tests }) => ({
              settings: { scale: +scale || undefined },
              options: trust_tests ? { trust_tests } : undefined,
              ...(await files()),
            }),
          ];
        },
      ),
      sender('Add students', 'Nobody is removed.', '/roster', () => {
        const [parts, file] = rosterFields();
        return [parts, async values => ({ roster: await file(values) })];
      }),
      sender('Add submissions', 'Each one becomes an attempt of its student.', '/download', () => {
        const drop = submissionsDrop();
        return [drop.element, async () => ({ file: await drop.required() })];
      }),
      button('Delete …', () =>
        dialog(
          'Delete this assignment',
          make(
            'p',
            {},
            'All hand-ins and marks of ',
            make('b', {}, isolated(now().name)),
            ' are deleted on all nodes. This cannot be undone.',
          ),
          'Delete',
          async () => {
            await ask(base, { method: 'DELETE' });
            location.href = '/assignment';
          },
        ),
      ),
    ]),
  ];
}

/** The control runs of the tests. */
function checked(check) {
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
  const actions = make('div', { className: 'actions' });
  const summary = make('p', { className: 'big result' });
  const said = make('div', { className: 'seen result', role: 'status' });
  const check = make('div');
  const [warnings, warn] = warningBox();
  const [troubles, warnOfClass] = warningBox('Warnings about the hand-ins');
  const body = make('tbody');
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
  const tell = (notes = []) =>
    fill(
      said,
      notes.map(note => make('p', {}, isolated(note))),
    );
  const newest = latest(show);
  const refresh = () => newest(ask(base));
  const took = async ({ notes }) => {
    tell(notes);
    await refresh();
  };
  const [publish, manage] = commands(base, () => it, took);
  const retry = button(
    'Run the stopped attempts again',
    () => ask(base + '/retry', { method: 'POST' }).then(took, error => tell([explain(error)])),
    { hidden: true },
  );
  fill(
    main,
    make('div', { className: 'head' }, title, actions),
    about,
    said,
    troubles,
    retry,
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
  tell(JSON.parse(sessionStorage['notes-' + id] ?? '[]'));
  delete sessionStorage['notes-' + id];

  const row = (student, time) =>
    make(
      'tr',
      {},
      make(
        'th',
        { scope: 'row' },
        student.counted || student.adjusted
          ? link(address('run', id, student.project), isolated(student.name))
          : isolated(student.name),
      ),
      [
        mark(student.mark),
        String(student.attempts),
        student.counted && time(student.counted.received_at),
        joined([
          student.counted && standing(student.counted),
          student.adjusted &&
            (student.adjustment?.outdated
              ? state('error', 'adjusted, but the automatic mark has changed since')
              : 'adjusted'),
          student.deadline && `extended to ${time(student.deadline)}`,
          hasChanged(student) && `${mark(student.previous_mark)} with the earlier tests`,
        ]),
        button('Details', () => manageStudent(it, student.id).then(refresh), {
          ariaLabel: 'Details of ' + student.name,
          id: 'student-' + student.id,
        }),
      ].map(cell => make('td', {}, cell)),
    );

  function draw() {
    const kind = kinds[view.get('show')] ? view.get('show') : '';
    const wanted = plain(find.value);
    const time = writer(it.time_zone);
    const focused = document.activeElement.id;
    const shown = it.students
      .filter(
        student =>
          kinds[kind][1](student) && [student, ...student.members].some(({ name }) => plain(name).includes(wanted)),
      )
      .sort((a, b) => byName(a.name, b.name));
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
    fill(check, checked(found));
    warn({
      withheld: found.withheld,
      warnings: [...new Set([...(found.problems ?? []), ...found.warnings.map(({ why }) => why)])].map(why => ({
        why,
      })),
    });
  });

  function show(news) {
    if (it?.scale !== news.scale)
      fill(actions, gradebook(address('evaluation', id), news.scale), may('evaluate') && [manage, publish]);
    it = news;
    document.title = `${it.name} · testmesh`;
    fill(title, isolated(it.name));
    fill(about, rules(it));
    warnOfClass({ warnings: it.warnings?.map(why => ({ why })) });
    retry.hidden = !it.stalled || !may('evaluate');
    fill(publish, it.published ? 'Withdraw the marks …' : 'Publish the marks …');
    const marks = it.students.map(student => student.mark).filter(value => value !== null);
    fill(
      summary,
      joined([
        `${it.handed_in} of ${it.student_count} handed in`,
        it.pending && `${it.pending} being tested`,
        marks.length && `mean ${mark(marks.reduce((sum, value) => sum + value) / marks.length, it.scale)}`,
        it.published ? 'marks published' : 'marks not published',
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
    if (checkedId !== (checkedId = it.tests.evaluation + it.tests.status))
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
