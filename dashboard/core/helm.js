// Helm keeps each revision of a release in a Secret or a ConfigMap, as gzipped JSON in Base64.

export const recordKinds = ['secrets', 'configmaps'];
const releaseBytesMax = 32 << 20;

/**
 * @typedef {{id: string, row: Row, name: string, namespace: string, version: number,
 *   status: string}} Revision
 */

/**
 * The revisions of each release, newest first. The records' labels suffice for this.
 * @param {LiveList[]} lists Those of `recordKinds`.
 */
export function releasesOf(lists) {
  /** @type {Map<string, Revision[]>} */
  const releases = new Map();
  lists.forEach((list, index) => {
    for (const row of list.rows.values()) {
      const { namespace, name: own, labels = {} } = row.object.metadata;
      const { name, version, status = 'unknown' } = labels;
      if (own !== `sh.helm.release.v1.${name}.v${version}` || !/^\d+$/.test(version)) continue;
      const key = `${namespace}/${name}`;
      releases.set(key, releases.get(key) ?? []);
      const id = recordKinds[index];
      releases.get(key)?.push({ id, row, name, namespace, version: Number(version), status });
    }
  });
  return [...releases.keys()]
    .sort()
    .map(key => (releases.get(key) ?? []).sort((a, b) => b.version - a.version));
}

/** @param {Uint8Array} packed */
async function unzipped(packed) {
  const { DecompressionStream } = /** @type {any} */ (window);
  const reader = new Blob([packed])
    .stream()
    .pipeThrough(new DecompressionStream('gzip'))
    .getReader();
  /** @type {any[]} */
  const parts = [];
  for (let size = 0; ; ) {
    const { value } = await reader.read();
    if (!value) return new Blob(parts);
    parts.push(value);
    size += parts.at(-1).length;
    if (size > releaseBytesMax) throw new Error('it unpacks to more than 32 MiB');
  }
}

/**
 * What the pages show of a record. Anyone who may write a Secret can put anything there.
 * @param {string} id @param {Json} record
 */
export async function readRelease(id, { data, metadata }) {
  /** @type {Json} */
  let release;
  try {
    const text = atob(id === 'secrets' ? atob(data.release) : data.release);
    const raw = Uint8Array.from(text, character => character.charCodeAt(0));
    release = JSON.parse(await (raw[0] === 0x1f ? await unzipped(raw) : new Blob([raw])).text());
  } catch (error) {
    const cause = error instanceof Error ? error.message : error;
    throw new Error(`${metadata.name} holds no Helm release: ${cause}`);
  }
  /** @param {Json} value */
  const text = value => (typeof value === 'string' ? value : '');
  const chart = release?.chart?.metadata;
  return {
    chart: [text(chart?.name), text(chart?.version)].filter(Boolean).join(' '),
    appVersion: text(chart?.appVersion),
    description: text(release?.info?.description),
    notes: text(release?.info?.notes),
    manifest: text(release?.manifest),
    values: release?.config ?? {},
  };
}

/** @param {string} status @returns {Tone} */
export function releaseTone(status) {
  if (/^(pending|uninstalling)/.test(status)) return 'warn';
  return status === 'deployed' ? 'good' : status === 'failed' ? 'bad' : 'plain';
}
