// Keeps the session of this browser's user: logging in, signing up and logging out. Pages ask it what the user's scopes
// (rights) allow.
import { button, byId, fill, isolated, make, quiet } from './text.js';
import { ask } from './data.js';
import { dialog, input } from './form.js';

/** The response of GET /session. */
export const session = { scopes: [] };
export const may = (...scopes) => scopes.some(scope => session.scopes.includes(scope));
export const userName = () => session.account ?? session.user?.replace(/^token (?!\d+$)/, '');

function header() {
  const here = location.pathname.replace(/^\/run\/.*/, '/').replace(/(.)\/.*/, '$1');
  const thenReload = work => async () => (await work()) !== false && location.reload();
  const pages = [
    ['/', may('evaluate', 'submit', 'read') ? 'Evaluations' : 'Start', session.scopes.length],
    ['/assignment', 'Assignments', may('evaluate', 'read')],
    ['/scripts', 'Scripts', may('run')],
    ['/stress-test', 'Stress test', may('run')],
    ['/mesh', 'Mesh', may('evaluate', 'read')],
  ];
  fill(
    byId('pages'),
    pages
      .filter(([, , isAllowed]) => isAllowed)
      .map(([href, text]) => make('a', { href, ariaCurrent: href === here ? 'page' : null }, text)),
  );
  fill(
    byId('user'),
    session.user
      ? [
          isolated(userName()),
          button(
            'Log out',
            thenReload(() => ask('/session', { method: 'DELETE' })),
          ),
        ]
      : button('Log in', thenReload(logIn)),
  );
}

export async function readSession() {
  Object.assign(session, await ask('/session'));
  header();
}

/** Exchanges a token, or a name with its password, for a cookie that no script can read. */
async function enter(username, password) {
  try {
    const token = username
      ? (await ask('/token', { method: 'POST', body: new URLSearchParams({ username, password }), once: true }))
          .access_token
      : password;
    await ask('/session', { method: 'POST', json: { token }, once: true });
  } catch (error) {
    throw error.status === 401
      ? new Error(username ? 'Wrong name or password.' : 'The node does not know this token.')
      : error;
  }
  await readSession();
}

const signUp = () =>
  dialog(
    'Sign up',
    [
      quiet('A new account may run scripts and stress tests.'),
      input('username', 'Account name', { required: true, maxLength: 64, autocomplete: 'username' }),
      input('email', 'E-mail address', { type: 'email', required: true }),
      input('password', 'Password (8 characters or more)', {
        type: 'password',
        required: true,
        minLength: 8,
        autocomplete: 'new-password',
      }),
    ],
    'Sign up',
    async ({ values }) => {
      await ask('/users/create', { method: 'POST', json: values, once: true });
      await enter(values.username, values.password);
    },
  );

/** Resolves to whether the user has logged in. Calls at the same time share one dialog. */
let login;
export function logIn() {
  const offer =
    session.may_sign_up &&
    quiet(
      'No account yet? ',
      button('Sign up', async ({ target }) => (await signUp()) && target.closest('dialog').close('done')),
    );
  return (login ??= dialog(
    'Log in',
    [
      input('username', 'Account name (leave it empty for a token)', { autocomplete: 'username' }),
      input('password', 'Password or token', { type: 'password', required: true, autocomplete: 'current-password' }),
      offer,
    ],
    'Log in',
    ({ values }) => enter(values.username, values.password),
  ).finally(() => {
    login = undefined;
  }));
}
