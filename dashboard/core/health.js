// Why an object is failing. Each function returns nothing for a healthy object.
import { counted, items } from './format.js';

/** @typedef {{reason: string, message?: string, since?: string} | undefined} Problem */

export const workloads = ['deployments.apps', 'statefulsets.apps', 'daemonsets.apps'];
export const gatewayGroup = 'gateway.networking.k8s.io';

/** @param {Json} object @param {string} type @param {string} status */
export const condition = (object, type, status) =>
  items(object.status?.conditions).find(one => one.type === type && one.status === status);

/**
 * Conditions for which `True` is the bad state.
 * @param {string} type
 */
export const isNegative = type => /Pressure|Unavailable|Fail|Degraded|Stalled|Error/.test(type);

/**
 * The container that keeps a pod from being ready.
 * @param {Json} pod @returns {string | undefined}
 */
export function failingContainer({ status }) {
  const [init, main] = [status?.initContainerStatuses, status?.containerStatuses].map(items);
  /** @param {Json} one */
  const isDown = one => !one.ready && one.state?.terminated?.exitCode !== 0;
  /** @param {Json} one */
  const hasFailed = one => (one.state?.terminated ?? one.lastState?.terminated)?.exitCode;
  const down = [...init, ...main].filter(isDown);
  return (down.find(hasFailed) ?? down[0])?.name;
}

/**
 * A container that is down after a failure, or that had one in the last ten minutes. `previous`
 * says whether that run's log is the previous one.
 * @param {Json} pod @param {number} now
 */
export function crashedContainer({ status }, now) {
  const all = [status?.initContainerStatuses, status?.containerStatuses].flatMap(items);
  for (const { name, ready, state = {}, lastState } of all.sort((a, b) => a.ready - b.ready)) {
    const exit = state.terminated ?? lastState?.terminated;
    const hasFailed = exit?.exitCode || (exit && state.waiting?.reason === 'CrashLoopBackOff');
    if (hasFailed && (!ready || now - Date.parse(exit.finishedAt) < 600_000))
      return { name, exit, previous: !state.terminated };
  }
  return undefined;
}

/**
 * The latest of these Warning events for each object, by its UID.
 * @param {Json[]} events @returns {Map<string, Json>}
 */
export const latestWarnings = events =>
  new Map(
    events
      // Every pod of the process runtime has this one.
      .filter(event => event.reason !== 'ImageIgnored')
      .sort((a, b) => a.metadata.resourceVersion - b.metadata.resourceVersion)
      .map(event => [event.involvedObject?.uid, event]),
  );

/** @param {Json} pod @param {Json} warning @returns {Problem} */
function podProblem(pod, warning) {
  const { status = {} } = pod;
  if (status.phase === 'Succeeded' || pod.metadata.deletionTimestamp) return undefined;
  if (status.reason) return status;
  const containers = [...items(status.initContainerStatuses), ...items(status.containerStatuses)];
  for (const {
    name,
    state: { waiting, terminated } = /** @type {Json} */ ({}),
    lastState,
  } of containers) {
    const isStarting =
      /^(ContainerCreating|PodInitializing)$/.test(waiting?.reason) && !waiting.message;
    if (waiting ? isStarting : !terminated?.exitCode) continue;
    const exit = terminated ?? lastState?.terminated;
    const parts = [
      exit && `Container ${name} exited with code ${exit.exitCode}`,
      exit?.message,
      waiting?.message?.replace(/ restarting failed container=.*/, ''),
    ];
    return { reason: (waiting ?? exit).reason, message: parts.filter(Boolean).join(', ') };
  }
  const unready = condition(pod, 'Ready', 'False');
  return condition(pod, 'PodScheduled', 'False') ?? (unready && (warning ?? unready));
}

/**
 * Whether an object lacks pods or a volume. These kinds give the reason only in an event.
 * @param {string} id @param {Json} object
 */
function isIncomplete(id, { spec, status = {} }) {
  switch (id) {
    case 'statefulsets.apps':
      return (status.replicas ?? 0) < spec.replicas;
    case 'daemonsets.apps':
      return (status.currentNumberScheduled ?? 0) < status.desiredNumberScheduled;
    case 'jobs.batch':
      return !status.active && !status.completionTime && !spec.suspend;
    default:
      return id === 'persistentvolumeclaims' && status.phase === 'Pending';
  }
}

/**
 * Old pods may all be ready while the new ones never start, and only a Deployment reports that,
 * after its deadline.
 * @param {string} id @param {Json} object @returns {Problem}
 */
function rolloutProblem(id, { spec, status }) {
  if (!workloads.includes(id) || !spec || !status || spec.updateStrategy?.type === 'OnDelete')
    return undefined;
  const wanted = spec.replicas ?? status.desiredNumberScheduled ?? 0;
  const updated = status.updatedReplicas ?? status.updatedNumberScheduled ?? 0;
  const old = (status.replicas ?? status.currentNumberScheduled ?? 0) - updated;
  const held = Math.min(wanted, spec.updateStrategy?.rollingUpdate?.partition ?? 0);
  if (old <= held) return undefined;
  return {
    reason: spec.paused ? 'RolloutPaused' : 'RolloutUnfinished',
    message: `${counted(old, 'pod')} of an earlier version remain${old === 1 ? 's' : ''}.`,
  };
}

/**
 * A route has its conditions for each Gateway, and a Gateway also for each listener.
 * @param {Json} object
 */
const gatewayCondition = ({ status }) =>
  [status, ...items(status?.parents), ...items(status?.listeners)]
    .flatMap(part => items(part?.conditions))
    .find(one => /^(Accepted|Programmed|ResolvedRefs)$/.test(one.type) && one.status !== 'True');

/**
 * @param {string} id @param {Json} object @param {Json} [warning] Its latest Warning event.
 * @returns {Problem}
 */
export function problemOf(id, object, warning) {
  if (id === 'pods') {
    const problem = podProblem(object, warning);
    const since = (
      condition(object, 'Ready', 'False') ?? condition(object, 'PodScheduled', 'False')
    )?.lastTransitionTime;
    return problem && { reason: problem.reason, message: problem.message, since };
  }
  const found = id.endsWith(`.${gatewayGroup}`)
    ? gatewayCondition(object)
    : items(object.status?.conditions).find(({ type, status }) =>
        isNegative(type)
          ? status === 'True'
          : ['Ready', 'Progressing'].includes(type) && status !== 'True',
      );
  if (found) {
    const since = found.status === 'Unknown' ? undefined : found.lastTransitionTime;
    return { reason: found.reason ?? found.type, message: found.message, since };
  }
  if (warning && isIncomplete(id, object))
    return { reason: warning.reason ?? 'Warning', message: warning.message };
  return object.status?.phase === 'Lost'
    ? { reason: 'Lost', message: 'The volume is gone.' }
    : rolloutProblem(id, object);
}

/** @param {Json} store The store page's report. @returns {{reason: string, message: string}[]} */
export const storeProblems = ({ members, alarms }) => [
  ...items(alarms).map(message => ({ reason: 'Alarm', message })),
  ...items(members)
    .filter(member => !('lag' in member))
    .map(({ name, id }) => ({
      reason: 'Unreachable',
      message: `Member ${name || id} does not respond`,
    })),
];
