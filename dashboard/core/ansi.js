// The colours of a log. Escape sequences only choose among fixed properties, and the rest is text.

/**
 * @typedef {{color?: string, background?: string, bold?: boolean, dim?: boolean,
 *   italic?: boolean, underline?: boolean, inverse?: boolean}} Pen
 * @typedef {{text: string, pen: Pen}} Run
 */

/** Each run becomes an element, so a line's later changes of colour are ignored. */
const runsMax = 100;
/** Readable on the console's dark background, so black is grey. */
const palette = (
  '#6b7489 #ff7b85 #62d394 #f0bd5e #7fa6ff #d99bff #55c7d6 #dbe0ea ' +
  '#8c95aa #ffa3aa #8fe8b5 #ffd98c #a8c2ff #e8c0ff #8be0eb #ffffff'
).split(' ');
/** A control sequence, a command such as a title or a link, or another escape or control code. */
const escapes =
  /\x1b\[([0-?]*)[ -/]*([@-~]?)|\x1b[\]PX^_][^\x07\x1b]*(?:\x1b\\)?|\x1b[ -/]*[0-~]?|[\0-\x08\x0b-\x1f\x7f]/g;
/** @type {Record<number, Pen | undefined>} */
const switches = {
  1: { bold: true },
  2: { dim: true },
  3: { italic: true },
  4: { underline: true },
  7: { inverse: true },
  22: { bold: false, dim: false },
  23: { italic: false },
  24: { underline: false },
  27: { inverse: false },
  39: { color: undefined },
  // Black, as the console is.
  40: { background: undefined },
  49: { background: undefined },
};

/** @param {number[]} parts */
const rgb = parts =>
  parts.length === 3 && parts.every(part => part <= 255) ? `rgb(${parts})` : undefined;

/** @param {number} index One of 256. */
function indexed(index) {
  if (index < 16) return palette[index];
  if (index >= 232) return rgb(Array(3).fill((index - 232) * 10 + 8));
  const steps = [36, 6, 1].map(unit => Math.floor((index - 16) / unit) % 6);
  return rgb(steps.map(step => step && 55 + step * 40));
}

/** @param {Pen} pen @param {string} parameters Of one "select graphic rendition" sequence. */
function changed(pen, parameters) {
  const codes = parameters.split(';', 32);
  let next = { ...pen };
  while (codes.length) {
    const [code, ...own] = (codes.shift() ?? '').split(':').map(Number);
    const key = [3, 9].includes(Math.floor(code / 10)) ? 'color' : 'background';
    if (code === 0) next = {};
    else if (switches[code]) Object.assign(next, switches[code]);
    else if ([38, 48, 58].includes(code)) {
      const [mode, ...values] = own.length
        ? own
        : codes.splice(0, codes[0] === '5' ? 2 : 4).map(Number);
      // 58 is the colour of underlines.
      if (code !== 58) next[key] = mode === 5 ? indexed(values[0]) : rgb(values.slice(-3));
    } else if ([3, 4, 9, 10].includes(Math.floor(code / 10)) && code % 10 < 8) {
      next[key] = palette[(code % 10) + (code >= 90 ? 8 : 0)];
    }
  }
  return next;
}

/**
 * Splits the lines of one stream into runs. A colour lasts from one line to the next.
 * @returns {(line: string) => Run[]}
 */
export function colourReader() {
  /** @type {Pen} */
  let pen = {};
  return line => {
    /** @type {Run[]} */
    const runs = [];
    /** @param {string} text */
    function add(text) {
      const last = runs.at(-1);
      if (last && (last.pen === pen || runs.length === runsMax)) last.text += text;
      else if (text) runs.push({ text, pen });
    }
    let start = 0;
    for (const { 0: whole, 1: parameters, 2: command, index = 0 } of line.matchAll(escapes)) {
      add(line.slice(start, index));
      start = index + whole.length;
      if (command === 'm' && /^[\d;:]*$/.test(parameters)) pen = changed(pen, parameters);
    }
    add(line.slice(start));
    return runs;
  };
}
