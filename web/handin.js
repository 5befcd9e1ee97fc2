// The page on which a student hands in work and reads the results. The secret of the personal link is in the URL's
// fragment, which browsers never send to a server.
import {
  address,
  button,
  counts,
  fill,
  folded,
  isIncomplete,
  isolated,
  joined,
  make,
  mark,
  plural,
  quiet,
  shownMark,
  size,
  state,
  table,
  warningsOf,
} from './text.js';
import { ask, latest, Refusal, repeat, useToken } from './data.js';
import { explain, Form, input, sides } from './form.js';
import { Drop, layouts } from './drop.js';
import { finished } from './attention.js';
import { pointsTable } from './criteria.js';
import { knownZone, writer } from './deadline.js';
import { due, lacksFiles, openness, rules, standing } from './rules.js';
import { hasHidden, results } from './results.js';

const HASH_SHOWN = 12; // digits
const FOR_OPERATORS = /(; | \()[^;(]* --git-[\w-]+\)?/; // the clause of a failed clone that names a node's option

function receipt(attempt, { time_zone }) {
  return [
    quiet(
      `Attempt ${attempt.number} was received on ` +
        `${writer(time_zone, 'medium')(attempt.received_at)} (${knownZone(time_zone)}).`,
    ),
    !lacksFiles(attempt) &&
      quiet(
        'Hash of the files: ',
        attempt.hash ? make('code', { title: attempt.hash }, attempt.hash.slice(0, HASH_SHOWN)) : 'not known yet',
      ),
    attempt.counts === false &&
      !lacksFiles(attempt) &&
      !attempt.discarded &&
      make('p', { className: 'error' }, 'This attempt does not count.'),
    attempt.message && make('p', { className: 'error' }, isolated(attempt.message)),
  ];
}

// The counts of a project leave out the modules with hidden tests; the list of tests has the visible tests of those,
// too.
async function visibleCounts(id) {
  const outcomes = [];
  for (let cursor = '', page; !page || (cursor = page.next);) {
    page = await ask(
      address('evaluation', id, 'tests') + '?' + new URLSearchParams({ limit: 1000, ...(cursor && { cursor }) }),
    );
    outcomes.push(...page.items.map(item => item.outcome));
  }
  const count = (...words) => outcomes.filter(outcome => words.includes(outcome)).length;
  return counts({
    passed: count('passed', 'xpassed'),
    failed: count('failed'),
    errors: count('error'),
    skipped: count('skipped', 'xfailed'),
  });
}

/** The receipt and the results of an attempt. It updates itself until it has ended or has left the page. */
function feedback(attempt, it) {
  const head = make('div', { className: 'receipt', tabIndex: -1 });
  const line = make('p', { ariaLive: 'polite' });
  const why = make('p', { className: 'error' });
  const warnings = make('div');
  const element = make(
    'section',
    { className: 'attempt' },
    make('div', { className: 'title' }, make('h2', {}, `Attempt ${attempt.number}`), line),
    head,
    warnings,
    why,
  );
  let update, reread;
  repeat(
    address('evaluation', attempt.evaluation),
    async doc => {
      const [[name, own]] = Object.entries(doc.projects);
      if (!update) element.append(([, update, reread] = results(doc.id, name, { isStudent: true }))[0]);
      const said =
        finished(own) && hasHidden(doc, name) && !it.published
          ? (await visibleCounts(doc.id)) || 'no results'
          : counts(own);
      fill(
        line,
        joined([
          !finished(own) && state('running', 'Your work is being tested'),
          said && (it.published ? 'Tests: ' : 'Visible tests: ') + said,
        ]),
      );
      fill(why, own.message?.replace(FOR_OPERATORS, ''));
      fill(warnings, warningsOf(doc));
      update(doc);
    },
    1000,
    doc => !finished(doc) && element.isConnected,
  );
  return { element, head, reread: () => reread?.() };
}

/** The mark, and why it differs from the mark of the tests. The reasons include the staff's comment. */
const verdict = it => [
  warningsOf(it),
  (it.mark !== null || isIncomplete(it)) &&
    make(
      'p',
      { className: 'big' },
      it.tests_only ? "The tests' mark so far: " : it.published ? 'Your mark: ' : 'Your mark so far: ',
      make('b', {}, shownMark(it, it.scale)),
    ),
  it.tests_only && quiet('Your instructor also gives points by hand. They appear when the marks are published.'),
  pointsTable(it),
  it.mark_reasons?.length > 0 &&
    make(
      'div',
      { className: 'reasons', tabIndex: 0 },
      it.tests_mark !== null && !it.criteria && `The tests give ${mark(it.tests_mark)}. `,
      it.mark_reasons.join(' '),
    ),
  it.marks_hidden && quiet('Your mark and the hidden tests appear when the marks are published.'),
];

/** Whether the student can hand in. */
const chances = (it, isLate) =>
  it.attempts_left === 0
    ? 'You have used all your attempts.'
    : joined([
        openness(it),
        it.is_open && it.attempts_left && `${plural(it.attempts_left, 'attempt')} left`,
        isLate &&
          (it.is_open
            ? make('span', { className: 'error' }, 'The deadline has passed, so a hand-in is late')
            : it.late === 'refuse' && 'The deadline has passed.'),
      ]);

/** The attempt that explains a published mark, else the latest one. */
const firstShown = ({ history, published }) =>
  history.findLast(one => (published ? one.counts : !one.discarded)) ?? history.at(-1);

/** Why an upload has no receipt. Only a refusal by the node proves that it has not arrived. */
function failure(error, zone) {
  const time = writer(zone, 'medium');
  const upload = `Your upload of ${time(Date.now())}`;
  const message = error.message.replace(/\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)/, time);
  const hint = error.code === 'repo-host' ? 'Hand in your files instead.' : error.hint; // the node's is for operators
  return error instanceof Refusal && error.status < 500
    ? `${upload} was not accepted: ${explain({ message, hint })}`
    : `${upload} was not confirmed. If it is not among your attempts, send it again. It cannot count twice.`;
}

export function handin(main) {
  addEventListener('hashchange', () => location.reload());
  const token = location.hash.startsWith('#tml_') ? location.hash.slice(1) : 'tml_';
  useToken(token);
  // It stands outside the form, which closes with the hand-ins, and stays until the next upload.
  const failed = make('p', { className: 'box failed refused', role: 'alert', tabIndex: -1 });
  const stored = 'failed-' + token.slice(-12);
  const tell = text => fill(failed, (sessionStorage[stored] = text) || null);
  tell(sessionStorage[stored] ?? '');
  const title = make('h1');
  const about = quiet();
  const final = make('div', { className: 'verdict' });
  const limits = make('p');
  const notes = quiet();
  const deadline = quiet();
  const again = button('Hand in again', () => {
    wantsForm = !wantsForm;
    show(it);
  });
  const resend = make(
    'p',
    {},
    'Send all your files again, not only those that you changed. Each attempt stands alone.',
  );
  const attempts = make('section');
  const below = make('div');
  const drop = new Drop('file', 'Your work', 'Files, a folder or an archive.', layouts.projects);
  let it, chosen, shown, drawn;
  let wantsForm = false;
  const newest = latest(show);
  const form = new Form(
    'Hand in',
    [
      resend,
      drop.element,
      about,
      folded(
        'Hand in a git repository instead',
        sides(
          input('url', 'URL of the repository', { type: 'url' }),
          input('token', 'Access token, if it is private', { type: 'password', autocomplete: 'off' }),
        ),
      ),
    ],
    'Hand in',
    async ({ values }) => {
      const file = await drop.file;
      if (!file === !values.url)
        throw new Error(file ? 'Hand in either files or a repository, not both.' : 'Choose your files first.');
      if (file?.size > it.max_bytes)
        throw new Error(`This has ${size(file.size)}; the limit is ${size(it.max_bytes)}.`);
      tell('');
      wantsForm = true; // also if the attempt arrives, but its receipt does not
      const attempt = await form.send('/attempts', { file, ...values }).catch(error => {
        tell(failure(error, it.time_zone)).focus();
      });
      if (!attempt) return;
      fill(notes, attempt.notes?.join(' '));
      drop.clear();
      form.element.reset();
      wantsForm = false;
      choose(attempt);
      await newest(ask('/attempts')).catch(() => {}); // the hand-in has succeeded, and the page asks again by itself
    },
  );
  again.hidden = form.element.hidden = true; // until the page knows whether hand-ins are open
  main.className = 'personal';
  fill(
    main,
    title,
    deadline,
    make('div', { className: 'chances' }, limits, again),
    failed,
    form.element,
    notes,
    final,
    below,
    attempts,
  );

  function choose(attempt) {
    chosen = attempt;
    show(it);
    shown.head.focus();
  }

  function show(news) {
    const isLate = Boolean(news.deadline) && new Date(news.now) > new Date(news.deadline);
    // the focus and selected text stay
    if (drawn === (drawn = JSON.stringify([{ ...news, now: isLate }, chosen, wantsForm]))) return;
    it = news;
    document.title = `${it.name} · testmesh`;
    fill(title, isolated(it.name), ' / ', isolated(it.student));
    fill(about, 'Rules: ', rules(it));
    fill(deadline, it.deadline && `Deadline: ${due(it)}`);
    fill(final, verdict(it));
    fill(limits, chances(it, isLate));
    const hasResults = it.history.some(one => !lacksFiles(one) && !one.discarded);
    form.element.hidden = !it.is_open || (hasResults && !wantsForm);
    again.hidden = resend.hidden = !it.is_open || !hasResults;
    again.ariaExpanded = String(wantsForm);
    again.className = it.published || wantsForm ? '' : 'main';
    const time = writer(it.time_zone, 'medium');
    const attempt = it.history.find(one => one.number === chosen?.number) ?? chosen ?? firstShown(it);
    fill(
      attempts,
      it.history.length > 0 && [
        make('h2', {}, 'Your attempts'),
        table(
          [
            'Attempt',
            'Received',
            it.history[0].tests_only ? "Tests' mark" : it.adjusted ? 'Before the adjustment' : 'Mark',
            'State',
          ],
          make(
            'tbody',
            {},
            it.history.map(one =>
              make(
                'tr',
                {},
                make(
                  'th',
                  { scope: 'row' },
                  button(`Attempt ${one.number}`, () => choose(one), { ariaPressed: String(one === attempt) }),
                  one.counts && ' counts',
                ),
                [time(one.received_at), mark(one.mark)].map(cell => make('td', {}, cell)),
                make('td', { className: 'words' }, standing(one)),
              ),
            ),
          ),
        ),
        quiet('Rules: ', rules(it)),
      ],
    );
    if (!attempt) return;
    const key = [attempt.evaluation, it.published].join();
    if (shown?.key !== key) fill(below, (shown = { key, ...feedback(attempt, it) }).element);
    else shown.reread(); // an extension, for example, changes the feedback of an attempt that has ended
    fill(shown.head, receipt(attempt, it));
  }
  return repeat('/attempts', newest);
}
