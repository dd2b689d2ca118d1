import { call } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { counted, dateTime } from '../core/format.js';
import { permitted, undoRights } from '../core/rights.js';
import { href, redraw, withQuery } from '../core/route.js';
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
  notice,
  objectLink,
  table,
  tabs,
} from '../widgets/basics.js';
import { changeList, operationBadge } from '../widgets/diff.js';
import { rewindButton, undoChange, undoObject } from '../widgets/undo.js';
import { valueLoader } from '../widgets/values.js';

const objectsShownMax = 6;

/** @param {Page} page @param {Action} action @param {(object: Action['objects'][0]) => Child} values */
function actionCard({ namespace, revision: past }, action, values) {
  const own = action.objects.filter(one => !one.helmRecord);
  const objects = own.length ? own : action.objects;
  const unlisted = action.count - action.objects.length;
  const lines = objects.map(one => [
    h(
      'div',
      'toolbar written',
      operationBadge(one),
      h('span', 'muted', one.kind),
      objectLink(one.resource, one, 'timeline'),
      !namespace && one.namespace && h('span', 'muted', `in ${one.namespace}`),
    ),
    one.operation === 'updated' && values(one),
  ]);
  const rest = lines.slice(objectsShownMax);
  const homes = new Set(objects.map(one => one.namespace).filter(Boolean));
  const home = namespace || (homes.size === 1 ? [...homes][0] : '');
  return h(
    'li',
    'card',
    h(
      'div',
      'toolbar',
      h('strong', '', action.command),
      h(
        'span',
        'muted grow byline',
        `${action.user}${action.program ? ' (program)' : ''} · ${dateTime(action.time)} · change ${action.revision}`,
      ),
      !past && [
        rewindButton('Rewind to before', home, action.before, 'small'),
        permitted(
          button([icon('undo'), 'Undo'], () => undoChange(action), 'small'),
          undoRights(action.objects),
        ),
      ],
    ),
    lines.slice(0, objectsShownMax),
    rest.length > 0 &&
      h(
        'details',
        '',
        h('summary', '', `${rest.length + unlisted} more`),
        rest,
        unlisted > 0 && h('p', 'muted', `and ${counted(unlisted, 'object')} not listed`),
      ),
  );
}

/** @param {Page} page */
function actionList(page) {
  const { query, namespace, signal, revision } = page;
  const until = query.get('until');
  const [list, footer] = [h('ol', 'timeline'), h('div', 'muted')];
  const loadValues = valueLoader(signal);
  /** @type {Map<string, number>} For each object, the revision before its last listed action. */
  const ends = new Map();
  /** The revision at which the list starts. */
  let newest = 0;
  /** @param {Action} action */
  function entry(action) {
    /** @param {Action['objects'][0]} object */
    const key = ({ resource, namespace, name }) => `${resource} ${namespace}/${name}`;
    const element = actionCard(page, action, one =>
      loadValues(action, one, ends.get(key(one)) ?? newest),
    );
    for (const one of action.objects) ends.set(key(one), action.before);
    return element;
  }
  /** @param {number} end */
  async function read(end) {
    const result = await call('/martlet/v1/changes', {
      signal,
      query: { namespace, since: 0, until: end, limit: 30 },
    });
    list.append(...result.items.map(entry));
    fill(
      footer,
      result.continue
        ? button('Show older changes', () => read(result.continue))
        : result.since.time && `History is retained since ${dateTime(result.since.time)}.`,
    );
  }
  return [
    until &&
      notice(
        [
          `The last changes before ${Date.parse(until) ? dateTime(until) : until}. `,
          h('a', { href: withQuery({ until: '' }), class: 'causes' }, 'Show the latest'),
        ],
        'info',
      ),
    deferred(page, async () => {
      const query = { at: until ?? revision };
      newest = (await call('/martlet/v1/revision', { query, signal })).revision;
      await read(newest);
      return [list.firstChild ? list : card('', empty('No changes', '', 'changes')), footer];
    }),
  ];
}

/** @param {Page} page */
export function changesPage(page) {
  const { query, namespace, revision } = page;
  const isComparison = query.has('from');
  return [
    heading(
      'Changes',
      `What people and pipelines did in ${namespace || 'the cluster'}`,
      button('Refresh', redraw),
      !revision && rewindButton('Rewind', namespace),
    ),
    tabs(
      [
        ['Actions', href('/changes')],
        ['Compare two times', href('/changes', { from: '10m' })],
      ],
      isComparison ? 'Compare two times' : 'Actions',
    ),
    isComparison ? comparison(page) : actionList(page),
  ];
}

/** @param {Page} page */
function comparison(page) {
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
              permitted(
                button(
                  [icon('undo'), 'Restore'],
                  () => undoObject('Restore', change, {}, redraw),
                  'small end',
                ),
                undoRights([change]),
              ),
          ]),
          'records',
        ),
      );
    }),
  ];
}
