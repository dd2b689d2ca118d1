// Gathers failures under the workload that they belong to, and words each group as one sentence.
import { capitalized, counted, items } from './format.js';
import { selectorText } from './kinds.js';
import { cellOf } from './live.js';
import { ingressID, routesOf } from './traffic.js';

/**
 * @typedef {import('./health.js').Problem} Problem
 * @typedef {{id: string, metadata: Json, problem?: Problem, pods: Row[], podCount: number,
 *   cutOff: string[]}} Failure `pods` are those that are not ready, the most telling one first.
 *   `cutOff` names the Services and Ingresses that have no backend because of it.
 */

/** @type {Record<string, string | undefined>} */
const controllers = {
  Deployment: 'deployments.apps',
  ReplicaSet: 'replicasets.apps',
  StatefulSet: 'statefulsets.apps',
  DaemonSet: 'daemonsets.apps',
  Job: 'jobs.batch',
  CronJob: 'cronjobs.batch',
  ReplicationController: 'replicationcontrollers',
};

/** @param {LiveList} pods */
export const activePods = pods =>
  [...pods.rows.values()].filter(row => !/Completed|Terminating/.test(cellOf(pods, row, 'Status')));

/** @param {LiveList} pods @param {Row} row */
export const isReady = (pods, row) => /^(\d+)\/\1$/.test(cellOf(pods, row, 'Ready'));

/**
 * The pods that are not ready. One that crashes says more than one that has yet to start.
 * @param {LiveList} pods @param {Row[]} rows
 */
export function unready(pods, rows) {
  /** @param {Row} row */
  function rank(row) {
    const status = cellOf(pods, row, 'Status');
    return /Pending|Creating|Init:\d/.test(status) ? 2 : +/Running|Evicted/.test(status);
  }
  return rows.filter(row => !isReady(pods, row)).sort((a, b) => rank(a) - rank(b));
}

/** @param {LiveList} pods @param {Row} row */
export const podReason = (pods, row) => cellOf(pods, row, 'Status').replace('Running', 'NotReady');

/**
 * The topmost built-in controller of an object, or else the object.
 * @param {Record<string, LiveList | undefined>} lists @param {string} id @param {Json} metadata
 * @returns {{id: string, metadata: Json}}
 */
function rootOf(lists, id, metadata) {
  const { namespace, labels, ownerReferences } = metadata;
  const owner = items(ownerReferences).find(
    one => one.controller && /^(apps\/|batch\/)?v1$/.test(one.apiVersion),
  );
  const ownerID = owner && controllers[owner.kind];
  if (typeof ownerID !== 'string' || !['pods', 'jobs.batch'].includes(id) || ownerID === id)
    return { id, metadata };
  /** @param {string} kind @param {string} name */
  const find = (kind, name) => lists[kind]?.rows.get(`${namespace}/${name}`)?.object.metadata;
  // A Deployment's ReplicaSets have its name and a hash, which saves listing them.
  const suffix = `-${labels?.['pod-template-hash']}`;
  const deployment =
    owner.kind === 'ReplicaSet' &&
    owner.name.endsWith(suffix) &&
    find('deployments.apps', owner.name.slice(0, -suffix.length));
  if (deployment) return { id: 'deployments.apps', metadata: deployment };
  return rootOf(lists, ownerID, find(ownerID, owner.name) ?? { namespace, name: owner.name });
}

/**
 * One failure for each workload, and for each other object that fails by itself.
 * @param {Record<string, LiveList>} lists By kind. Services come before Ingresses in `found`.
 * @param {{id: string, object: Json, problem: Problem}[]} found The problems of all but pods.
 * @returns {Failure[]}
 */
export function groupFailures(lists, found) {
  /** @type {Map<string, Failure>} */
  const groups = new Map();
  /** @param {string} own @param {Json} object */
  function groupOf(own, object) {
    const { id, metadata } = rootOf(lists, own, object.metadata);
    const key = `${id} ${metadata.namespace}/${metadata.name}`;
    const group = groups.get(key) ?? { id, metadata, pods: [], podCount: 0, cutOff: [] };
    groups.set(key, group);
    return group;
  }
  const isTraffic = (/** @type {{id: string}} */ { id }) => id === 'services' || id === ingressID;
  for (const { id, object, problem } of found.filter(one => !isTraffic(one)))
    groupOf(id, object).problem ??= problem;

  // The failed attempts of a Job that has succeeded since are no failure.
  const active = activePods(lists.pods).filter(({ object: { metadata } }) => {
    const job = items(metadata.ownerReferences).find(one => one.kind === 'Job')?.name;
    return !lists['jobs.batch']?.rows.get(`${metadata.namespace}/${job}`)?.object.status
      ?.completionTime;
  });
  for (const row of unready(lists.pods, active)) groupOf('pods', row.object).pods.push(row);
  for (const row of active) groupOf('pods', row.object).podCount++;
  const failures = [...groups.values()].filter(one => one.problem || one.pods.length);

  /** @type {Map<string, Failure>} By the Service that it cuts off. */
  const causes = new Map();
  /** @param {string} id @param {Json} object */
  function causeOf(id, { metadata: { namespace }, spec }) {
    if (id === ingressID) {
      const names = routesOf({ spec }).map(route => route.service);
      const all = new Set(names.map(name => causes.get(`${namespace}/${name}`)));
      return all.size === 1 ? [...all][0] : undefined;
    }
    const terms = selectorText(spec.selector) ? Object.entries(spec.selector) : undefined;
    return failures.find(({ metadata, pods }) => {
      const labels = metadata.namespace === namespace && pods[0]?.object.metadata.labels;
      return labels && terms?.every(([key, value]) => labels[key] === value);
    });
  }
  for (const { id, object, problem } of found.filter(isTraffic)) {
    const { metadata } = object;
    const cause = /^No(Pods|Backend)$/.test(problem?.reason ?? '') && causeOf(id, object);
    if (cause && id === 'services') causes.set(`${metadata.namespace}/${metadata.name}`, cause);
    if (cause) cause.cutOff.push(`${id === ingressID ? 'Ingress' : 'Service'} ${metadata.name}`);
    else failures.push({ id, metadata, problem, pods: [], podCount: 0, cutOff: [] });
  }
  return failures;
}

/**
 * The first sentence of a message, as a part of another.
 * @param {string} [message]
 */
const clause = (message = '') =>
  message
    .split(/\.\s|\.$|\n/)[0]
    .slice(0, 300)
    .replace(/^[A-Z][a-z]+ /, word => word.toLowerCase());

/**
 * @param {Omit<Failure, 'metadata'>} failure
 * @param {Problem} podProblem That of the first of its pods, if it is known.
 */
export function sentence({ id, problem, pods, podCount, cutOff }, podProblem) {
  if (!pods.length) return problem?.message ?? '';
  const share =
    podCount === 1 ? 'its pod' : `${pods.length.toLocaleString()} of ${counted(podCount, 'pod')}`;
  const state = id !== 'pods' && `${share} ${pods.length === 1 ? 'is' : 'are'} not ready`;
  const names = cutOff.length > 3 ? [...cutOff.slice(0, 2), `${cutOff.length - 2} more`] : cutOff;
  const parts = [
    [state, clause(podProblem?.message)].filter(Boolean).join(': '),
    clause(problem?.message),
    names.length > 0 &&
      `${new Intl.ListFormat('en').format(names)} ${names.length > 1 ? 'have' : 'has'} no backend`,
  ].filter(Boolean);
  return parts.length ? `${capitalized(parts.join('; '))}.` : '';
}
