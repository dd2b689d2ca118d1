// CPU and memory charts. The metrics API has no past, so samples accumulate in the page.
import { call, codeOf, poll, sleep } from '../core/api.js';
import { h, refresh, svg } from '../core/dom.js';
import { bytes, cores, counted, items, quantity } from '../core/format.js';
import { card, empty, failure, loading } from './basics.js';

/** @typedef {{time: number, cpu: number, memory: number}} Sample */
/** @type {Map<string, Sample[]>} */
const series = new Map();
const windowMilliseconds = 15 * 60_000;

/**
 * The nodes of one host each report all of it, so the largest figure stands for the host.
 * @param {Json[]} nodes @param {[name: string, amount: number][]} amounts By node.
 */
function sumOfHosts(nodes, amounts) {
  const boots = new Map(nodes.map(one => [one.metadata.name, one.status?.nodeInfo?.bootID]));
  /** @type {Map<string, number>} */
  const hosts = new Map();
  for (const [name, amount] of amounts) {
    const host = boots.get(name) || `node ${name}`;
    hosts.set(host, Math.max(amount, hosts.get(host) ?? 0));
  }
  return [...hosts.values()].reduce((total, amount) => total + amount, 0);
}

/** @param {Sample[]} samples @param {'cpu' | 'memory'} resource @param {Json[]} nodes */
function chart(samples, resource, nodes) {
  /** @param {(node: Json) => number} amount */
  const total = amount =>
    sumOfHosts(
      nodes,
      nodes.map(one => [one.metadata.name, amount(one)]),
    );
  const capacity = total(node => quantity(node.status?.allocatable?.[resource]));
  const hosts = total(() => 1);
  const sharing = hosts < nodes.length ? ` on ${counted(hosts, 'host')}` : '';
  const format = resource === 'cpu' ? cores : bytes;
  const [first, last] = [samples[0], samples[samples.length - 1]];
  const [least, base] = resource === 'cpu' ? [0.01, 10] : [1 << 20, 2];
  const peak = Math.max(least, ...samples.map(sample => sample[resource] * 1.05));
  const step = base ** Math.floor(Math.log2(peak) / Math.log2(base));
  const top = Math.ceil(peak / step) * step;
  /** @param {Sample} sample */
  const y = sample => 100 - (sample[resource] / top) * 100;
  const line =
    `M0 ${y(first)}` +
    samples
      .map(
        sample =>
          `L${100 - ((last.time - sample.time) / (last.time - first.time || 1)) * 100} ${y(sample)}`,
      )
      .join('');
  const share = `of ${format(capacity)}${sharing} (${Math.round((last[resource] / capacity) * 100)}%)`;
  return h(
    'div',
    `chart ${resource}`,
    h(
      'p',
      '',
      h('strong', '', format(last[resource])),
      h('span', 'muted', capacity ? share : 'in use'),
    ),
    h(
      'div',
      'axis y',
      [format(top), format(top / 2), '0'].map(text => h('span', '', text)),
    ),
    svg(
      'svg',
      {
        viewBox: '0 0 100 100',
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label': `${resource} over time`,
      },
      svg('path', { class: 'rules', d: 'M0 0H100M0 50H100M0 100H100' }),
      svg('path', { class: 'area', d: `${line}V100H0Z` }),
      svg('path', { class: 'line', d: line }),
    ),
    h(
      'div',
      'axis x',
      h('span', '', new Date(first.time).toLocaleTimeString()),
      h('span', '', 'now'),
    ),
  );
}

/**
 * Columns with the present usage of pods or nodes. There are none until some is reported.
 * @param {Page} page @param {Kind} kind @param {() => void} changed
 * @returns {() => import('./rows.js').Column[]}
 */
export function usageColumns({ signal, revision, namespace }, kind, changed) {
  /** @type {Map<string, Json[]>} */
  let usages = new Map();
  /** @param {Json} object */
  const keyOf = ({ metadata }) => `${metadata.namespace}/${metadata.name}`;
  const scope = kind.namespaced && namespace ? `namespaces/${encodeURIComponent(namespace)}/` : '';
  if (!revision && ['pods', 'nodes'].includes(kind.id)) {
    poll(signal, 5, async () => {
      const path = `/apis/metrics.k8s.io/v1beta1/${scope}${kind.id}`;
      const list = await call(path, { signal }).catch(() => ({}));
      usages = new Map(items(list.items).map(one => [keyOf(one), one.containers ?? [one]]));
      if (!signal.aborted) changed();
      // A large cluster's list is too costly to read often.
      await sleep(Math.min(usages.size * 5, 55_000));
    });
  }
  /** @param {string} name @param {string} resource @param {(amount: number) => string} format */
  function column(name, resource, format) {
    /** @param {Row} row */
    const key = row =>
      usages
        .get(keyOf(row.object))
        ?.reduce((sum, one) => sum + quantity(one.usage?.[resource]), 0) ?? -1;
    /** @param {Row} row */
    const cell = row => (key(row) < 0 ? h('span', 'muted', '–') : format(key(row)));
    return { name, key, cell };
  }
  return () =>
    usages.size ? [column('CPU', 'cpu', cores), column('Memory', 'memory', bytes)] : [];
}

/**
 * @param {Page} page @param {string} path Within the metrics API.
 * @param {() => Json[] | undefined} nodes Those whose capacity the usage is compared with, once
 *   they are known.
 */
export function usageCharts({ signal, revision }, path, nodes) {
  if (revision) return null;
  const bodies = { cpu: h('div', 'usage', loading()), memory: h('div', 'usage', loading()) };
  /** @param {Json[]} reports @param {string} name */
  const sum = (reports, name) =>
    path.startsWith('nodes')
      ? sumOfHosts(
          nodes() ?? [],
          reports.map(one => [one.metadata.name, quantity(one.usage?.[name])]),
        )
      : reports
          .flatMap(one => items(one.containers))
          .reduce((total, one) => total + quantity(one.usage?.[name]), 0);
  /** @param {(resource: 'cpu' | 'memory') => Child} make */
  const show = make => {
    refresh(bodies.cpu, make('cpu'));
    refresh(bodies.memory, make('memory'));
  };
  const none = () => empty('No usage reported', '', 'changes');
  poll(signal, 5, async () => {
    try {
      const result = await call(`/apis/metrics.k8s.io/v1beta1/${path}`, { signal });
      while (!nodes() && !signal.aborted) await sleep(100);
      const usages = items(result.items ?? [result]);
      if (!usages.length) return show(none);
      const time = Date.now();
      const samples = (series.get(path) ?? []).filter(
        sample => time - sample.time < windowMilliseconds,
      );
      samples.push({ time, cpu: sum(usages, 'cpu'), memory: sum(usages, 'memory') });
      series.set(path, samples);
      show(name => chart(samples, name, nodes() ?? []));
    } catch (error) {
      const keepsChart = codeOf(error) === 0 && bodies.cpu.querySelector('.chart');
      if (!keepsChart) show(codeOf(error) === 404 ? none : () => failure(error));
    }
  });
  return h('div', 'columns', card('CPU', bodies.cpu), card('Memory', bodies.memory));
}
