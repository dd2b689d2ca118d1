// The environment and the probes of a pod's containers. The values of Secrets are not read.
import { h } from '../core/dom.js';
import { counted, items, label } from '../core/format.js';
import { card, objectLink, prose, table } from '../widgets/basics.js';

/**
 * The spec of a pod, from its own or from that of a workload.
 * @param {Json} spec
 */
export const podSpec = spec => (spec?.jobTemplate?.spec ?? spec)?.template?.spec ?? spec;

/** @param {Json} pod A pod's spec. */
const containersOf = pod => [...items(pod?.initContainers), ...items(pod?.containers)];

/** @param {Json} source @param {string} [namespace] @returns {Child} */
function origin(source, namespace) {
  const secret = source.secretKeyRef ?? source.secretRef;
  const reference = secret ?? source.configMapKeyRef ?? source.configMapRef;
  if (!reference) {
    const { fieldRef, resourceFieldRef } = source;
    const path = fieldRef?.fieldPath ?? resourceFieldRef?.resource ?? JSON.stringify(source);
    return [h('span', 'muted', 'From '), h('code', '', path)];
  }
  return [
    h('span', 'muted', secret ? 'Secret ' : 'ConfigMap '),
    objectLink(secret ? 'secrets' : 'configmaps', { namespace, name: reference.name }),
    h('span', 'muted', reference.key ? `, key ${reference.key}` : ', all keys'),
    reference.optional && h('span', 'muted', ', optional'),
  ];
}

/** @param {Json} pod @param {string} [namespace] */
export function environment(pod, namespace) {
  const rows = containersOf(pod).flatMap(({ name, env, envFrom }) => [
    ...items(envFrom).map(source => [
      name,
      h('code', '', `${source.prefix ?? ''}*`),
      prose(origin(source, namespace)),
    ]),
    ...items(env).map(one => [
      name,
      h('code', '', one.name),
      prose(one.valueFrom ? origin(one.valueFrom, namespace) : h('code', 'lines', one.value)),
    ]),
  ]);
  return rows.length > 0 && card('Environment', table(['Container', 'Name', 'Value'], rows));
}

/** @param {Json} probe */
function check({ exec, httpGet, tcpSocket, grpc }) {
  if (exec) return items(exec.command).join(' ');
  if (tcpSocket) return `TCP ${tcpSocket.host ?? ''}:${tcpSocket.port}`;
  if (grpc) return `gRPC :${grpc.port} ${grpc.service ?? ''}`;
  const { scheme = 'HTTP', host = '', port, path = '/' } = httpGet ?? {};
  return `GET ${scheme.toLowerCase()}://${host}:${port}${path}`;
}

/** @param {Json} pod */
export function probes(pod) {
  const rows = containersOf(pod).flatMap(container =>
    ['startup', 'readiness', 'liveness'].flatMap(type => {
      const probe = container[`${type}Probe`];
      if (!probe) return [];
      const { initialDelaySeconds = 0, periodSeconds = 10, timeoutSeconds = 1 } = probe;
      return [
        [
          container.name,
          label(type),
          prose(h('code', '', check(probe))),
          ...[initialDelaySeconds, periodSeconds, timeoutSeconds].map(seconds => `${seconds}s`),
          counted(probe.failureThreshold ?? 3, 'failure'),
        ],
      ];
    }),
  );
  const titles = ['Container', 'Probe', 'Check', 'Delay', 'Period', 'Timeout', 'Fails after'];
  return rows.length > 0 && card('Probes', table(titles, rows));
}
