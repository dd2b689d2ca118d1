import {
  ApiError,
  call,
  codeOf,
  connection,
  isTransient,
  lines,
  pathOf,
  send,
  sleep,
  whenOnline,
} from './api.js';
import { coalesced } from './dom.js';

const accept = 'application/json;as=Table;g=meta.k8s.io;v=v1,application/json';

/** @param {Json} body A Table, a list or one object. @returns {Row[]} */
function rowsOf(body) {
  if (body.kind === 'Table') return body.rows ?? [];
  /** @type {Json[]} */
  const objects = body.metadata?.name ? [body] : (body.items ?? []);
  return objects.map(object => ({ object, cells: [object.metadata.name] }));
}

/** @param {Row} row */
const keyOf = ({ object: { metadata } }) => `${metadata.namespace ?? ''}/${metadata.name}`;

/** @param {LiveList} list */
export const objectsOf = list => [...list.rows.values()].map(row => row.object);

/** @param {LiveList} list @param {Row} row @param {string} column */
export const cellOf = (list, row, column) =>
  String(row.cells[list.columns.findIndex(one => one.name === column)] ?? '');

/**
 * The object of a row that was listed without its content. Undefined if it is gone.
 * @param {Page} page @param {Kind} kind @param {Row} row @returns {Promise<Json>}
 */
export async function readWhole({ signal, revision }, kind, { object: { metadata } }) {
  const query = {
    fieldSelector: `metadata.name=${metadata.name}`,
    resourceVersion: revision,
    resourceVersionMatch: revision && 'Exact',
  };
  return (await call(pathOf({ kind, namespace: metadata.namespace }), { query, signal })).items[0];
}

/**
 * Gives the last object that was read for a row, and reads it again when the row has changed.
 * @param {Page} page @param {Kind} kind @param {() => void} changed
 * @returns {(row: Row) => Json}
 */
export function wholeReader(page, kind, changed) {
  /** @type {Map<string, {row?: Row, object?: Json}>} */
  const known = new Map();
  return row => {
    if (known.size > 2000) known.clear();
    const entry = known.get(row.object.metadata.uid) ?? {};
    known.set(row.object.metadata.uid, entry);
    if (entry.row === row) return entry.object;
    entry.row = row;
    readWhole(page, kind, row).then(
      object => {
        if (entry.row !== row) return;
        entry.object = object;
        changed();
      },
      () => (entry.row = undefined),
    );
    return entry.object;
  };
}

/**
 * Lists and watches until the page is left. In the past it lists once.
 * @param {Page} page @param {Place & {query?: Query, whole?: boolean}} source
 * @param {(list: LiveList) => void} listener Never called before this function returns.
 */
export function live({ signal, revision }, source, listener) {
  /** @type {LiveList} */
  const list = { rows: new Map(), columns: [{ name: 'Name' }], state: 'loading' };
  const notify = coalesced(() => signal.aborted || listener(list));
  const path = pathOf({ kind: source.kind, namespace: source.namespace });
  const query = {
    includeObject: source.whole ? 'Object' : 'Metadata',
    fieldSelector: source.name && `metadata.name=${source.name.replace(/[\\,=]/g, '\\$&')}`,
    ...source.query,
  };
  /** Where the watch resumes; empty while a list is needed. */
  let resourceVersion = '';
  let watches = source.kind.verbs.includes('watch');

  /**
   * A user may have the right to get an object without the right to list it.
   * @param {Query} paging
   */
  async function read(paging) {
    try {
      return await call(path, { accept, signal, query: { ...query, ...paging } });
    } catch (error) {
      if (codeOf(error) !== 403 || !source.name || revision) throw error;
      return call(pathOf(source), { accept, signal, query });
    }
  }

  async function readAll() {
    // The first list shows each page as it arrives; a later one replaces the rows at its end.
    const rows = list.state === 'loading' ? list.rows : new Map();
    let body = await read({
      limit: 200,
      resourceVersion: revision,
      resourceVersionMatch: revision && 'Exact',
    });
    for (;;) {
      if (body.columnDefinitions?.length) list.columns = body.columnDefinitions;
      for (const row of rowsOf(body)) {
        delete row.object.metadata.managedFields;
        rows.set(keyOf(row), row);
      }
      notify();
      if (!body.metadata.continue) break;
      list.state = 'partial';
      body = await read({ limit: 1500, continue: body.metadata.continue });
    }
    Object.assign(list, { rows, state: 'ready', error: undefined });
    return body.metadata.resourceVersion;
  }

  async function watch() {
    while (resourceVersion) {
      const options = { ...query, watch: true, allowWatchBookmarks: true, resourceVersion };
      for await (const batch of lines(
        await send(path, { accept, signal, query: options }),
        signal,
      )) {
        for (const { type, object } of batch.filter(Boolean).map(line => JSON.parse(line))) {
          if (type === 'ERROR') throw new ApiError(object.code, object.message);
          resourceVersion = object.metadata.resourceVersion;
          for (const row of type === 'BOOKMARK' ? [] : rowsOf(object)) {
            delete row.object.metadata.managedFields;
            if (type === 'DELETED') list.rows.delete(keyOf(row));
            else list.rows.set(keyOf(row), row);
            notify();
          }
        }
      }
      await sleep(100);
    }
  }

  // After an outage the store may have been restored to an earlier revision.
  connection.addEventListener('offline', () => (resourceVersion = ''), { signal });

  (async () => {
    while (!signal.aborted) {
      let isListed = false;
      try {
        if (!resourceVersion || !watches) resourceVersion = await readAll();
        if (revision) return;
        isListed = true;
        await (watches ? watch() : sleep(5000));
      } catch (error) {
        if (signal.aborted) return;
        if (codeOf(error) !== 0) resourceVersion = '';
        if (isListed && codeOf(error) === 403) watches = false;
        const isFailure = !isListed && (list.state === 'loading' || !isTransient(error));
        if (isFailure) {
          Object.assign(list, { rows: new Map(), state: 'ready', error });
          notify();
        }
        await sleep(isFailure && !isTransient(error) ? 15_000 : resourceVersion ? 50 : 500);
        await whenOnline();
      }
    }
  })();
  return list;
}
