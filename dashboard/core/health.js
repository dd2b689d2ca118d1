// Why an object is failing. Each function returns nothing for a healthy object.
import { items } from './format.js';

/** @typedef {{reason: string, message?: string} | undefined} Problem */

/** @param {Json} object @param {string} type @param {string} status */
export const condition = (object, type, status) =>
  items(object.status?.conditions).find(one => one.type === type && one.status === status);

/**
 * Conditions for which `True` is the bad state.
 * @param {string} type
 */
export const isNegative = type => /Pressure|Unavailable|Fail|Degraded|Stalled|Error/.test(type);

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
    return { reason: (waiting ?? exit).reason, message: parts.filter(Boolean).join('; ') };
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
 * @param {string} id @param {Json} object @param {Json} [warning] Its latest Warning event.
 * @returns {Problem}
 */
export function problemOf(id, object, warning) {
  if (id === 'pods') return podProblem(object, warning);
  const found = items(object.status?.conditions).find(({ type, status }) =>
    isNegative(type)
      ? status === 'True'
      : ['Ready', 'Progressing'].includes(type) && status !== 'True',
  );
  if (found) return { reason: found.reason ?? found.type, message: found.message };
  if (warning && isIncomplete(id, object))
    return { reason: warning.reason ?? 'Warning', message: warning.message };
  return object.status?.phase === 'Lost'
    ? { reason: 'Lost', message: 'The volume is gone.' }
    : undefined;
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
