import { codeOf, connection, isTransient } from '../core/api.js';
import { fill, h, svg } from '../core/dom.js';
import { dateTime, duration, toneOf } from '../core/format.js';
import { objectHref, past } from '../core/route.js';

const circle = 'M21 12a9 9 0 1 1-18 0 9 9 0 0 1 18 0';
const icons = {
  grid: 'M4 4h6v7H4zM14 4h6v4h-6zM14 12h6v8h-6zM4 15h6v5H4z',
  box: 'M12 3l8 4.5v9L12 21l-8-4.5v-9zM4 7.5l8 4.5 8-4.5M12 12v9',
  clock: `${circle}M12 7v5l3 2`,
  check: `${circle}M8 12l3 3 5-6`,
  alert: `${circle}M12 7v6M12 16.5v.1`,
  theme: `${circle}M12 3v18M12 8h7M12 12h9M12 16h7`,
  lock: 'M5 11h14v9H5zM8 11V8a4 4 0 0 1 8 0v3',
  changes: 'M3 12h4l3-8 4 16 3-8h4',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13',
  store: 'M4 6c0-4 16-4 16 0s-16 4-16 0v12c0 4 16 4 16 0V6M4 12c0 4 16 4 16 0',
  search: 'M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15 15l5 5',
  plus: 'M12 5v14M5 12h14',
  undo: 'M9 14L4 9l5-5M4 9h10a5.5 5.5 0 0 1 0 11h-3',
  rewind: 'M11 6l-8 6 8 6zM21 6l-8 6 8 6z',
  leave: 'M10 4H5v16h5M15 8l4 4-4 4M19 12H10',
  arrow: 'M4 12h16M15 7l5 5-5 5',
  wheel: `${circle}M14.5 12a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0M12 2v7.5M12 14.5V22M2 12h7.5M14.5 12H22`,
  menu: 'M4 6h16M4 12h16M4 18h16',
};

/** @param {keyof typeof icons} name */
export const icon = name =>
  svg(
    'svg',
    { class: 'icon', viewBox: '0 0 24 24', 'aria-hidden': 'true' },
    svg('path', { d: icons[name] }),
  );

/** @param {string} text @param {Tone} tone */
export const badge = (text, tone = toneOf(text)) => h('span', `badge ${tone}`, text);

/** @param {Child} text @param {Tone} tone */
export const notice = (text, tone = 'warn') =>
  h(
    'div',
    { class: `notice ${tone}`, role: tone === 'bad' && 'alert' },
    icon('alert'),
    h('div', '', text),
  );

/** @param {unknown} error */
export const messageOf = error => (error instanceof Error ? error.message : String(error));

/** @param {string} text @param {Tone} tone */
export function toast(text, tone = 'good') {
  const element = h(
    'div',
    `toast ${tone}`,
    icon(tone === 'good' ? 'check' : 'alert'),
    h('span', '', text),
  );
  document.getElementById('toasts')?.append(element);
  setTimeout(() => element.remove(), tone === 'good' ? 4000 : 10_000);
}

/**
 * Ignores clicks while its action runs.
 * @param {Child} text @param {() => unknown} action
 */
export function button(text, action, style = '') {
  const element = h('button', { type: 'button', class: `button ${style}` }, text);
  element.onclick = async () => {
    if (element.hasAttribute('aria-busy')) return;
    element.setAttribute('aria-busy', 'true');
    try {
      await action();
    } catch (error) {
      toast(messageOf(error), 'bad');
    }
    element.removeAttribute('aria-busy');
  };
  return element;
}

/** @param {keyof typeof icons} name @param {string} title @param {() => unknown} onclick */
export const iconButton = (name, title, onclick) =>
  h('button', { class: `button quiet ${name}`, title, 'aria-label': title, onclick }, icon(name));

let fieldCount = 0;

/** @param {string} text @param {HTMLElement} control */
export function field(text, control, hint = '') {
  control.id = `field-${++fieldCount}`;
  if (hint) control.setAttribute('aria-describedby', `${control.id}-hint`);
  return h(
    'div',
    'field',
    h('label', { for: control.id }, text),
    control,
    hint && h('small', { id: `${control.id}-hint` }, hint),
  );
}

/** @param {string} text @param {boolean} checked @param {(checked: boolean) => unknown} changed */
export const checkbox = (text, checked, changed) =>
  h(
    'label',
    'check',
    h('input', { type: 'checkbox', checked, onchange: event => changed(event.target.checked) }),
    text,
  );

/**
 * @param {string[][]} options Each a value and, if it differs, its text.
 * @param {string} chosen @param {(value: string) => unknown} [changed]
 */
export const select = (options, chosen, changed) =>
  h(
    'select',
    { onchange: event => changed?.(event.target.value) },
    options.map(([value, text]) =>
      h('option', { value, selected: value === chosen }, text ?? value),
    ),
  );

/** @param {string} text @param {string} value @param {() => unknown} oninput */
export const searchBox = (text, value, oninput) =>
  h('input', { type: 'search', placeholder: text, 'aria-label': text, value, oninput });

/** @param {Child} title @param {Child} detail @param {Child[]} actions */
export const heading = (title, detail, ...actions) =>
  h(
    'header',
    'heading',
    h('div', '', h('h1', '', title), h('p', 'muted', detail)),
    h('div', 'toolbar', actions),
  );

/** @param {Child} title @param {Child[]} body */
export const card = (title, ...body) => h('section', 'card', title && h('h2', '', title), body);

/** @param {string} title @param {Child} value @param {Child} detail @param {string} [href] */
export const tile = (title, value, detail, href) =>
  h(
    href ? 'a' : 'div',
    { class: 'card tile', href },
    h('span', 'muted', title),
    h('strong', '', value),
    h('div', 'muted', detail),
  );

/** @param {Child} title Of its column. @param {Child} content */
export const tableCell = (title, content) =>
  h('td', { 'data-title': typeof title === 'string' && title }, content);

/**
 * With the style `records`, a phone shows each row as a block that starts with its status.
 * @param {Child[]} titles @param {Child[][]} rows
 */
export const table = (titles, rows, style = '') =>
  h(
    'div',
    'scroll',
    h(
      'table',
      style,
      h(
        'thead',
        '',
        h(
          'tr',
          '',
          titles.map(title => h('th', { scope: 'col' }, title)),
        ),
      ),
      h(
        'tbody',
        '',
        rows.map(row =>
          h(
            'tr',
            '',
            row.map((cell, index) => tableCell(titles[index], cell)),
          ),
        ),
      ),
    ),
  );

/**
 * A table cell that may wrap.
 * @param {Child} text
 */
export const prose = text => h('div', 'prose', text);

/** @param {string} id @param {{namespace?: string, name: string}} object */
export const objectLink = (id, object, tab = '') =>
  h('a', { href: objectHref(id, object, tab) }, object.name);

/**
 * A link to another site, or plain text without a URL.
 * @param {string} text @param {string} [href]
 */
export const siteLink = (text, href) =>
  href ? h('a', { href, target: '_blank', rel: 'noopener noreferrer' }, text) : text;

/** @param {string[][]} links Each a title and a URL. @param {string} current */
export const tabs = (links, current) =>
  h(
    'nav',
    { class: 'tabs', 'aria-label': 'Views' },
    links.map(([title, href]) =>
      h('a', { href, 'aria-current': title === current && 'page' }, title),
    ),
  );

export const loading = () =>
  h('div', { class: 'state', role: 'status' }, h('span', 'spinner'), 'Loading…');

/** @param {string} title @param {Child} detail @param {keyof typeof icons} symbol */
export const empty = (title, detail = '', symbol = 'box') =>
  h('div', 'state', icon(symbol), h('strong', '', title), detail && h('p', '', detail));

/** @param {unknown} error */
export function failure(error) {
  /** @type {Record<number, string>} */
  const titles = {
    0: 'Disconnected',
    403: 'Forbidden',
    404: 'Not found',
    410: 'No longer available',
  };
  const code = codeOf(error);
  return empty(
    titles[code] ?? 'Cannot load this',
    messageOf(error),
    code === 403 ? 'lock' : 'alert',
  );
}

/**
 * What to show in place of a list that is not there yet.
 * @param {LiveList} list
 */
export const pending = list =>
  list.error ? failure(list.error) : list.state === 'loading' && loading();

/**
 * Content that loads once, or again after a lost connection.
 * @param {Page} page @param {() => Promise<Child>} make
 */
export function deferred({ signal }, make) {
  const element = h('div', 'stack', loading());
  const run = () =>
    make().then(
      content => fill(element, content),
      error => {
        fill(element, card('', failure(error)));
        if (!isTransient(error)) return;
        connection.addEventListener('online', () => setTimeout(run, 500), { once: true, signal });
      },
    );
  run();
  return element;
}

/** @param {string} time */
const since = time => duration((past.time || Date.now()) - Date.parse(time));

/**
 * An age that keeps counting.
 * @param {string} [time]
 */
export const age = time =>
  time ? h('time', { datetime: time, title: dateTime(time) }, since(time)) : '–';

setInterval(() => {
  for (const element of document.hidden ? [] : document.querySelectorAll('time')) {
    const text = since(element.dateTime);
    if (element.textContent !== text) element.textContent = text;
  }
}, 1000);
