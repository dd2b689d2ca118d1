import { call } from '../core/api.js';
import { coalesced, fill, h, refresh } from '../core/dom.js';
import { counted, dateTime } from '../core/format.js';
import { permitted } from '../core/rights.js';
import { button, card, checkbox, failure, icon, loading } from '../widgets/basics.js';
import { disclosure, fieldDiff, operationBadge } from '../widgets/diff.js';
import { undoObject } from '../widgets/undo.js';

/** @param {Page} page @param {Subject} subject */
export function timelineTab({ signal, revision: past }, subject) {
  const { kind, namespace, name } = subject;
  const query = {
    resource: kind.id,
    namespace,
    name,
    hideStatus: true,
    showSecrets: false,
    limit: 30,
    continue: past,
  };
  const [list, footer] = [h('ol', 'timeline'), h('div', 'muted', loading())];
  /**
   * Whether the user has opened or closed a revision's diff.
   * @type {Map<unknown, boolean>}
   */
  const opened = new Map();

  /** @param {Change} change @param {number} index */
  function entry(change, index) {
    const { operation, revision, fields, user, manager, time } = change;
    const verb = subject.object ? 'Revert' : 'Restore';
    /** @param {Child} text @param {Query} target */
    const action = (text, target) =>
      permitted(
        button(
          text,
          () => undoObject(verb, change, { ...target, showSecrets: query.showSecrets }),
          'small',
        ),
        (subject.object ? ['update', 'patch'] : ['create']).map(verb => [verb, subject]),
        'some',
      );
    const isEdit =
      operation === 'updated' && fields.some(field => !field.path.startsWith('status'));
    const details = disclosure(
      counted(fields.length, 'field'),
      () => fieldDiff(change),
      opened.get(revision) ?? (operation === 'updated' && !change.controller),
    );
    details.addEventListener('toggle', () => opened.set(revision, details.open));
    return h(
      'li',
      'card',
      h(
        'div',
        'toolbar',
        operationBadge(change),
        h('strong', '', user ?? 'Unknown author'),
        h(
          'span',
          'muted grow',
          [!change.controller && manager, time && dateTime(time), `revision ${revision}`]
            .filter(Boolean)
            .join(' · '),
        ),
        !past && [
          index > 0 &&
            (isEdit || ['created', 'retained'].includes(operation)) &&
            action('Go back to this version', { toRevision: revision }),
          subject.object
            ? isEdit && !change.controller && action([icon('undo'), 'Undo'], { revision })
            : operation === 'deleted' && action([icon('undo'), 'Restore'], { revision }),
        ],
      ),
      fields.length > 0 && details,
    );
  }

  let latest = 0;
  /** @param {Query} changes */
  async function read(changes = {}) {
    const number = ++latest;
    try {
      const result = await call('/martlet/v1/history', {
        signal,
        query: Object.assign(query, changes),
      });
      if (number !== latest) return;
      refresh(list, result.items.map(entry));
      refresh(
        footer,
        result.continue
          ? button('Show older changes', () => read({ limit: query.limit + 100 }))
          : result.oldest.time && `History is retained since ${dateTime(result.oldest.time)}.`,
        result.notes?.length > 0 && ` Note: ${result.notes.join('; ')}.`,
      );
    } catch (error) {
      fill(footer, card('', failure(error)));
    }
  }
  const later = coalesced(read, 150);
  subject.observe(() => (latest ? later() : read()));
  return [
    h(
      'div',
      'toolbar',
      checkbox('Show status updates', false, checked => read({ hideStatus: !checked })),
      kind.id === 'secrets' && checkbox('Show values', false, showSecrets => read({ showSecrets })),
    ),
    list,
    footer,
  ];
}
