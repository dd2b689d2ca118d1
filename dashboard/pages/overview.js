import { call, codeOf, pathOf, poll } from '../core/api.js';
import { coalesced, h, refresh } from '../core/dom.js';
import { counted } from '../core/format.js';
import { condition, gatewayGroup, problemOf, storeProblems, workloads } from '../core/health.js';
import { kindOf, kinds } from '../core/kinds.js';
import { cellOf, live, objectsOf } from '../core/live.js';
import { causesHref, href } from '../core/route.js';
import { ingressID, sliceID, trafficCheck } from '../core/traffic.js';
import {
  badge,
  button,
  card,
  causesLink,
  empty,
  heading,
  loading,
  objectLink,
  pending,
  prose,
  table,
  tile,
} from '../widgets/basics.js';
import { eventsCard } from '../widgets/events.js';
import { usageCharts } from '../widgets/usage.js';

/** In the order in which their problems are listed. */
const checked = [
  'nodes',
  ...workloads,
  'jobs.batch',
  'persistentvolumeclaims',
  ...['gateways', 'httproutes', 'grpcroutes', 'tlsroutes'].map(one => `${one}.${gatewayGroup}`),
  ingressID,
  'services',
];

/** @param {Json} workload */
const isAvailable = ({ spec, status = {} }) =>
  (status.readyReplicas ?? status.numberReady ?? 0) >=
  (spec.replicas ?? status.desiredNumberScheduled ?? 0);

/** @param {Page} page */
export function overviewPage(page) {
  const { namespace, signal, revision } = page;
  const [verdict, tiles, problems] = [
    h('span'),
    h('div', 'tiles'),
    h('div', 'problems', loading()),
  ];
  const redraw = coalesced(draw, 50);
  const lists = Object.fromEntries(
    [...checked, sliceID, 'pods']
      .filter(id => kinds.has(id))
      .map(id => [id, live(page, { kind: kindOf(id), namespace, whole: id !== 'pods' }, redraw)]),
  );
  const { pods } = lists;
  const events = live(
    page,
    { kind: kindOf('events'), namespace, whole: true, query: { fieldSelector: 'type=Warning' } },
    redraw,
  );
  let problemsMax = 10;
  const more = button(
    'Show more',
    () => {
      problemsMax += 40;
      draw();
    },
    'small',
  );
  const remainder = h('footer', 'toolbar');

  /** @type {Json} */
  let store = {};
  let readsStore = !namespace && !revision;
  poll(signal, 5, async () => {
    if (!readsStore) return;
    try {
      store = await call('/dashboard/api/store', { signal });
      redraw();
    } catch (error) {
      readsStore = codeOf(error) !== 403;
    }
  });

  /**
   * Pods are listed without their status, so only those on screen are read in full.
   * @type {WeakMap<Row, Json>}
   */
  const wholePods = new WeakMap();
  /** @param {Row} row @param {Json} warning */
  function podProblem(row, warning) {
    const pod = wholePods.get(row);
    if (wholePods.has(row)) return pod && problemOf('pods', pod, warning);
    wholePods.set(row, undefined);
    const { metadata } = row.object;
    const query = {
      fieldSelector: `metadata.name=${metadata.name}`,
      resourceVersion: revision,
      resourceVersionMatch: revision && 'Exact',
    };
    call(pathOf({ kind: kindOf('pods'), namespace: metadata.namespace }), { query, signal }).then(
      list => {
        wholePods.set(row, list.items[0]);
        redraw();
      },
      () => wholePods.delete(row),
    );
    return undefined;
  }

  /** @param {string} title @param {string} id @param {boolean[]} states */
  function ratio(title, id, states) {
    if (pending(lists[id]))
      return tile(title, '–', lists[id].error ? 'Not accessible' : 'Loading…');
    const good = states.filter(Boolean).length;
    return tile(
      title,
      [good.toLocaleString(), h('span', 'muted', ` / ${states.length.toLocaleString()}`)],
      h('progress', {
        class: good === states.length ? 'good' : good ? 'warn' : 'bad',
        value: good,
        max: states.length || 1,
        'aria-label': title,
      }),
      href(`/r/${id}`),
    );
  }

  function draw() {
    const active = [...pods.rows.values()].filter(
      row => !/Completed|Terminating/.test(cellOf(pods, row, 'Status')),
    );
    const ready = active.map(row => /^(\d+)\/\1$/.test(cellOf(pods, row, 'Ready')));
    const trafficProblem = trafficCheck(lists.services, lists[sliceID]);
    /** @param {string} id @param {Json} object @param {Json} [warning] */
    const check = (id, object, warning) =>
      problemOf(id, object, warning) ?? trafficProblem(id, object);
    const routeIDs = checked.filter(id => lists[id] && /networking|services/.test(id));
    refresh(
      tiles,
      ratio(
        'Nodes ready',
        'nodes',
        objectsOf(lists.nodes).map(node => !!condition(node, 'Ready', 'True')),
      ),
      ratio(
        'Workloads available',
        workloads[0],
        workloads.flatMap(id =>
          objectsOf(lists[id]).map(one => isAvailable(one) && !check(id, one)),
        ),
      ),
      ratio('Pods ready', 'pods', ready),
      ratio(
        'Services and routes up',
        'services',
        routeIDs.flatMap(id => objectsOf(lists[id]).map(one => !check(id, one))),
      ),
      ratio(
        'Volume claims bound',
        'persistentvolumeclaims',
        objectsOf(lists.persistentvolumeclaims).map(claim => claim.status?.phase === 'Bound'),
      ),
    );

    /** @param {string} id @param {Json} object @param {Child} reason @param {Json} problem */
    const line = (id, { metadata }, reason, problem) => [
      [h('span', 'muted', `${kindOf(id).kind} `), objectLink(id, metadata)],
      metadata.namespace ?? '–',
      reason,
      prose(problem?.message),
      causesLink(causesHref(metadata.namespace, problem?.since)),
    ];
    const warnings = new Map(
      objectsOf(events)
        // Every pod of the process runtime has this one.
        .filter(event => event.reason !== 'ImageIgnored')
        .sort((a, b) => a.metadata.resourceVersion - b.metadata.resourceVersion)
        .map(event => [event.involvedObject?.uid, event]),
    );
    const failing = Object.entries(lists)
      .filter(([id]) => checked.includes(id))
      .flatMap(([id, list]) =>
        objectsOf(list).flatMap(object => {
          const problem = check(id, object, warnings.get(object.metadata.uid));
          return problem ? [() => line(id, object, badge(problem.reason, 'bad'), problem)] : [];
        }),
      );
    for (const { reason, message } of storeProblems(store)) {
      const link = h('a', { href: href('/store') }, 'Store');
      failing.unshift(() => [link, '–', badge(reason, 'bad'), prose(message), '']);
    }
    /** @param {Row} row */
    const isWaiting = row => +/Pending|Creating/.test(cellOf(pods, row, 'Status'));
    for (const row of active
      .filter((_, index) => !ready[index])
      .sort((a, b) => isWaiting(a) - isWaiting(b))) {
      failing.push(() =>
        line(
          'pods',
          row.object,
          badge(cellOf(pods, row, 'Status').replace('Running', 'NotReady')),
          podProblem(row, warnings.get(row.object.metadata.uid)),
        ),
      );
    }
    const isKnown =
      !pods.error && [events, ...Object.values(lists)].every(list => list.state === 'ready');
    // Nodes are outside a namespace, and few users may read them.
    const unread = Object.keys(lists).filter(id => id !== 'nodes' && lists[id].error);
    refresh(
      verdict,
      failing.length
        ? badge(counted(failing.length, 'problem'), 'bad')
        : isKnown && badge(unread.length ? 'Partly checked' : 'Healthy'),
    );
    refresh(
      problems,
      failing.length
        ? table(
            ['Object', 'Namespace', 'Reason', 'Detail', h('span', 'unseen', 'Cause')],
            failing.slice(0, problemsMax).map(make => make()),
          )
        : isKnown
          ? empty(
              'Nothing is failing',
              unread.length > 0 && `Not checked: ${unread.map(id => kindOf(id).title).join(', ')}`,
              'check',
            )
          : pending(pods) || loading(),
    );
    const hidden = failing.length - problemsMax;
    refresh(
      remainder,
      hidden > 0 && [h('span', 'muted grow', `and ${hidden.toLocaleString()} more`), more],
    );
  }
  draw();
  return [
    heading(['Overview', verdict], namespace ? `Namespace ${namespace}` : 'All namespaces'),
    tiles,
    card(revision ? 'Failing at that time' : 'Failing now', problems, remainder),
    usageCharts(
      page,
      namespace ? `namespaces/${encodeURIComponent(namespace)}/pods` : 'nodes',
      () => objectsOf(lists.nodes),
    ),
    eventsCard(page),
  ];
}
