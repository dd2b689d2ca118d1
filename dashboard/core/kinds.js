import { ApiError, call } from './api.js';

/**
 * The preferred version of every listable kind.
 * @type {Map<string, Kind>}
 */
export const kinds = new Map();

export async function discover() {
  const accept = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';
  const lists = await Promise.all(['/api', '/apis'].map(path => call(path, { accept })));
  kinds.clear();
  for (const { metadata, versions } of lists.flatMap(list => list.items)) {
    const group = metadata?.name ?? '';
    for (const { version, resources } of versions ?? []) {
      for (const item of resources ?? []) {
        const id = group ? `${item.resource}.${group}` : item.resource;
        if (kinds.has(id) || !item.verbs?.includes('list')) continue;
        const kind = item.responseKind?.kind ?? item.resource;
        kinds.set(id, {
          id,
          kind,
          group,
          title: title(kind, item.resource),
          plural: item.resource,
          apiVersion: group ? `${group}/${version}` : version,
          verbs: item.verbs,
          namespaced: item.scope === 'Namespaced',
          shortNames: item.shortNames ?? [],
          subresources: (item.subresources ?? []).map((/** @type {Json} */ one) => one.subresource),
        });
      }
    }
  }
}

/**
 * The plural with the kind's capitals.
 * @param {string} kind @param {string} plural
 */
function title(kind, plural) {
  const stem = [kind, kind.slice(0, -1)].find(one => plural.startsWith(one.toLowerCase()));
  return stem ? stem + plural.slice(stem.length) : kind;
}

/** @param {string} id */
export function kindOf(id) {
  const kind = kinds.get(id);
  if (!kind) throw new ApiError(404, `The server has no resource type "${id}".`);
  return kind;
}

/** @param {{apiVersion?: string, kind: string}} reference */
export function referencedKind({ apiVersion = '', kind }) {
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  return [...kinds.values()].find(one => one.kind === kind && one.group === group);
}

/**
 * A label selector as a query.
 * @param {Json} selector
 */
export function selectorText(selector) {
  if (!selector || typeof selector !== 'object') return '';
  const isPlain = !selector.matchLabels && !selector.matchExpressions;
  const terms = Object.entries(isPlain ? selector : (selector.matchLabels ?? {})).map(
    ([key, value]) => `${key}=${value}`,
  );
  for (const { key, operator, values } of selector.matchExpressions ?? []) {
    if (values?.length) terms.push(`${key} ${operator.toLowerCase()} (${values})`);
    else terms.push(operator === 'Exists' ? key : `!${key}`);
  }
  return terms.join(',');
}
