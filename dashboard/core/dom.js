// All markup is built here. Strings become text nodes, never HTML.

/** @param {Child} child @returns {Node[]} */
function nodes(child) {
  if (Array.isArray(child)) return child.flatMap(nodes);
  if (child instanceof Node) return [child];
  return child === false || child == null || child === '' ? [] : [new Text(String(child))];
}

/** @typedef {Record<string, string | number | boolean | undefined | ((event: any) => unknown)>} Attributes */

/**
 * @template {Element} E
 * @param {E} element @param {Attributes | string} attributes @param {Child} children
 */
function build(element, attributes, children) {
  const all = typeof attributes === 'string' ? { class: attributes || undefined } : attributes;
  for (const [name, value] of Object.entries(all)) {
    if (typeof value === 'function') element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value !== undefined) element.setAttribute(name, String(value));
  }
  for (const node of nodes(children)) element.append(node);
  return element;
}

/**
 * A string in place of the attributes is the class.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag @param {Attributes | string} attributes @param {Child[]} children
 */
export function h(tag, attributes = '', ...children) {
  return build(document.createElement(tag), attributes, children);
}

/** @param {string} tag @param {Attributes} attributes @param {Child[]} children */
export function svg(tag, attributes, ...children) {
  return build(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
}

/** @param {Element} parent @param {Child[]} children */
export function fill(parent, ...children) {
  parent.replaceChildren(...nodes(children));
}

/**
 * Like `fill`, but keeps the focus, and children that look the same along with their listeners.
 * @param {Element} parent @param {Child[]} children
 */
export function refresh(parent, ...children) {
  const focused = document.activeElement;
  const wanted = nodes(children);
  wanted.forEach((node, index) => {
    const old = parent.childNodes[index];
    if (!old) parent.append(node);
    else if (!old.isEqualNode(node)) old.replaceWith(node);
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild?.remove();
  if (!focused || focused.isConnected) return;
  const twin = [...parent.querySelectorAll(focused.tagName)].find(
    other =>
      other.textContent === focused.textContent &&
      ['href', 'aria-label'].every(name => other.getAttribute(name) === focused.getAttribute(name)),
  );
  if (twin instanceof HTMLElement) twin.focus({ preventScroll: true });
}

/** @type {Map<string, Promise<unknown>>} */
const loaded = new Map();

/**
 * Loads a library's script or style sheet once.
 * @param {string} path @returns {Promise<unknown>}
 */
export function load(path, retries = 3) {
  const promise =
    loaded.get(path) ??
    new Promise((onload, reject) => {
      const onerror = () => {
        loaded.delete(path);
        if (retries > 0) return onload(load(path, retries - 1));
        reject(new Error(`Cannot load ${path}. The server needs libjs-codemirror and node-xterm.`));
      };
      document.head.prepend(
        path.endsWith('.css')
          ? h('link', { rel: 'stylesheet', href: path, onload, onerror })
          : h('script', { src: path, onload, onerror }),
      );
    });
  loaded.set(path, promise);
  return promise;
}

/**
 * Merges bursts of calls into one.
 * @param {() => void} action
 */
export function coalesced(action, milliseconds = 16) {
  let timer = 0;
  return () => {
    if (timer) return;
    timer = setTimeout(() => {
      timer = 0;
      action();
    }, milliseconds);
  };
}
