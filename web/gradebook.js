// Exports marks and feedback for a learning platform: as downloads, or by filling in the platform's worksheet (its
// table of students). `base` is the URL path of an evaluation.
import { button, fill, folded, isolated, joined, make, mark, plural, warning } from './text.js';
import { ask, forced, isStale } from './data.js';
import { dialog, formData, input, sides } from './form.js';
import { Drop } from './drop.js';

const downloads = {
  'results.csv': 'Marks as a spreadsheet',
  'moodle.csv': 'Marks for Moodle',
  'canvas.csv': 'Marks for Canvas',
  'feedback.zip': 'Feedback for each student',
  'junit.xml': 'Test results as JUnit',
  'sources.zip': 'Files for a similarity check',
};

const query = entries => '?' + new URLSearchParams(Object.entries(entries).filter(([, value]) => value));
const STALE = 'This node could not compare its data with the other nodes, so its marks may be outdated.';
const outOf = more => input('out_of', 'Maximum mark', { type: 'number', min: 0.01, step: 'any', ...more });

const cellLists = {
  changed: 'Replaced',
  kept: 'Kept',
  excused: 'Excused, so not changed',
  locked: 'Locked, so not changed',
  capped: 'Capped at the maximum',
};
const nameLists = { without_mark: 'No mark', without_project: 'No submission', without_row: 'Not in the worksheet' };

export const nameLine = (title, items) =>
  items.length > 0 && make('p', {}, make('b', {}, `${title} (${items.length}): `), joined(items.map(isolated), ', '));

const save = (href, download = '') => make('a', { href, download }).click();

function report(said) {
  return [
    make('h3', {}, `${plural(said.filled, 'mark')} out of ${said.out_of} in the column "`, isolated(said.column), '"'),
    said.dated > 0 && make('p', {}, 'The changed rows override grades that were typed in Moodle.'),
    said.partial && make('p', {}, 'The file has only this assignment and the students with a mark.'),
    said.warnings.map(why => warning(isolated(why))),
    Object.entries(cellLists).map(([key, title]) =>
      nameLine(
        title,
        said[key].map(one => `${one.student} (was ${one.cell || 'empty'}, computed ${mark(+one.mark)})`),
      ),
    ),
    Object.entries(nameLists).map(([key, title]) => nameLine(title, said[key])),
  ];
}

function worksheet(base, confirm) {
  const sheet = new Drop(
    'worksheet',
    'Worksheet',
    'The grading worksheet of Moodle, or the gradebook of Canvas, Blackboard or Brightspace, as CSV.',
  );
  const groups = new Drop('groups', 'Groups', 'For a group assignment of Canvas: the group set, as CSV.');
  const result = make('div', { className: 'seen', ariaLive: 'polite' });
  sheet.onchange = () => fill(result);
  dialog(
    'Fill in a worksheet',
    [
      sheet.element,
      isStale() && [warning(STALE), input('force', 'Export them anyway', { type: 'checkbox' })],
      folded(
        'More options',
        sides(
          input('column', 'Column for the marks', { placeholder: 'detected automatically' }),
          outOf({ placeholder: 'as in the worksheet' }),
        ),
        input('keep_marks', 'Keep the marks that the worksheet already has', { type: 'checkbox' }),
        groups.element,
      ),
      result,
    ],
    'Fill in',
    async form => {
      const { values } = form;
      fill(result);
      const file = await sheet.required();
      const body = formData({ worksheet: file, groups: await groups.file });
      const post = (more, asFile) =>
        ask(`${base}/worksheet` + query({ ...values, keep_marks: +values.keep_marks, force: +values.force, ...more }), {
          method: 'POST',
          body,
          asFile,
        });
      if (!(await confirm())) return true;
      const said = await post({ report: 1 });
      // The files are made when they are downloaded, so they have the marks of that moment.
      const download = (text, work) =>
        make(
          'a',
          {
            href: '',
            onclick: event => {
              event.preventDefault();
              form.attempt(async () => (await confirm()) && work());
            },
          },
          text,
        );
      fill(
        result,
        report(said),
        said.filled > 0 &&
          make(
            'p',
            {},
            joined([
              download('Download the filled worksheet', async () =>
                save(URL.createObjectURL(await post({}, true)), file.name),
              ),
              download('Download the feedback', () => save(`${base}/feedback.zip` + query({ out_of: said.out_of }))),
            ]),
          ),
      );
      return true;
    },
  );
}

/** A list below a button. It closes when the user clicks elsewhere, chooses a command or presses Escape. */
export function menu(title, items) {
  const element = folded(
    title,
    make(
      'ul',
      {},
      items.map(item => make('li', {}, item)),
    ),
  );
  document.addEventListener('click', ({ target }) => {
    if (!element.contains(target) || target.closest('button')) element.open = false;
  });
  element.onkeydown = ({ key }) => {
    if (key === 'Escape') element.open = false;
  };
  return element;
}

/** `first` are further items at the top of the menu. Before each export, `confirm` resolves to whether to go on. */
export function gradebook(base, scale, first, confirm = async () => true) {
  const links = Object.entries(downloads).map(([file, text]) => [
    file,
    make('a', { download: '' }, text, make('span', {}, file.slice(file.indexOf('.')))),
  ]);
  const point = out_of =>
    links.forEach(([file, link]) => {
      link.href = `${base}/${file}` + query({ bom: 1, out_of });
    });
  point();
  const element = menu('Marks and feedback', [
    ...first,
    button('Fill in a worksheet …', () => worksheet(base, confirm)),
    outOf({ placeholder: scale, oninput: ({ target }) => point(target.value) }),
    ...links.map(([, link]) => link),
  ]);
  for (const link of element.querySelectorAll('a[download]'))
    link.onclick = async event => {
      event.preventDefault();
      if (!(await confirm())) return;
      if (!isStale() || !/\/(moodle|canvas)\.csv$/.test(link.pathname)) save(link.href);
      else dialog('Export the marks', warning(STALE), 'Export them anyway', () => save(forced(link.href)), 'Cancel');
    };
  return element;
}
