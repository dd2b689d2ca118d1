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

/** @param {Json} pod @returns {Problem} */
function podProblem(pod) {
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
  return condition(pod, 'PodScheduled', 'False') ?? condition(pod, 'Ready', 'False');
}

/** @param {string} id @param {Json} object @returns {Problem} */
export function problemOf(id, object) {
  if (id === 'pods') return podProblem(object);
  const found = items(object.status?.conditions).find(({ type, status }) =>
    isNegative(type)
      ? status === 'True'
      : ['Ready', 'Progressing'].includes(type) && status !== 'True',
  );
  if (found) return { reason: found.reason ?? found.type, message: found.message };
  return object.status?.phase === 'Lost'
    ? { reason: 'Lost', message: 'The volume is gone.' }
    : undefined;
}
