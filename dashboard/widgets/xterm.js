// One interface over xterm.js 3, which Debian 12 has, and 5, which Debian 13 has.
import { h, load } from '../core/dom.js';

/** @type {Map<string, {exports: any}>} */
const instances = new Map();

/**
 * Runs one of xterm's CommonJS modules. Version 5 is a single one.
 * @param {string} path @returns {any}
 */
function run(path) {
  let instance = instances.get(path);
  if (!instance) {
    instances.set(path, (instance = { exports: {} }));
    xtermModules[`${path}.js`](
      name => run(new URL(name, `file://${path}`).pathname),
      instance.exports,
      instance,
    );
  }
  return instance.exports;
}

/**
 * Version 5 writes style elements and attributes, which the content security policy forbids. This
 * opens it with stand-ins that go through the CSS object model.
 * @param {any} terminal @param {HTMLElement} screen @param {AbortSignal} signal
 */
function openWithinPolicy(terminal, screen, signal) {
  const create = document.createElement.bind(document);
  const page = /** @type {any} */ (document);
  function standIn() {
    const sheet = /** @type {any} */ (new CSSStyleSheet());
    page.adoptedStyleSheets = [...page.adoptedStyleSheets, sheet];
    signal.addEventListener('abort', () => {
      page.adoptedStyleSheets = [...page.adoptedStyleSheets].filter(one => one !== sheet);
    });
    return Object.defineProperty(h('template'), 'textContent', {
      set: text => sheet.replaceSync(text),
    });
  }
  page.createElement = (/** @type {string} */ tag) => (tag === 'style' ? standIn() : create(tag));
  try {
    terminal.open(screen);
  } finally {
    delete page.createElement;
  }
  const rows = terminal._core._renderService?._renderer?.value?._rowFactory;
  if (!rows) return;
  /** @param {HTMLElement} element @param {string} style */
  rows._addStyle = (element, style) => (element.style.cssText += `${style};`);
}

/** @param {any} terminal @param {HTMLElement} screen */
function fit(terminal, screen) {
  const { _renderService: service, renderer, viewport } = terminal._core;
  const sizes = (service ?? renderer).dimensions;
  const width = sizes.css?.cell.width ?? sizes.actualCellWidth;
  const height = sizes.css?.cell.height ?? sizes.actualCellHeight;
  if (!width || !height) return;
  terminal.resize(
    Math.max(2, Math.floor((screen.clientWidth - viewport.scrollBarWidth) / width)),
    Math.max(1, Math.floor(screen.clientHeight / height)),
  );
}

export const loadTerminal = () => load('vendor/xterm-modules.js');

/**
 * Fills the screen with a terminal once that is in the page, which it needs to measure itself.
 * `loadTerminal` comes first.
 * @param {HTMLElement} screen @param {AbortSignal} signal Ends the terminal.
 * @param {{open: () => void, input: (text: string) => void, resize: () => void}} listeners
 * @returns {{cols: number, rows: number, write(text: string): void, focus(): void}}
 */
export function createTerminal(screen, signal, listeners) {
  const library = run('/xterm');
  const terminal = new (library.Terminal ?? library)({
    screenReaderMode: true,
    fontSize: 13,
    scrollback: 5000,
    theme: { background: '#0d1017', foreground: '#dbe0ea' },
    fontFamily: getComputedStyle(document.body).getPropertyValue('--mono'),
  });
  if (terminal.onData) {
    terminal.onData(listeners.input);
    terminal.onResize(listeners.resize);
  } else {
    terminal.on('data', listeners.input);
    terminal.on('resize', listeners.resize);
  }
  terminal.attachCustomKeyEventHandler(
    (/** @type {KeyboardEvent} */ event) => !(event.key === 'Tab' && event.shiftKey),
  );
  const observer = new ResizeObserver(() => {
    if (!screen.clientWidth) return;
    if (!terminal.element) {
      openWithinPolicy(terminal, screen, signal);
      listeners.open();
    }
    fit(terminal, screen);
  });
  observer.observe(screen);
  signal.addEventListener('abort', () => {
    observer.disconnect();
    terminal.dispose();
  });
  return terminal;
}
