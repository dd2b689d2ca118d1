/** @param {number} count @param {string} noun */
export const counted = (count, noun) =>
  `${count.toLocaleString()} ${noun}${count === 1 ? '' : 's'}`;

/** @param {string} text */
export const capitalized = text => text.charAt(0).toUpperCase() + text.slice(1);

/**
 * `clusterIP` becomes `Cluster IP`.
 * @param {string} key
 */
export const label = key =>
  capitalized(
    key
      .replace(/([a-z])([A-Z])/g, '$1 $2')
      .replace(/ [A-Z][a-z]/g, start => start.toLowerCase())
      .replace(/^(ip|dns|os|api|tls|ttl)\b/, word => word.toUpperCase())
      .replace(/^qos/, 'QoS'),
  );

/** @param {string | number} time */
export const dateTime = time =>
  new Date(time).toLocaleString(undefined, {
    month: 'short',
    day: 'numeric',
    hour: 'numeric',
    minute: '2-digit',
    second: '2-digit',
  });

/** @param {number} milliseconds */
export function duration(milliseconds) {
  const seconds = Math.max(0, Math.floor(milliseconds / 1000));
  if (seconds < 120) return `${seconds}s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)}m`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)}h` : `${Math.floor(seconds / 86400)}d`;
}

/** @param {number} count */
export function bytes(count) {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${+(count / 1024 ** power).toFixed(1)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][power]}`;
}

/** @param {number} count */
export const cores = count =>
  count < 1
    ? `${+(count * 1000).toFixed(count < 0.01 ? 1 : 0)}m`
    : counted(+count.toFixed(2), 'core');

/**
 * NaN unless the text is a Kubernetes quantity.
 * @param {string} text
 */
export function quantity(text = '0') {
  const [, number, unit, binary] = /^([\d.]+(?:e-?\d+)?)([numkKMGTPE]?)(i?)$/.exec(text) ?? [];
  const power = unit ? 'num kMGTPE'.indexOf(unit.replace('K', 'k')) - 3 : 0;
  return Number(number) * (binary ? 1024 : 1000) ** power;
}

/**
 * The text in base64 data, or the data itself if it is binary.
 * @param {string} data
 */
export function decoded(data) {
  try {
    const raw = Uint8Array.from(atob(data), character => character.charCodeAt(0));
    return new TextDecoder('utf-8', { fatal: true }).decode(raw);
  } catch {
    return data;
  }
}

/** @param {string} status @returns {Tone} */
export function toneOf(status) {
  if (/Err|Fail|BackOff|OOM|Evicted|NotReady|Unknown|Lost|Invalid|Unreachable/.test(status))
    return 'bad';
  if (/Pending|Creating|Init|Terminating|Warning|Disabled|Released|Suspended/.test(status))
    return 'warn';
  return /^(Running|Ready|Active|Bound|Available|Healthy|Complete)$/.test(status)
    ? 'good'
    : 'plain';
}

/** @param {Json} event @returns {string} */
export const lastSeen = event =>
  event.series?.lastObservedTime ??
  event.lastTimestamp ??
  event.deprecatedLastTimestamp ??
  event.eventTime ??
  event.metadata.creationTimestamp;

/** @param {Json} value @returns {Json[]} */
export const items = value => (Array.isArray(value) ? value : []);

/** @param {Json} value */
export const isMap = value => value !== null && typeof value === 'object' && !Array.isArray(value);
