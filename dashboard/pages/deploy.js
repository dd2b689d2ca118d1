import { call, codeOf } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { counted, items } from '../core/format.js';
import { draft, href, objectHref, remember } from '../core/route.js';
import { toYAML } from '../core/yaml.js';
import {
  button,
  card,
  field,
  heading,
  messageOf,
  notice,
  select,
  tabs,
  toast,
} from '../widgets/basics.js';
import { ask } from '../widgets/dialog.js';
import { changeList } from '../widgets/diff.js';
import { editor } from '../widgets/editor.js';
import { affectsPods, planPreview } from '../widgets/plan.js';
import { rewindButton } from '../widgets/undo.js';

/** Passed from the form to the editor. */
let carriedText = '';

/**
 * In one commit, or object by object on an external etcd.
 * @param {string} text @param {Query} query @returns {Promise<{items: Change[], notes: string[]}>}
 */
async function apply(text, query) {
  /** @param {Json} body */
  const send = body => call('/martlet/v1/apply', { method: 'POST', query, body });
  try {
    return await send(text);
  } catch (error) {
    if (codeOf(error) !== 400 || !messageOf(error).includes('external etcd')) throw error;
  }
  const results = [];
  for (const object of items(
    (await call('/martlet/v1/parse', { method: 'POST', body: text })).items,
  )) {
    results.push(
      await send(object).catch(error => {
        // Its namespace may be among the objects before it.
        if (!query.dryRun || codeOf(error) !== 404) throw error;
        return { items: [], notes: [`not previewed: ${messageOf(error)}`] };
      }),
    );
  }
  return {
    items: results.flatMap(result => result.items),
    notes: [
      'on an external etcd the objects are applied one by one',
      ...results.flatMap(result => result.notes),
    ],
  };
}

/** @param {Page} page @param {Change[]} changes */
function finish(page, changes) {
  const main = changes.find(change => change.resource.endsWith('.apps')) ?? changes[0];
  draft.isDirty = false;
  remember({ at: '', ns: page.namespace && main.namespace });
  location.hash = objectHref(main.resource, main);
  return `Applied ${counted(changes.length, 'object')}`;
}

/** @param {Record<string, string>} values */
function manifests({
  name,
  namespace,
  image,
  replicas,
  command,
  env,
  cpu,
  memory,
  port,
  type,
  host,
}) {
  const labels = { app: name };
  const metadata = { name, namespace, labels };
  /** @type {Json} */
  const container = { name, image };
  if (command) container.command = ['sh', '-c', command];
  if (env) {
    container.env = env
      .split(/\r?\n/)
      .filter(line => line.trim())
      .map(line => {
        const [, key, value] = /^([^=]+)=(.*)$/.exec(line) ?? [];
        if (!key) throw new Error(`Environment: "${line}" is not NAME=value.`);
        return { name: key.trim(), value };
      });
  }
  if (cpu || memory)
    container.resources = { requests: { ...(cpu && { cpu }), ...(memory && { memory }) } };
  if (port) container.ports = [{ containerPort: +port }];
  else if (host || type !== 'ClusterIP') throw new Error('A Service or an Ingress needs a port.');
  const template = { metadata: { labels }, spec: { containers: [container] } };
  const paths = [
    { path: '/', pathType: 'Prefix', backend: { service: { name, port: { number: +port } } } },
  ];
  return [
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: { replicas: +replicas, selector: { matchLabels: labels }, template },
    },
    port && {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { type, selector: labels, ports: [{ port: +port }] },
    },
    host && {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'Ingress',
      metadata,
      spec: { rules: [{ host, http: { paths } }] },
    },
  ]
    .filter(Boolean)
    .map(object => `${toYAML(object)}\n`)
    .join('---\n');
}

/** @param {Page} page */
function form(page) {
  const inputs = {
    name: h('input', { required: true, maxlength: 63, pattern: '[a-z]([a-z0-9\\-]*[a-z0-9])?' }),
    namespace: h('input', { required: true, value: page.namespace || 'default' }),
    image: h('input', { required: true }),
    replicas: h('input', { type: 'number', min: 0, required: true, value: 1 }),
    command: h('input'),
    env: h('textarea', { rows: 2 }),
    cpu: h('input'),
    memory: h('input'),
    port: h('input', { type: 'number', min: 1, max: 65535 }),
    host: h('input'),
    type: select([['ClusterIP'], ['NodePort'], ['LoadBalancer']], 'ClusterIP'),
  };
  const text = () =>
    manifests(
      Object.fromEntries(Object.entries(inputs).map(([key, one]) => [key, one.value.trim()])),
    );
  const [problem, submit] = [h('div'), h('button', 'button primary', 'Deploy')];
  /** @param {Event} event */
  async function onsubmit(event) {
    event.preventDefault();
    submit.disabled = true;
    try {
      const result = await apply(text(), { createOnly: true });
      for (const note of result.notes) toast(note, 'warn');
      toast(finish(page, result.items));
    } catch (error) {
      fill(problem, notice(messageOf(error), 'bad'));
      problem.scrollIntoView({ block: 'nearest' });
    }
    submit.disabled = false;
  }
  return h(
    'form',
    { class: 'stack', onsubmit },
    card(
      'Application',
      h(
        'div',
        'fields',
        field('Name', inputs.name, 'Lower-case letters, digits and hyphens.'),
        field('Image', inputs.image, 'Such as nginx:1.27.'),
        field('Target namespace', inputs.namespace),
        field('Replicas', inputs.replicas),
      ),
    ),
    card(
      'Container (optional)',
      h(
        'div',
        'fields',
        field('Command', inputs.command, 'Run with sh -c.'),
        field('Environment', inputs.env, 'One NAME=value per line.'),
        field('CPU request', inputs.cpu, 'Such as 100m.'),
        field('Memory request', inputs.memory, 'Such as 128Mi.'),
      ),
    ),
    card(
      'Network (optional)',
      h(
        'div',
        'fields',
        field('Port', inputs.port, 'Adds a Service.'),
        field('Service type', inputs.type),
        field('Ingress host', inputs.host, 'Adds an Ingress.'),
      ),
    ),
    problem,
    h(
      'div',
      'toolbar',
      submit,
      button('Edit as YAML', () => {
        carriedText = text();
        location.hash = href('/deploy/yaml');
      }),
    ),
  );
}

/** @param {Page} page */
async function yaml(page) {
  const view = await editor('');
  view.setText(carriedText);
  carriedText = '';
  const namespace = page.namespace || 'default';
  const file = h('input', {
    type: 'file',
    accept: '.yaml,.yml,.json',
    multiple: true,
    hidden: true,
  });
  file.onchange = async () => {
    view.setText(
      (await Promise.all([...(file.files ?? [])].map(one => one.text()))).join('\n---\n'),
    );
    file.value = '';
  };
  const review = () =>
    view.attempt(async () => {
      const text = view.text();
      const preview = await apply(text, { namespace, dryRun: true });
      const body = [
        changeList(preview),
        preview.items.some(one => affectsPods(one.resource)) && planPreview({ namespace }, text),
      ];
      ask({ title: 'Apply these changes?', body, verb: 'Apply', wide: true }, async () =>
        finish(page, (await apply(text, { namespace })).items),
      );
    });
  return [
    h(
      'div',
      'toolbar',
      h(
        'span',
        'muted grow',
        `Paste one or more manifests. Those without a namespace go to ${namespace}.`,
      ),
      rewindButton('Rewind namespace', namespace),
      file,
      button('Open files', () => file.click()),
      button('Review changes', review, 'primary'),
    ),
    view.element,
  ];
}

/** @param {Page} page @param {string} [tab] */
export async function deployPage(page, tab) {
  return [
    heading('Deploy', 'Run an image, or apply your own manifests'),
    tabs(
      [
        ['Form', href('/deploy')],
        ['YAML', href('/deploy/yaml')],
      ],
      tab ? 'YAML' : 'Form',
    ),
    page.revision ? notice('Go back to live to deploy.') : tab ? await yaml(page) : form(page),
  ];
}
