import { h, refresh } from '../core/dom.js';
import { lastSeen } from '../core/format.js';
import { kindOf, referencedKind } from '../core/kinds.js';
import { live, objectsOf } from '../core/live.js';
import { age, badge, card, empty, loading, objectLink, pending, prose, table } from './basics.js';

/** @param {Json} reference An owner or object reference. @param {string} [namespace] */
export function referenceLink(reference, namespace = reference.namespace) {
  const kind = referencedKind(reference);
  const { name } = reference;
  return [
    h('span', 'muted', `${reference.kind} `),
    kind ? objectLink(kind.id, { namespace: kind.namespaced ? namespace : '', name }) : name,
  ];
}

/**
 * The latest events of one object, or else of the page's namespace.
 * @param {Page} page @param {Subject} [subject]
 */
export function eventsCard(page, subject) {
  const body = h('div', '', loading());
  const name = subject?.name.replace(/[\\,=]/g, '\\$&');
  const fieldSelector =
    subject && `involvedObject.kind=${subject.kind.kind},involvedObject.name=${name}`;
  const { namespace } = subject ?? page;
  live(page, { kind: kindOf('events'), namespace, whole: true, query: { fieldSelector } }, list => {
    const rows = objectsOf(list)
      .sort((a, b) => b.metadata.resourceVersion - a.metadata.resourceVersion)
      .slice(0, subject ? 30 : 8)
      .map(event => [
        badge(event.reason ?? event.type, event.type === 'Warning' ? 'warn' : 'plain'),
        subject
          ? (event.source?.component ?? event.reportingComponent)
          : referenceLink(event.involvedObject),
        prose([event.message, event.count > 1 && h('span', 'muted', ` ×${event.count}`)]),
        age(lastSeen(event)),
      ]);
    refresh(
      body,
      pending(list) ||
        (rows.length
          ? table(
              ['Reason', subject ? 'Source' : 'Object', 'Message', 'Last seen'],
              rows,
              'records',
            )
          : empty('No recent events', '', 'changes')),
    );
  });
  return card(subject ? 'Events' : 'Recent events', body);
}
