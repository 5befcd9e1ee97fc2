// The staff's commands on an assignment's page that act on the whole assignment. Commands for one student are in
// student.js.
import { CLOSE, address, button, isolated, make, quiet } from './text.js';
import { ask } from './data.js';
import { dialog, input, valuesOf } from './form.js';
import { submissionsDrop } from './drop.js';
import { menu } from './gradebook.js';
import { scaleField, trustField } from './submit.js';
import { rosterFields, testFields } from './assignments.js';
import { knownZone, writer } from './deadline.js';
import { deleteAndLeave, put } from './edit.js';
import { ruleFields, settingsOf } from './rules.js';

function publishMarks(edits, it) {
  const offer = input('closes', `${CLOSE} (extensions stay)`, { type: 'checkbox' });
  const json = () => ({ published: true, ...(offer.querySelector(':checked') && { closes: 'now' }) });
  edits.confirm(
    'Publish the marks',
    ['Students then see their marks, your comments, and the results of hidden tests.', it.is_open && offer],
    'Publish',
    { path: '', send: url => ask(url, { method: 'PUT', json: json() }) },
  );
}

/** Sends only the settings that the user has changed, so that a colleague's edits stay. */
function changeRules(edits, it) {
  const fields = ruleFields(it);
  const typed = valuesOf(make('form', {}, fields));
  const before = { ...settingsOf(typed), time_zone: it.time_zone };
  const zone = knownZone(it.time_zone);
  const time = writer(zone);
  edits.dialog('Change the rules', fields, 'Save', async ({ values }) => {
    const now = settingsOf(values);
    // These times were not edited, but another time zone moves them.
    const moves = Object.entries({ deadline: 'The deadline', closes: 'The closing time' })
      .filter(([key]) => it[key] && values[key] === typed[key] && time(now[key]) !== time(it[key]))
      .map(([key, name]) => make('p', {}, `${name} moves from ${time(it[key])} to ${time(now[key])} (${zone}).`));
    if (moves.length && !(await dialog('Change the time zone', moves, 'Go ahead', () => {}, 'Cancel')))
      throw new Error('Nothing has changed.');
    return put(Object.fromEntries(Object.entries(now).filter(([key, value]) => value !== before[key])));
  });
}

/** Returns the elements, and a function that takes each new state of the assignment. */
export function commands(edits) {
  const { base } = edits;
  let it;
  const asker = (title, text, verb, edit) => button(title + ' …', () => edits.confirm(title, text, verb, edit));
  const sender = (title, hint, path, fields) =>
    button(title + ' …', async () => {
      const [parts, entriesOf] = await fields();
      edits.dialog(title, [quiet(hint), parts], 'Send', async form => {
        const entries = await entriesOf(form.values);
        return { path, send: url => form.send(url, entries) };
      });
    });
  const publish = button('Publish the marks …', () => publishMarks(edits, it), { className: 'main' });
  const withdraw = asker(
    'Withdraw the marks',
    'Students no longer see your adjustments, comments and points, or the results of hidden tests. ' +
      'If no test is hidden, they still see the mark that the tests give.',
    'Withdraw',
    put({ published: false }),
  );
  const close = asker(
    'Close hand-ins',
    'Accepted work stays. A student with an extension can hand in until it ends.',
    'Close hand-ins',
    put({ closes: 'now' }),
  );
  const reopen = asker(
    'Reopen hand-ins',
    'The closing time is removed. The deadline and the rule for late work still apply.',
    'Reopen',
    put({ closes: null }),
  );
  const upgrade = asker(
    'Switch to the current rules',
    'This assignment has the rules of an earlier release for deadlines and for the attempt that counts.',
    'Switch',
    put({ attempt_rules: 2 }),
  );
  const retry = asker('Run the stopped attempts again', 'The attempts keep their times.', 'Run', {
    path: '/retry',
    send: url => ask(url, { method: 'POST' }),
  });
  const manage = menu('Manage', [
    make(
      'a',
      { href: `${base}/links.csv?` + new URLSearchParams({ base: location.origin }), download: '' },
      'Personal links',
      make('span', {}, '.csv'),
    ),
    button('Change the rules …', () => changeRules(edits, it)),
    sender(
      'Replace the tests',
      'All permitted attempts are marked again. Your solution stays, unless you send another.',
      '/tests',
      async () => {
        const [parts, files] = testFields();
        const check = await ask(address('evaluation', it.tests.evaluation)).catch(() => ({}));
        const limit = input('test_timeout_s', 'Seconds for each test', {
          type: 'number',
          min: 1,
          value: Number.isInteger(check.test_timeout_s) ? check.test_timeout_s : '',
          placeholder: '30, unless your tests set it',
        });
        return [
          [parts, scaleField({ value: it.scale }), limit, trustField()],
          async ({ scale, test_timeout_s, trust_tests }) => ({
            settings: { scale: +scale || undefined },
            options: { test_timeout_s: +test_timeout_s || undefined, trust_tests: trust_tests || undefined },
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
    reopen,
    upgrade,
    withdraw,
    button('Delete …', () =>
      dialog(
        'Delete this assignment',
        make(
          'p',
          {},
          'All hand-ins and marks of ',
          make('b', {}, isolated(it.name)),
          ' are deleted on all nodes. This cannot be undone.',
        ),
        'Delete',
        () => deleteAndLeave(base, '/assignment'),
      ),
    ),
  ]);
  return [
    [manage, retry, close, publish],
    news => {
      it = news;
      publish.hidden = it.published;
      withdraw.hidden = !it.published;
      close.hidden = !it.is_open;
      reopen.hidden = it.is_open || !it.closes;
      upgrade.hidden = it.attempt_rules !== 1;
      retry.hidden = !it.stalled;
    },
  ];
}
