// The entry point of the web interface. Every page is served as page.html; this script chooses the page's module from
// the URL, asks the user to log in if necessary, and calls the function that is named after the module. It also sets
// the theme, and shows the errors that no page handles.
import { byId, fill, link, make, quiet, view } from './text.js';
import { loading, Refusal } from './data.js';
import { logIn, readSession, session } from './account.js';

const [name, ...rest] = location.pathname.slice(1).split('/').map(decodeURIComponent);
const page =
  {
    '': 'runs',
    run: view.has('by-hand') ? 'marking' : rest.length > 1 ? 'project' : 'run',
    assignment: /^\d/.test(rest[0]) ? 'assignment' : 'assignments',
    'hand-in': 'handin',
    'stress-test': 'stress',
  }[name] ?? name;
const isPersonal = page === 'handin'; // it needs no log-in, and leads nowhere else

const dark = matchMedia('(prefers-color-scheme: dark)').matches;
const paint = theme => {
  document.documentElement.style.colorScheme = theme;
  byId('theme').textContent = theme === 'dark' ? 'Light' : 'Dark';
};
paint(localStorage.theme ?? (dark ? 'dark' : 'light'));
byId('theme').onclick = () => paint((localStorage.theme = byId('theme').textContent.toLowerCase()));

// The address stays as it is, because its fragment may be a personal link.
document.querySelector('.skip').onclick = event => {
  event.preventDefault();
  byId('main').focus();
};

function fail(error) {
  if (isPersonal && error.status === 401)
    fill(
      byId('main'),
      make('h1', {}, 'This link does not work'),
      make('p', {}, 'It is incomplete, or it has been revoked. Ask your instructor for a new one.'),
    );
  else
    fill(
      byId('main'),
      make('h1', {}, { 401: 'Please log in', 403: 'No access', 404: 'Not found' }[error.status] ?? 'That did not work'),
      error.status !== 401 && [
        make('p', {}, error.message),
        quiet(error.hint),
        name && !isPersonal && link('/', 'Start page'),
      ],
    );
  if (!(error instanceof Refusal)) throw error;
}

async function start() {
  const [module] = await loading(Promise.all([import(`./${page}.js`), isPersonal || readSession()]));
  if (!isPersonal && !session.user && !session.scopes.length && !(await logIn())) throw new Refusal(401, {});
  await module[page](byId('main'), ...rest);
}

addEventListener('unhandledrejection', event => {
  if (event.reason instanceof Refusal) {
    event.preventDefault();
    fail(event.reason);
  }
});
start().catch(fail);
