// An edit is sent as a merge patch of what the user changed, so other fields are never overwritten.
import { call, codeOf, pathOf } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { isMap } from '../core/format.js';
import { may } from '../core/rights.js';
import { draft, redraw } from '../core/route.js';
import { toYAML } from '../core/yaml.js';
import { button, card, empty, notice, toast } from '../widgets/basics.js';
import { ask } from '../widgets/dialog.js';
import { objectDiff } from '../widgets/diff.js';
import { editor } from '../widgets/editor.js';
import { affectsPods, planPreview } from '../widgets/plan.js';
import { rewindButton } from '../widgets/undo.js';

/**
 * Undefined if the two are equal.
 * @param {Json} before @param {Json} after @returns {Json}
 */
function mergePatch(before, after) {
  if (!isMap(before) || !isMap(after)) {
    return JSON.stringify(before) === JSON.stringify(after) ? undefined : (after ?? null);
  }
  /** @param {Json} map @param {string} key */
  const own = (map, key) => (Object.hasOwn(map, key) ? map[key] : undefined);
  const entries = Object.keys({ ...before, ...after })
    .map(key => [key, mergePatch(own(before, key), own(after, key))])
    .filter(([, value]) => value !== undefined);
  return entries.length ? Object.fromEntries(entries) : undefined;
}

/**
 * Without what changes by itself.
 * @param {Kind} kind @param {Json} object
 */
function editable(
  kind,
  { metadata: { managedFields, resourceVersion, generation, ...metadata }, ...rest },
) {
  if (kind.subresources.includes('status')) delete rest.status;
  return { apiVersion: rest.apiVersion, kind: rest.kind, metadata, ...rest };
}

/** @param {Subject} subject @param {Json} original @param {string} text */
async function review(subject, original, text) {
  const { kind, name } = subject;
  const path = pathOf(subject);
  const { items } = await call('/martlet/v1/parse', { method: 'POST', body: text });
  if (items.length !== 1) throw new Error('The text must contain exactly one object.');
  /** @param {Json} a @param {Json} b */
  const difference = (a, b) => mergePatch(editable(kind, a), editable(kind, b));
  if (
    kind.subresources.includes('status') &&
    items[0].status &&
    mergePatch(original.status, items[0].status)
  ) {
    throw new Error('The status belongs to the controller and cannot be edited here.');
  }
  const patch = difference(original, items[0]);
  if (!patch) return toast('Nothing has changed', 'warn');
  const base = await call(path);
  const preview = await call(path, {
    method: 'PATCH',
    body: patch,
    query: { dryRun: 'All', fieldValidation: 'Strict' },
  });
  const hasConflict = !!difference(original, base);
  const body = [
    hasConflict && [
      notice(
        'Conflict: someone else changed this object while you were editing. Your text is kept.',
      ),
      h('h3', '', 'Their changes'),
      objectDiff(editable(kind, original), editable(kind, base)),
      h('h3', '', 'Your changes on top of theirs'),
    ],
    difference(base, preview)
      ? objectDiff(editable(kind, base), editable(kind, preview))
      : notice('The edit has no effect.'),
    h(
      'p',
      'muted',
      'This is the result of a dry run on the server, with defaults and admission applied.',
    ),
    affectsPods(kind.id) && planPreview({ replace: true }, editable(kind, preview)),
  ];
  ask(
    { title: `Save ${name}?`, body, verb: hasConflict ? 'Save anyway' : 'Save', wide: true },
    async () => {
      for (let attempt = 1; ; attempt++) {
        const latest = await call(path);
        if (difference(base, latest)) {
          throw new Error(
            'Conflict: the object has changed since this preview. Your text is kept; cancel and review it again.',
          );
        }
        const metadata = { ...patch.metadata, resourceVersion: latest.metadata.resourceVersion };
        try {
          await call(path, { method: 'PATCH', body: { ...patch, metadata } });
          break;
        } catch (error) {
          if (codeOf(error) !== 409 || attempt === 5) throw error;
        }
      }
      draft.isDirty = false;
      redraw();
      return `Saved ${name}`;
    },
  );
}

/** @param {Page} page @param {Subject} subject */
export function editTab(page, subject) {
  async function open() {
    const { kind, object } = subject;
    const readOnly =
      !!page.revision || !kind.verbs.includes('patch') || !(await may('patch', subject));
    const view = await editor(`${toYAML({ ...editable(kind, object), ...object })}\n`, readOnly);
    return [
      !readOnly &&
        h(
          'div',
          'toolbar',
          h('span', 'muted grow', 'You see the result of a dry run before anything is saved.'),
          subject.namespace && rewindButton('Rewind namespace', subject.namespace),
          button('Reload', redraw),
          button(
            'Review changes',
            () => view.attempt(() => review(subject, object, view.text())),
            'primary',
          ),
        ),
      view.element,
    ];
  }
  if (subject.kind.id !== 'secrets') return open();
  const element = h('div', 'stack');
  fill(
    element,
    card(
      '',
      empty(
        'This YAML contains secret values',
        button('Show values', async () => fill(element, await open())),
        'lock',
      ),
    ),
  );
  return element;
}
