// The HTTP client of all pages. It sends requests and uploads to the node, throws error responses as a Refusal, and
// keeps pages up to date as results change.
import { byId, isolated, make, state, withFields } from './text.js';
import { logIn } from './account.js';
import { dialog, explain } from './form.js';
import { gitOf, isSameRepository } from './repository.js';

/** A problem document. */
export class Refusal extends Error {
  constructor(status, problem) {
    const detail = problem.detail ?? problem.title ?? `The node responded with ${status}.`;
    super(problem.notes?.length ? `${detail}. ${problem.notes.join(' ')}` : detail);
    this.status = status;
    this.code = problem.code;
    this.hint = this.code === 'slip' ? 'Nothing has changed.' : (problem.advice ?? problem.hint);
    this.fields = problem.errors ?? [];
    this.conflicts = problem.conflicts ?? [];
  }
}

const known = new Map(); // path -> { tag, value }

/** From now on, requests carry the token of a personal link, and a refusal never leads to the log-in. */
let bearer;
export const useToken = token => {
  bearer = { Authorization: 'Bearer ' + token };
};

const loaded = new Set(); // the paths to which the node has responded
let loadingCount = 0;

/** Says "Loading" until the promise has settled, and passes its outcome on. */
export async function loading(promise) {
  byId('loading').hidden = !++loadingCount;
  try {
    return await promise;
  } finally {
    byId('loading').hidden = !--loadingCount;
  }
}

let mayBeStale = false; // as the last response said

/** A node that is catching up has done nothing, so any request may be repeated. */
async function afterCatchingUp(again) {
  live('the node is catching up', 'error');
  await new Promise(resolve => {
    setTimeout(resolve, 1000);
  });
  return again().finally(() => live(''));
}

export const forced = path => `${path}${path.includes('?') ? '&' : '?'}force=1`;

/** Throws the refusal, unless it is of a likely mistake and the user confirms. Then `again` repeats the request. */
async function refuse(refusal, again) {
  const text = make('p', {}, isolated(withFields(explain({ message: refusal.message }))));
  if (refusal.code === 'slip' && (await dialog('Is this what you want?', text, 'Go ahead', () => {}, 'Cancel')))
    return again();
  throw refusal;
}

export const isStale = () => mayBeStale;

function noteStale(answer) {
  if (mayBeStale === answer.headers.has('May-Be-Stale')) return;
  mayBeStale = !mayBeStale;
  live('');
}

// Returns the response as JSON or text, or with `asFile` as a Blob. Throws a Refusal. After a 401 it offers to log in,
// unless `once`. The page says "Loading" during the first GET of each path, except with `isQuiet`.
export async function ask(path, options = {}) {
  if (options.method || options.isQuiet || loaded.has(path)) return exchange(path, options);
  const value = await loading(exchange(path, options));
  loaded.add(path);
  return value;
}

async function exchange(path, { method = 'GET', json, body, headers = {}, asFile, once }) {
  const last = method === 'GET' ? known.get(path) : undefined;
  if (json !== undefined) [body, headers] = [JSON.stringify(json), { 'Content-Type': 'application/json', ...headers }];
  if (last) headers = { 'If-None-Match': last.tag, ...headers };
  const answer = await fetch(path, { method, body, headers: { ...bearer, ...headers }, cache: 'no-store' }).catch(
    cause => Promise.reject(new TypeError('The node cannot be reached. Check your connection.', { cause })),
  );
  noteStale(answer);
  if (answer.status === 304) return last.value;
  if (answer.status === 401 && !once && !bearer && (await logIn()))
    return exchange(path, { method, body, headers, asFile });
  if (answer.ok && asFile) return answer.blob();
  const isJson = /json/.test(answer.headers.get('Content-Type') ?? '');
  const value = isJson ? await answer.json() : await answer.text();
  if (value?.code === 'catching-up')
    return afterCatchingUp(() => exchange(path, { method, body, headers, asFile, once }));
  if (!answer.ok)
    return refuse(new Refusal(answer.status, isJson ? value : {}), () =>
      exchange(forced(path), { method, body, headers }),
    );
  const tag = answer.headers.get('ETag');
  if (tag && method === 'GET') known.set(path, { tag, value });
  return value;
}

/** Posts a form with a progress bar. Requests with the same `key` have one effect. */
export const upload = (path, body, { progress, key, signal }) =>
  new Promise((resolve, reject) => {
    if (signal?.aborted) return;
    const request = new XMLHttpRequest();
    request.open('POST', path);
    for (const header of Object.entries({ ...bearer, ...(key && { 'Idempotency-Key': key }) }))
      request.setRequestHeader(...header);
    request.responseType = 'json';
    request.upload.onprogress = event => {
      progress.hidden = false;
      progress.value = event.loaded / event.total;
    };
    request.onloadend = () => {
      progress.hidden = true;
    };
    request.onload = async () => {
      if (request.status < 300) resolve(request.response);
      else if (request.status === 401 && !bearer && (await logIn()))
        resolve(upload(path, body, { progress, key, signal }));
      else if (request.response?.code === 'catching-up')
        resolve(afterCatchingUp(() => upload(path, body, { progress, key, signal })));
      else
        resolve(
          refuse(new Refusal(request.status, request.response ?? {}), () =>
            upload(forced(path), body, { progress, key, signal }),
          ),
        );
    };
    request.onerror = () =>
      reject(
        new Error('The node cannot be reached, or a file has changed since you chose it. It is safe to send it again.'),
      );
    signal?.addEventListener('abort', () => request.abort());
    request.send(body);
  });

/** Gives `show` what each promise comes to, unless a later promise was faster. */
export function latest(show) {
  let asked = 0;
  let shown = 0;
  return async promise => {
    const turn = ++asked;
    const value = await promise;
    if (turn < shown) return;
    shown = turn;
    show(value);
  };
}

// The last five runs of the same name and repository before this one. A run that the node does not list has only its
// time. All unnamed repositories share one name.
export async function earlier(doc) {
  const { id, name, submitted_at, repository } = doc;
  const { items } = await ask('/evaluation?' + new URLSearchParams({ name, limit: repository ? 1000 : 50 }));
  const at = items.findIndex(item => item.id === id);
  return (at < 0 ? items.filter(item => item.submitted_at < submitted_at) : items.slice(at + 1))
    .filter(item => !item.git || !repository || isSameRepository(item.git, gitOf(doc)))
    .slice(0, 5);
}

/** The id of the first evaluation of a class as `origin`, and its `reruns` that were not stopped, newest first. */
export async function seriesOf({ id, name }) {
  const { items } = await ask('/evaluation?' + new URLSearchParams({ name, limit: 1000 }), { isQuiet: true });
  const origin = items.find(item => item.id === id)?.origin ?? id;
  return { origin, reruns: items.filter(item => item.origin === origin && item.status !== 'cancelled') };
}

// Returns the id of the newest evaluation of the same class, or false if that is `doc` itself.
export async function successor(doc) {
  const newest = (await seriesOf(doc)).reruns[0]?.id;
  return newest !== doc.id && (newest ?? false);
}

export const live = (word, look = 'running') =>
  byId('live').replaceChildren(
    mayBeStale && look !== 'error' ? state('error', 'results may be out of date') : word && state(look, word),
  );

/** Whether a request that has failed with `error` may succeed later. */
export const isTransient = error => (error instanceof Refusal ? error.status >= 500 : error instanceof TypeError);

// Calls `show` with the response of `source` whenever it has changed, while the page is visible and `goesOn` holds for
// it. A page that is opened in the background gets the first response too. `source` is a path, or a function that asks.
export function repeat(source, show, every = 3000, goesOn = () => true) {
  let last;
  const step = async () => {
    if (document.hidden && last !== undefined)
      return document.addEventListener('visibilitychange', step, { once: true });
    try {
      const value = await (typeof source === 'string' ? ask(source) : source());
      if (value !== last) await show(value);
      last = value;
      if (!goesOn(value)) return;
      live('live');
    } catch (error) {
      if (!isTransient(error)) throw error;
      live('the node does not respond', 'error');
    }
    setTimeout(step, every);
  };
  return step();
}

const merged = (old, news) => {
  const projects = { ...old.projects, ...news.projects };
  const modules = { ...old.module_results };
  for (const [name, changed] of Object.entries(news.module_results ?? {}))
    modules[name] = { ...modules[name], ...changed };
  return { ignored: old.ignored, remarks: old.remarks, ...news, projects, module_results: modules };
};

// Calls `show` with a run's document whenever it changes. Any node at this address may go on with it. Browsers allow
// six connections to a host, so only a visible page of an unfinished run holds a stream of events. Other pages poll,
// which costs a 304. `early` has listeners for the stream's events `open`, `test` and `turn`.
export async function watch(kind, id, show, early) {
  const path = `/${kind}/${encodeURIComponent(id)}`;
  let value = await ask(path);
  let hasEvents = value.assignment !== id; // an assignment's class has none
  const askAgain = () =>
    ask(path).catch(error => {
      if (error.status !== 404) throw error;
      live('');
      throw new Refusal(404, { title: `This ${kind === 'stress' ? 'stress test' : kind} has been deleted.` });
    });
  const poll = delay =>
    setTimeout(
      repeat,
      delay,
      askAgain,
      news => news !== value && show((value = news)),
      3000,
      () => !listen(),
    );

  /** Opens the stream, and returns whether it did. */
  function listen() {
    if (!hasEvents || document.hidden) return false;
    const tag = known.get(path)?.value === value && known.get(path).tag;
    const query = new URLSearchParams({ ...(tag && { after: tag }), ...(early && { early: 1, turns: 1 }) });
    const source = new EventSource(`${path}/events?${query}`);
    const close = () => {
      source.close();
      document.removeEventListener('visibilitychange', close);
      if (hasEvents || kind === 'evaluation') poll(hasEvents ? 1000 : 3000); // marks can change at any time
    };
    for (const name in early) source.addEventListener(name, ({ data }) => early[name](data && JSON.parse(data)));
    const take = change => event => {
      const news = JSON.parse(event.data);
      value = change && value.projects ? merged(value, news) : news;
      known.set(path, { tag: event.lastEventId, value });
      live(
        value.stale_ms ? `last heard ${Math.round(value.stale_ms / 1000)} s ago` : 'live',
        value.stale_ms ? 'error' : 'running',
      );
      show(value);
    };
    source.addEventListener('state', take(false));
    source.addEventListener('change', take(true));
    source.addEventListener('end', () => {
      hasEvents = false;
      live(kind === 'evaluation' ? 'live' : '');
      close();
    });
    source.onopen = () => value.stale_ms || live('live');
    source.onerror = close; // the next request tells why
    document.addEventListener('visibilitychange', close);
    return true;
  }
  show(value);
  if (!listen()) poll(3000);
}
