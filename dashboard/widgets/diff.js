import { h } from '../core/dom.js';
import { capitalized, counted, decoded } from '../core/format.js';
import { toYAML } from '../core/yaml.js';
import { badge, notice, objectLink } from './basics.js';

/**
 * Lines marked `-`, `+` or ` `, by longest common subsequence.
 * @param {string[]} before @param {string[]} after
 */
function compare(before, after) {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [old, next] = [before, after].map(lines => lines.slice(head, lines.length - tail));
  const width = next.length + 1;
  // Without the table, a very large change shows as removed and added whole.
  const common = new Uint16Array(old.length * width < 4e6 ? (old.length + 1) * width : 0);
  for (let i = common.length ? old.length - 1 : -1; i >= 0; i--) {
    for (let j = next.length - 1; j >= 0; j--) {
      const at = i * width + j;
      common[at] =
        old[i] === next[j]
          ? common[at + width + 1] + 1
          : Math.max(common[at + width], common[at + 1]);
    }
  }
  const result = before.slice(0, head).map(line => `  ${line}`);
  for (let i = 0, j = 0; i < old.length || j < next.length; ) {
    const at = i * width + j;
    if (old[i] === next[j]) {
      result.push(`  ${old[i++]}`);
      j++;
    } else if (j < next.length && (i === old.length || common[at + 1] > common[at + width])) {
      result.push(`+ ${next[j++]}`);
    } else {
      result.push(`- ${old[i++]}`);
    }
  }
  return result.concat(before.slice(before.length - tail).map(line => `  ${line}`));
}

/** @param {string[]} marked */
function draw(marked) {
  const shown = marked.map((_, index) =>
    marked.slice(Math.max(0, index - 3), index + 4).some(line => line[0] !== ' '),
  );
  return marked.map((line, index) =>
    shown[index]
      ? h(line[0] === '+' ? 'ins' : line[0] === '-' ? 'del' : 'div', '', line)
      : shown[index - 1] !== false && h('div', 'muted', '  ⋯'),
  );
}

/** @param {Json} value */
const linesOf = value =>
  value === undefined
    ? []
    : (value && typeof value === 'string' ? value : toYAML(value)).split('\n');

/** @param {Json} before @param {Json} after */
export const objectDiff = (before, after) =>
  h('div', 'diff', draw(compare(linesOf(before), linesOf(after))));

/** @param {Change} change */
export function fieldDiff({ fields, resource }) {
  return h(
    'div',
    'diff',
    fields.map(({ path, before, after }) => {
      const isEncoded = resource === 'secrets' && path.startsWith('data.');
      const [old, next] = [before, after].map(value =>
        linesOf(isEncoded && value ? decoded(value) : value),
      );
      if (old.length > 1 || next.length > 1) {
        const [left, right] = [old, next].map(lines => lines.map(line => `  ${line}`));
        return [h('div', '', `  ${path}:`), draw(compare(left, right))];
      }
      return [
        old.map(line => h('del', '', `- ${path}: ${line}`)),
        next.map(line => h('ins', '', `+ ${path}: ${line}`)),
      ];
    }),
  );
}

/** @param {Change} change */
function outline({ operation, fields }) {
  if (operation !== 'updated') return fields.length > 0 && counted(fields.length, 'field');
  return [...new Set(fields.map(({ path }) => path.replace(/^status\..*/, 'status')))].join(', ');
}

/** @type {Record<string, Tone>} */
const tones = {
  created: 'good',
  updated: 'info',
  replaced: 'info',
  deleting: 'warn',
  deleted: 'bad',
};

/** @param {{operation: string}} change */
export const operationBadge = ({ operation }, isDone = true) =>
  badge(
    capitalized(isDone ? operation : operation.replace(/(?<=[tc]e)d$/, '')),
    tones[operation] ?? 'plain',
  );

/**
 * Builds its content when it is first opened.
 * @param {Child} summary @param {() => Child} content @param {boolean} open
 */
export function disclosure(summary, content, open) {
  const element = h('details', { open }, h('summary', '', summary));
  const expand = () => element.children.length > 1 || element.append(h('div', 'stack', content()));
  element.ontoggle = expand;
  if (open) expand();
  return element;
}

const notesMax = 10;

/**
 * @param {string[]} notes The server's, which may start with a name such as `pod/web`.
 * @param {'warn' | 'bad'} tone
 */
export function noteList(notes, tone = 'warn') {
  /** @param {string[]} part */
  const lines = part =>
    part.map(note => h('p', '', `${/^\S+\//.test(note) ? note : capitalized(note)}.`));
  const rest = notes.slice(notesMax);
  return (
    notes.length > 0 &&
    notice(
      [
        lines(notes.slice(0, notesMax)),
        rest.length > 0 &&
          disclosure(counted(rest.length, 'more note'), () => h('div', '', lines(rest)), false),
      ],
      tone,
    )
  );
}

/**
 * The result of a diff, or the preview of an undo or an apply.
 * @param {{items: Change[], notes: string[]}} result
 */
export const changeList = ({ items, notes }, isDone = false) => [
  noteList(notes),
  items.length > 0 &&
    h(
      'div',
      'card changes',
      items.map(change =>
        disclosure(
          [
            operationBadge(change, isDone),
            h('span', 'muted', change.kind),
            h('strong', '', change.name),
            h('span', 'muted grow', change.namespace),
            h('span', 'muted clip paths', outline(change)),
            change.user && h('span', 'clip', `by ${change.user}`),
          ],
          () => [
            fieldDiff(change),
            isDone &&
              h('p', 'muted', 'Timeline of ', objectLink(change.resource, change, 'timeline')),
          ],
          items.length === 1 || (!isDone && change.operation === 'updated' && items.length <= 10),
        ),
      ),
    ),
];
