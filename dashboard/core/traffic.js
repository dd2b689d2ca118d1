// Why requests to a Service or an Ingress would fail.
import { items } from './format.js';
import { selectorText } from './kinds.js';
import { objectsOf } from './live.js';

export const ingressID = 'ingresses.networking.k8s.io';
export const sliceID = 'endpointslices.discovery.k8s.io';

/**
 * Where a browser reaches a rule of an Ingress. Nothing for a wildcard, which names no one host.
 * @param {Json} ingress @param {string} [host] Without one, the Ingress's address serves.
 */
export function ingressURL({ spec, status }, host, path = '/') {
  const [address = {}] = items(status?.loadBalancer?.ingress);
  const name = host || address.hostname || address.ip || '';
  if (!/^[a-z\d.:-]+$/.test(name)) return undefined;
  const names = [name, name.replace(/^[^.]+/, '*')];
  const isSecure = items(spec?.tls).some(({ hosts }) =>
    items(hosts).some(one => names.includes(one)),
  );
  // The status has the port for HTTP, and then the one for HTTPS.
  const ports = items(address.ports).map(one => Number(one.port));
  const port = ports.includes(isSecure ? 443 : 80) ? undefined : ports.at(isSecure ? -1 : 0);
  try {
    const authority = (name.includes(':') ? `[${name}]` : name) + (port ? `:${port}` : '');
    const url = new URL(`http${isSecure ? 's' : ''}://${authority}`);
    // Of a pattern, only the plain start can be visited.
    url.pathname = path.replace(/[()[\]*+?^$|\\].*/, '').replace(/\.$/, '');
    return url.href;
  } catch {
    return undefined;
  }
}

/**
 * @param {Json} ingress
 * @returns {{service: string, port: Json, text: string, url?: string, ingress: Json}[]}
 */
export function routesOf(ingress) {
  const { rules, defaultBackend } = ingress.spec ?? {};
  const routes = items(rules).flatMap(rule =>
    items(rule.http?.paths).map(({ path, backend }) => ({
      backend,
      text: `${rule.host ?? '*'}${path ?? '/'}`,
      url: ingressURL(ingress, rule.host, path),
    })),
  );
  return [...routes, { backend: defaultBackend, text: 'default backend', url: ingressURL(ingress) }]
    .filter(({ backend }) => backend?.service)
    .map(({ backend: { service }, text, url }) => ({
      service: service.name,
      port: service.port,
      text,
      url,
      ingress,
    }));
}

/**
 * Gives the problem of a Service or an Ingress. A list that cannot be read proves nothing.
 * @param {LiveList} services @param {LiveList} slices
 * @returns {(id: string, object: Json) => import('./health.js').Problem}
 */
export function trafficCheck(services, slices) {
  /** @param {LiveList} list */
  const isKnown = list => list.state === 'ready' && !list.error;
  /** @type {Map<string, boolean>} Whether any endpoint is ready, for Services that have some. */
  const endpoints = new Map();
  for (const { metadata, endpoints: all } of objectsOf(slices)) {
    const key = `${metadata.namespace}/${metadata.labels?.['kubernetes.io/service-name']}`;
    for (const one of items(all))
      endpoints.set(key, endpoints.get(key) || one.conditions?.ready !== false);
  }
  /** @param {Json} service */
  function lack({ metadata: { namespace, name }, spec }) {
    const isReady = endpoints.get(`${namespace}/${name}`);
    if (isReady || spec.type === 'ExternalName' || !isKnown(slices)) return '';
    if (isReady === false) return 'has no ready pod';
    const selector = selectorText(spec.selector);
    return selector ? `has no running pod with ${selector}` : 'has no endpoints';
  }
  /** @param {Json} service @param {Json} port */
  const serves = ({ spec }, { name, number } = {}) =>
    spec.type === 'ExternalName' ||
    items(spec.ports).some(one => (name ? one.name === name : one.port === number));

  return (id, object) => {
    if (id === 'services') {
      const text = selectorText(object.spec.selector) && lack(object);
      return text ? { reason: 'NoPods', message: `The Service ${text}.` } : undefined;
    }
    for (const route of id === ingressID && isKnown(services) ? routesOf(object) : []) {
      const service = services.rows.get(`${object.metadata.namespace}/${route.service}`)?.object;
      const text = !service
        ? 'does not exist'
        : serves(service, route.port)
          ? lack(service)
          : `has no port ${route.port?.name ?? route.port?.number}`;
      if (text)
        return {
          reason: 'NoBackend',
          message: `${route.text} goes to the Service ${route.service}, which ${text}.`,
        };
    }
    return undefined;
  };
}
