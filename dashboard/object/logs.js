import { codeOf, isTransient, lines, pathOf, send, sleep } from '../core/api.js';
import { coalesced, fill, h } from '../core/dom.js';
import { counted, items } from '../core/format.js';
import { remember } from '../core/route.js';
import {
  button,
  checkbox,
  field,
  messageOf,
  notice,
  searchBox,
  select,
} from '../widgets/basics.js';

const linesMax = 5000;

/** @param {Page} page @param {Json} pod @param {() => void} changed */
export function containerMenu({ query }, { metadata, spec }, changed) {
  const names = [spec.containers, spec.initContainers, spec.ephemeralContainers]
    .flatMap(items)
    .map(one => [one.name]);
  const chosen =
    query.get('container') ?? metadata.annotations?.['kubectl.kubernetes.io/default-container'];
  return select(names, chosen, container => {
    remember({ container });
    changed();
  });
}

/** @param {Page} page @param {Subject} subject */
export function logsTab(page, subject) {
  const options = { follow: true, previous: page.query.has('previous'), timestamps: false };
  const output = h('div', {
    class: 'console logs',
    role: 'log',
    tabindex: 0,
    'aria-label': 'Log',
    'aria-live': 'off',
  });
  const [problem, count] = [h('div'), h('span', 'muted grow', 'Loading…')];
  /** @type {string[]} */
  let log = [];
  /** How many lines at the end of the log are not drawn yet. */
  let fresh = 0;
  const input = searchBox('Search the log', page.query.get('q') ?? '', () => {
    remember({ q: input.value });
    fill(output);
    fresh = log.length;
    draw();
  });

  function draw() {
    const isAtEnd = output.scrollHeight - output.scrollTop - output.clientHeight < 40;
    const pattern = new RegExp(`(${input.value.replace(/[^\w\s]/g, '\\$&')})`, 'i');
    for (const line of log.slice(Math.max(0, log.length - fresh))) {
      if (!pattern.test(line)) continue;
      const parts = input.value ? line.split(pattern) : [line || ' '];
      output.append(
        h(
          'div',
          '',
          parts.map((part, index) => (index % 2 ? h('mark', '', part) : part)),
        ),
      );
    }
    fresh = 0;
    for (let surplus = output.childElementCount - linesMax; surplus > 0; surplus--)
      output.firstChild?.remove();
    fill(
      count,
      log.length
        ? counted(output.childElementCount, input.value ? 'matching line' : 'line')
        : 'No output',
    );
    if (isAtEnd) output.scrollTop = output.scrollHeight;
  }
  const later = coalesced(draw, 50);

  let reading = new AbortController();
  page.signal.addEventListener('abort', () => reading.abort());
  /** @returns {Promise<void>} */
  async function read() {
    reading.abort();
    const { signal } = (reading = new AbortController());
    const query = {
      ...options,
      follow: options.follow && !options.previous,
      container: menu.value,
      tailLines: linesMax,
    };
    try {
      const response = await send(pathOf(subject, 'log'), { query, signal });
      log = [];
      fill(problem);
      fill(output);
      later();
      for await (const batch of lines(response, signal)) {
        log = log
          .concat(batch.map(line => line.slice(0, 20_000).replace(/\x1b\[[\d;?]*[A-Za-z]/g, '')))
          .slice(-linesMax);
        fresh += batch.length;
        later();
      }
    } catch (error) {
      if (signal.aborted) return;
      if (codeOf(error) !== 0)
        fill(problem, notice(messageOf(error), codeOf(error) === 403 ? 'bad' : 'warn'));
      later();
      if (isTransient(error)) await sleep(1000).then(() => (signal.aborted ? undefined : read()));
    }
  }
  function restart() {
    log = [];
    fill(output);
    read();
  }
  const menu = containerMenu(page, subject.object, restart);

  // Following continues with the container's next run.
  let run = '';
  subject.observe(() => {
    const { status = {} } = subject.object;
    const own = [status.containerStatuses, status.initContainerStatuses]
      .flatMap(items)
      .find(one => one.name === menu.value);
    const current = `${own?.containerID} ${own?.restartCount} ${!own?.state?.waiting}`;
    if (current !== run && (options.follow || !run)) read();
    run = current;
  });

  async function download() {
    const response = await send(pathOf(subject, 'log'), {
      query: { ...options, follow: false, container: menu.value },
    });
    const href = URL.createObjectURL(new Blob([await response.blob()], { type: 'text/plain' }));
    h('a', { href, download: `${subject.name}-${menu.value}.log` }).click();
    setTimeout(() => URL.revokeObjectURL(href), 10_000);
  }
  /** @param {string} text @param {keyof typeof options} key */
  const option = (text, key) =>
    checkbox(text, options[key], checked => {
      options[key] = checked;
      remember({ previous: options.previous });
      restart();
    });
  return [
    h(
      'div',
      'toolbar',
      field('Container', menu),
      option('Follow', 'follow'),
      option('Previous', 'previous'),
      option('Timestamps', 'timestamps'),
      count,
      input,
      button('Download', download),
    ),
    problem,
    output,
  ];
}
