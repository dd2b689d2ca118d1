// Goes to a page, a kind, or an object by its name.
import { call, isTransient, pathOf } from '../core/api.js';
import { coalesced, h, refresh } from '../core/dom.js';
import { items } from '../core/format.js';
import { kinds } from '../core/kinds.js';
import { href, objectHref, route } from '../core/route.js';
import { searchBox } from './basics.js';
import { modal } from './dialog.js';

const namesMax = 20_000;

/** @param {Element[]} elements @param {number} step */
export function moveFocus(elements, step) {
  const next = elements[elements.findIndex(one => one === document.activeElement) + step];
  if (next instanceof HTMLElement) next.focus();
}

/**
 * The API cannot search, so this lists the names in the chosen namespace, a few kinds at a time.
 * @param {string[]} ids @param {AbortSignal} signal @param {() => void} changed
 */
function nameIndex(ids, signal, changed) {
  const accept = 'application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1';
  const scope = route().query.get('ns') ?? '';
  const waiting = ids.flatMap(id => kinds.get(id) ?? []);
  const index = {
    /** @type {{kind: Kind, name: string, namespace?: string}[]} */
    objects: [],
    left: waiting.length,
    /** @type {string[]} */
    incomplete: [],
  };
  /** @param {Kind} kind */
  async function read(kind) {
    let next = '';
    for (let count = 0; count < namesMax; count += 2000) {
      const query = { limit: 2000, continue: next };
      const list = await call(pathOf({ kind, namespace: scope }), { accept, query, signal });
      for (const { metadata } of items(list.items))
        index.objects.push({ kind, name: metadata.name, namespace: metadata.namespace });
      if (!(next = list.metadata.continue)) return;
    }
    index.incomplete.push(kind.title);
  }
  async function work() {
    for (let kind; (kind = waiting.shift()) && !signal.aborted; ) {
      const { title } = kind;
      await read(kind).catch(error => isTransient(error) && index.incomplete.push(title));
      index.left--;
      changed();
    }
  }
  for (let count = 0; count < 4; count++) work();
  return index;
}

/** @param {string[][]} pages Each a path and a title. @param {string[]} searched Kinds. */
export function goTo(pages, searched) {
  const results = h('div', 'results');
  const input = searchBox('Go to a page, kind or name', '', draw);
  const closed = new AbortController();
  /** @type {ReturnType<typeof nameIndex> | undefined} */
  let index;
  /** @param {string} target @param {string} title @param {string} detail */
  const link = (target, title, detail) =>
    h(
      'a',
      { href: target, onclick: () => dialog.close() },
      h('span', 'clip', title),
      h('span', 'muted clip', detail),
    );
  function draw() {
    const word = input.value.trim().toLowerCase();
    const targets = [
      ...pages.map(([path, title]) => ({ path, title, group: 'page', names: [''] })),
      ...[...kinds.values()].map(kind => ({
        ...kind,
        path: `/r/${kind.id}`,
        names: [...kind.shortNames, kind.id],
      })),
    ];
    const found = new Set([
      ...targets.filter(one => one.names.includes(word)),
      ...targets.filter(one => one.title.toLowerCase().startsWith(word)),
      ...targets.filter(one => `${one.title} ${one.group}`.toLowerCase().includes(word)),
    ]);
    if (word) index ??= nameIndex(searched, closed.signal, coalesced(draw, 50));
    const objects = ((word && index?.objects) || [])
      .filter(one => one.name.toLowerCase().includes(word))
      .sort((a, b) => a.name.length - b.name.length || a.kind.id.localeCompare(b.kind.id));
    const shown = [...found].slice(0, objects.length ? 4 : 10);
    const room = 12 - shown.length;
    const remarks = [
      !!word && !!index?.left && 'Searching…',
      objects.length > room && `${(objects.length - room).toLocaleString()} more objects match`,
      !!index?.incomplete.length && `Not all ${index.incomplete.join(', ')} were searched`,
      !found.size && !objects.length && !index?.left && 'No match',
    ];
    refresh(
      results,
      shown.map(({ path, title, group }) => link(href(path), title, group)),
      objects
        .slice(0, room)
        .map(one =>
          link(
            objectHref(one.kind.id, one),
            one.name,
            one.kind.kind + (one.namespace ? ` in ${one.namespace}` : ''),
          ),
        ),
      remarks.map(text => text && h('p', 'muted', text)),
    );
  }
  const dialog = modal('Go to', [input, results], 'palette');
  dialog.addEventListener('close', () => closed.abort());
  dialog.onkeydown = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) moveFocus([input, ...results.querySelectorAll('a')], step);
    else if (event.key === 'Enter' && event.target === input) results.querySelector('a')?.click();
    else return;
    event.preventDefault();
  };
  draw();
}
