// The section of a run's page that shows what changed since an earlier run.
import { address, isolated, labels, link, make, mark, moment, plural, shownMark, table } from './text.js';
import { ask } from './data.js';

const SHOWN = 8; // tests in a cell
const kind = letter => ('.X'.includes(letter) ? 0 : 'FE'.includes(letter) ? 1 : 2);

function changes(before, now) {
  const place = new Map(before.letters.tests.map((test, at) => [test, at]));
  return Object.entries(now.letters.projects).flatMap(([name, letters]) => {
    const old = before.letters.projects[name];
    const tests = [[], [], [], []]; // the last: other points
    if (old === undefined) return [];
    now.letters.tests.forEach((test, at) => {
      if (!place.has(test)) return;
      const credits = [before, now].map(run => run.letters.partial?.[name]?.[test]);
      const other = credits[0] ?? credits[1];
      const [then, earned] = credits.map(
        credit => credit?.earned ?? (other && kind(letters[at]) === 0 ? other.points : 0),
      );
      if (kind(letters[at]) !== kind(old[place.get(test)])) tests[kind(letters[at])].push(test);
      else if (then !== earned) tests[3].push(`${test} ${then} → ${earned}`);
    });
    const marks = [before, now]
      .map(({ doc }) => doc.projects[name])
      .map(project => (project?.criteria ? shownMark(project) : mark(project?.nota)));
    return marks[0] === marks[1] && !tests.flat().length ? [] : [{ name, marks, tests }];
  });
}

const names = tests =>
  make(
    'td',
    { className: 'tests', title: tests.join('\n') },
    tests
      .slice(0, SHOWN)
      .map(test => test.replace(/^.*?::(test_)?/, ''))
      .join(', ') + (tests.length > SHOWN ? ` and ${tests.length - SHOWN} more` : ''),
  );

export async function compared(now, earlier) {
  const [doc, letters] = await Promise.all(['', '/matrix'].map(below => ask(address('evaluation', earlier) + below)));
  const rows = changes({ doc, letters }, now);
  const ids = [now.doc.id, earlier];
  const label = labels(now.doc.projects);
  const shown = rows.some(({ tests }) => tests[3].length) ? [0, 1, 3] : [0, 1];
  const only = [
    [now.doc, doc, 'now'],
    [doc, now.doc, 'before'],
  ].map(([one, other, when]) => [
    Object.keys(one.projects)
      .filter(name => !other.projects[name])
      .map(labels(one.projects)),
    when,
  ]);
  return [
    make(
      'p',
      { className: 'big' },
      `${plural(rows.length, 'project')} changed since `,
      link(address('run', earlier), moment(doc.submitted_at)),
    ),
    ...only.map(([all, when]) => all.length && make('p', {}, `Only ${when}: `, isolated(all.join(', ')))),
    rows.length &&
      table(
        ['Project', 'Before', 'Now', ...['Pass now', 'Fail now', 'Points'].slice(0, shown.length)],
        make(
          'tbody',
          {},
          rows.map(({ name, marks, tests }) =>
            make(
              'tr',
              {},
              make('th', { scope: 'row' }, link(address('run', ids[0], name), isolated(label(name)))),
              ...marks.map((value, at) => make('td', {}, link(address('run', ids[1 - at], name), value))),
              ...shown.map(at => names(tests[at])),
            ),
          ),
        ),
      ),
  ].filter(Boolean);
}
