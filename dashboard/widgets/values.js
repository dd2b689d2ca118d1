// The list of changes has no values, so those on screen are read from their objects' histories.
import { call } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { counted } from '../core/format.js';
import { fieldDiff } from './diff.js';

const fieldsMax = 8;

/**
 * What the writes of an action to one object come to. Empty if they are too far back to find.
 * @param {Action} action @param {Action['objects'][0]} object
 * @param {number} end A revision before the next action on the object.
 * @param {AbortSignal} signal
 */
async function fieldsOf(action, { resource, namespace, name }, end, signal) {
  /** @type {Map<string, Change['fields'][0]>} */
  const fields = new Map();
  /** @type {number | undefined} */
  let next = end;
  for (const limit of [3, 30, 300]) {
    const query = { resource, namespace, name, hideStatus: true, limit, continue: next };
    /** @type {{items: Change[], continue?: number}} */
    const result = await call('/martlet/v1/history', { query, signal });
    for (const { revision = 0, operation, user, manager, fields: own } of result.items) {
      const isOwn = user === action.user && manager?.toLowerCase() === action.manager.toLowerCase();
      if (revision <= action.before || operation !== 'updated' || !isOwn) continue;
      for (const field of own) {
        const later = fields.get(field.path) ?? field;
        fields.set(field.path, { ...later, before: field.before });
      }
    }
    next = result.continue;
    if (!next || next <= action.before) return [...fields.values()];
  }
  return [];
}

/**
 * Gives a function that replaces the paths of an update with its values, once they are in view.
 * @param {AbortSignal} signal
 */
export function valueLoader(signal) {
  /** @type {WeakMap<Element, () => Promise<void>>} */
  const loaders = new WeakMap();
  // The server runs only two such calls of a user at a time.
  let queue = Promise.resolve();
  const observer = new IntersectionObserver(entries => {
    for (const { target } of entries.filter(entry => entry.isIntersecting)) {
      observer.unobserve(target);
      queue = queue.then(loaders.get(target));
    }
  });
  signal.addEventListener('abort', () => observer.disconnect());
  /** @param {Action} action @param {Action['objects'][0]} object @param {number} end */
  return (action, object, end) => {
    const paths = h('code', 'muted', object.paths.join(', '));
    const element = h('div', 'written values', paths);
    loaders.set(element, async () => {
      try {
        const fields = await fieldsOf(action, object, end, signal);
        if (!fields.length) return;
        const rest = fields.length - fieldsMax;
        fill(
          element,
          fieldDiff({ ...object, fields: fields.slice(0, fieldsMax) }),
          rest > 0 && h('small', '', `${counted(rest, 'more field')} in its timeline`),
        );
      } catch (error) {
        if (error instanceof Error) element.append(h('small', '', ` No values: ${error.message}`));
      }
    });
    observer.observe(element);
    return element;
  };
}
