import { call, codeOf, poll } from '../core/api.js';
import { coalesced, h, refresh } from '../core/dom.js';
import { activePods, groupFailures, isReady, podReason, sentence } from '../core/failures.js';
import { counted } from '../core/format.js';
import {
  condition,
  gatewayGroup,
  latestWarnings,
  problemOf,
  storeProblems,
  workloads,
} from '../core/health.js';
import { kindOf, kinds } from '../core/kinds.js';
import { live, objectsOf, wholeReader } from '../core/live.js';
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
  'services',
  ingressID,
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

  // Pods are listed without their status, so only those on screen are read in full.
  const wholePod = wholeReader(page, kindOf('pods'), redraw);
  /** @param {import('../core/failures.js').Failure} failure @param {Map<string, Json>} warnings */
  function line(failure, warnings) {
    const { id, metadata, problem } = failure;
    const row = failure.pods.at(0);
    const pod = row && wholePod(row);
    const cause = pod && problemOf('pods', pod, warnings.get(pod.metadata.uid));
    return [
      [h('span', 'muted', `${kindOf(id).kind} `), objectLink(id, metadata)],
      metadata.namespace ?? '–',
      row ? badge(podReason(pods, row)) : badge(problem?.reason ?? '', 'bad'),
      prose(sentence(failure, cause)),
      causesLink(causesHref(metadata.namespace, (cause ?? problem)?.since)),
    ];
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
    const ready = activePods(pods).map(row => isReady(pods, row));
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

    const warnings = latestWarnings(objectsOf(events));
    const found = checked
      .filter(id => lists[id])
      .flatMap(id =>
        objectsOf(lists[id]).map(object => {
          return { id, object, problem: check(id, object, warnings.get(object.metadata.uid)) };
        }),
      )
      .filter(one => one.problem);
    const failing = groupFailures(lists, found).map(failure => () => line(failure, warnings));
    for (const { reason, message } of storeProblems(store)) {
      const link = h('a', { href: href('/store') }, 'Store');
      failing.unshift(() => [link, '–', badge(reason, 'bad'), prose(message), '']);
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
      () => (lists.nodes.state === 'ready' ? objectsOf(lists.nodes) : undefined),
    ),
    eventsCard(page),
  ];
}
