// A searchable view of the last lines of one or several logs.
import { coalesced, fill, h } from '../core/dom.js';
import { counted } from '../core/format.js';
import { remember } from '../core/route.js';
import { searchBox } from './basics.js';

export const linesMax = 5000;

/** @typedef {import('../core/ansi.js').Run} Run */
/** @typedef {{source: string, label: string, time: number, runs: Run[]}} Line */

/** @param {Run[]} runs */
const textOf = runs => runs.map(run => run.text).join('');

/** @param {Run['pen']} pen @param {Child} content */
function painted({ color, background, inverse, ...styles }, content) {
  const classes = Object.entries(styles).flatMap(([name, isOn]) => (isOn ? name : []));
  if (!color && !background && !inverse && !classes.length) return content;
  const element = h('span', classes.join(' '), content);
  const [ink, paper] = inverse ? [background, color ?? '#dbe0ea'] : [color, background];
  // The named colours are light, so dark text is what can be read on them.
  element.style.color = paper?.startsWith('#') ? '#0d1017' : (ink ?? '');
  element.style.backgroundColor = paper ?? '';
  return element;
}

/**
 * @param {Run[]} runs
 * @param {RegExp} [pattern] Has one group. Its matches are marked, also across colours.
 */
export function logLine(runs, pattern, label = '') {
  /** Every second piece is a match. */
  const pieces = pattern ? textOf(runs).split(pattern) : [textOf(runs)];
  let index = 0;
  const spans = runs.map(({ text, pen }) => {
    const content = [];
    for (let left = text.length; left > 0; ) {
      const part = pieces[index].slice(0, left);
      content.push(index % 2 ? h('mark', '', part) : part);
      left -= part.length;
      pieces[index] = pieces[index].slice(part.length);
      if (!pieces[index]) index++;
    }
    return painted(pen, content);
  });
  return h('div', '', label && h('span', 'source', `${label} `), spans.length ? spans : ' ');
}

/** @param {Page} page */
export function logView({ query }) {
  const output = h('div', {
    class: 'console logs',
    role: 'log',
    tabindex: 0,
    'aria-label': 'Log',
    'aria-live': 'off',
  });
  const count = h('span', 'muted grow', 'Loading…');
  /** @type {Line[]} */
  let log = [];
  /** How many lines at the end of the log are not drawn yet. */
  let fresh = 0;
  const input = searchBox('Search the log', query.get('q') ?? '', () => {
    remember({ q: input.value });
    fresh = Infinity;
    draw();
  });

  function draw() {
    const isAtEnd = output.scrollHeight - output.scrollTop - output.clientHeight < 40;
    const pattern = new RegExp(`(${input.value.replace(/[^\w\s]/g, '\\$&')})`, 'i');
    if (fresh >= log.length) fill(output);
    for (const { label, runs } of log.slice(Math.max(0, log.length - fresh))) {
      if (!input.value) output.append(logLine(runs, undefined, label));
      else if (pattern.test(textOf(runs))) output.append(logLine(runs, pattern, label));
    }
    fresh = 0;
    for (let surplus = output.childElementCount - linesMax; surplus > 0; surplus--)
      output.firstChild?.remove();
    fill(
      count,
      log.length
        ? counted(output.childElementCount, input.value ? 'matching line' : 'line')
        : 'No output',
    );
    if (isAtEnd) output.scrollTop = output.scrollHeight;
  }
  const later = coalesced(draw, 50);

  return {
    output,
    count,
    input,
    /**
     * Removes the lines of one source, or all.
     * @param {string} [source]
     */
    clear(source) {
      const kept = log.filter(line => source && line.source !== source);
      if (kept.length < log.length) [log, fresh] = [kept, Infinity];
      later();
    },
    /**
     * Sorting draws everything again, so a stream that is followed may be a second late.
     * @param {Line[]} lines
     */
    add(lines, isFollowing = false) {
      const isLate = lines[0]?.time < (log.at(-1)?.time ?? 0) - (isFollowing ? 1000 : 0);
      log = log.concat(lines);
      if (isLate) log.sort((a, b) => a.time - b.time);
      log = log.slice(-linesMax);
      fresh += isLate ? Infinity : lines.length;
      later();
    },
  };
}
