import { call } from '../core/api.js';
import { h } from '../core/dom.js';
import { counted, dateTime } from '../core/format.js';
import { redraw, withQuery } from '../core/route.js';
import {
  age,
  button,
  card,
  checkbox,
  deferred,
  empty,
  field,
  heading,
  icon,
  objectLink,
  table,
} from '../widgets/basics.js';
import { changeList } from '../widgets/diff.js';
import { undo } from '../widgets/undo.js';

/** @param {Page} page */
export function changesPage(page) {
  const { query, namespace, signal } = page;
  const from = h('input', { value: query.get('from') ?? '10m', required: true });
  const to = h('input', { value: query.get('to') ?? query.get('at') ?? '', placeholder: 'now' });
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    history.pushState(null, '', withQuery({ from: from.value.trim(), to: to.value.trim() }));
    redraw();
  }
  /** @param {Json} point */
  const describe = ({ time, revision }) => `${time ? dateTime(time) : ''} (revision ${revision})`;
  return [
    heading('Changes', `What changed in ${namespace || 'the cluster'} between two points in time`),
    h(
      'form',
      { class: 'toolbar', onsubmit },
      field('From', from),
      field('To', to),
      h('button', 'button', 'Compare'),
      h('span', 'muted', 'A duration such as 2h, a revision, or an RFC 3339 time'),
    ),
    deferred(page, async () => {
      const result = await call('/martlet/v1/diff', {
        signal,
        query: { namespace, from: from.value, to: to.value, limit: 1000 },
      });
      return [
        h(
          'p',
          'muted',
          `${counted(result.items.length, 'object')} changed from ${describe(result.from)} to ${describe(result.to)}`,
        ),
        changeList(result, true),
        !result.items.length && card('', empty('No changes', '', 'changes')),
      ];
    }),
  ];
}

/** @param {Page} page */
export function deletedPage(page) {
  const { namespace, signal, revision } = page;
  const owned = page.query.has('owned');
  return [
    heading(
      'Recently deleted',
      'Objects can be restored for as long as history is retained',
      checkbox('Include dependents', owned, checked => {
        location.hash = withQuery({ owned: checked });
      }),
      button('Refresh', redraw),
    ),
    deferred(page, async () => {
      /** @type {{items: Change[]}} */
      const { items } = await call('/martlet/v1/deleted', { signal, query: { namespace, owned } });
      if (!items.length) return card('', empty('Nothing was deleted', '', 'trash'));
      return card(
        '',
        table(
          ['Name', 'Kind', 'Namespace', 'Deleted', 'By', h('span', 'unseen', 'Action')],
          items.map(change => [
            objectLink(change.resource, change, 'timeline'),
            change.kind,
            change.namespace || '–',
            [age(change.time), change.time && ' ago'],
            change.user ?? '–',
            !revision &&
              button([icon('undo'), 'Restore'], () => undo(change, {}, redraw), 'small end'),
          ]),
        ),
      );
    }),
  ];
}
