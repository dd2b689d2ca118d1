// The token is kept per tab and sent explicitly. There is no cookie that another page could use.

export class ApiError extends Error {
  /** @param {number} code 0 if the server did not respond. @param {string} message */
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

/** @param {unknown} error */
export const codeOf = error => (error instanceof ApiError ? error.code : -1);
/** @param {unknown} error */
export const isTransient = error => [0, 429, 503, 504].includes(codeOf(error));
/** @param {number} milliseconds */
export const sleep = milliseconds => new Promise(done => setTimeout(done, milliseconds));
export const token = () => sessionStorage.getItem('token') ?? '';

/** Emits `offline`, `online` and `expired`. */
export const connection = new EventTarget();
/** @type {Promise<void> | undefined} */
let probing;

/** Resolves once the server is ready. */
export function whenOnline() {
  return (probing ??= (async () => {
    for (let failures = 0; ; failures++) {
      const limit = new AbortController();
      setTimeout(() => limit.abort(), 4000);
      if (
        await fetch('/readyz', { signal: limit.signal }).then(
          one => one.ok || one.status === 401,
          () => false,
        )
      )
        break;
      if (failures > 0) connection.dispatchEvent(new Event('offline'));
      await sleep(500);
    }
    probing = undefined;
    connection.dispatchEvent(new Event('online'));
  })());
}

/** Writes with the same session are one entry in the list of changes. */
export const newSession = () => crypto.getRandomValues(new Uint32Array(2)).join('-');

/** @param {Query} query */
export function search(query) {
  const result = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== '' && value !== false) result.set(name, String(value));
  }
  return String(result) && `?${result}`;
}

/**
 * @typedef {{method?: string, query?: Query, body?: Json, accept?: string, signal?: AbortSignal,
 *   session?: string}} Options
 * @param {string} path @param {Options} options
 */
export async function send(path, options = {}) {
  const { method = 'GET', query = {}, body, accept, signal, session = newSession() } = options;
  const headers = new Headers({ accept: accept ?? 'application/json' });
  if (token()) headers.set('authorization', `Bearer ${token()}`);
  const patchType = Array.isArray(body) ? 'json-patch+json' : 'merge-patch+json';
  if (body) headers.set('content-type', `application/${method === 'PATCH' ? patchType : 'json'}`);
  if (method !== 'GET') {
    headers.set('kubectl-session', session);
    headers.set('kubectl-command', 'dashboard');
  }
  // An apply has its own manager, and a plan would take the parameter as a request for another.
  const isManaged = method !== 'GET' && !path.startsWith('/martlet/');
  const fieldManager = isManaged && 'martlet-dashboard';
  const response = await fetch(path + search({ ...query, fieldManager }), {
    method,
    headers,
    signal,
    credentials: 'omit',
    cache: 'no-store',
    body: typeof body === 'object' ? JSON.stringify(body) : body,
  }).catch(() => {
    throw lost(signal);
  });
  if (response.ok) return response;
  if (response.status === 401 && !path.endsWith('/provider'))
    connection.dispatchEvent(new Event('expired'));
  const status = await response.json().catch(() => ({}));
  throw new ApiError(response.status, status.message ?? `HTTP status ${response.status}`);
}

/** @param {AbortSignal} [signal] */
function lost(signal) {
  if (!signal?.aborted) whenOnline();
  return new ApiError(0, 'The server cannot be reached.');
}

/**
 * Chromium aborts requests when its host gains or loses an interface, as it does with every local
 * pod. Requests that are safe to repeat are therefore tried again.
 * @param {string} path @param {Options} options @returns {Promise<Json>}
 */
export async function call(path, options = {}) {
  const { method = 'GET', query, signal } = options;
  const isRepeatable =
    ['GET', 'PATCH'].includes(method) ||
    query?.dryRun ||
    /(\/parse|\/plan|\/eviction|reviews)$/.test(path);
  for (let attempt = 1; ; attempt++) {
    try {
      return await (await send(path, options)).json().catch(() => {
        throw lost(signal);
      });
    } catch (error) {
      if (codeOf(error) !== 0 || signal?.aborted || attempt === 5) throw error;
      if (!isRepeatable)
        throw new ApiError(0, 'The connection was lost. The change may have been made.');
      await sleep(100 * attempt);
    }
  }
}

/**
 * The lines of a stream, in batches.
 * @param {Response} response @param {AbortSignal} signal
 */
export async function* lines(response, signal) {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  while (reader) {
    const { value } = await reader.read().catch(() => {
      throw lost(signal);
    });
    if (value === undefined) break;
    const batch = (rest + value).split('\n');
    rest = batch.pop() ?? '';
    if (rest.length > 16 << 20) [batch[batch.length], rest] = [rest, ''];
    yield batch;
  }
  if (rest) yield [rest];
}

/** @param {Place} place */
export function pathOf({ kind, namespace, name }, subresource = '') {
  const scope = kind.namespaced && namespace ? ['namespaces', namespace] : [];
  const parts = [...scope, kind.plural, name ?? '', subresource].filter(Boolean);
  return (
    `/${kind.group ? 'apis' : 'api'}/${kind.apiVersion}/` + parts.map(encodeURIComponent).join('/')
  );
}

/**
 * Repeats an action while the tab is visible.
 * @param {AbortSignal} signal @param {number} seconds @param {() => Promise<unknown>} action
 */
export async function poll(signal, seconds, action) {
  for (let isFirst = true; !signal.aborted; isFirst = false) {
    if (isFirst || !document.hidden) await action();
    await sleep(seconds * 1000);
  }
}
