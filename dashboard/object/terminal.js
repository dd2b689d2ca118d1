import { ApiError, call, pathOf, token } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { redraw } from '../core/route.js';
import { badge, button, field, notice } from '../widgets/basics.js';
import { createTerminal, loadTerminal } from '../widgets/xterm.js';
import { containerMenu } from './logs.js';

const channels = { input: 0, status: 3, resize: 4 };
const shell = 'export TERM=xterm-256color; command -v bash >/dev/null && exec bash; exec sh';

/**
 * A browser hides why a WebSocket was refused, so this asks first.
 * @param {Subject} subject
 */
async function requirePermission({ namespace, name }) {
  const apiVersion = 'authorization.k8s.io/v1';
  const resourceAttributes = {
    verb: 'create',
    resource: 'pods',
    subresource: 'exec',
    namespace,
    name,
  };
  const body = { apiVersion, kind: 'SelfSubjectAccessReview', spec: { resourceAttributes } };
  const { status } = await call(`/apis/${apiVersion}/selfsubjectaccessreviews`, {
    method: 'POST',
    body,
  });
  if (!status.allowed)
    throw new ApiError(403, `A terminal needs permission to create pods/exec in ${namespace}.`);
}

/** @param {Subject} subject @param {string} container */
function connect(subject, container) {
  const query = new URLSearchParams({ container, stdin: 'true', stdout: 'true', tty: 'true' });
  for (const word of ['sh', '-c', shell]) query.append('command', word);
  const bearer = btoa(token()).replace(/\+/g, '-').replace(/\//g, '_').replace(/=/g, '');
  const socket = new WebSocket(
    `${location.origin.replace('http', 'ws')}${pathOf(subject, 'exec')}?${query}`,
    ['v5.channel.k8s.io', `base64url.bearer.authorization.k8s.io.${bearer}`],
  );
  socket.binaryType = 'arraybuffer';
  return socket;
}

/** @param {Page} page @param {Subject} subject */
export async function terminalTab(page, subject) {
  await Promise.all([requirePermission(subject), loadTerminal()]);
  if (page.signal.aborted) return null;
  const [screen, state, problem] = [
    h('div', 'screen'),
    h('span', { role: 'status' }, badge('Connecting')),
    h('div'),
  ];
  const reconnect = button('Reconnect', redraw);
  const menu = containerMenu(page, subject.object, redraw);
  /** @type {WebSocket | undefined} */
  let socket;
  /** @param {number} channel @param {string} text */
  const write = (channel, text) =>
    socket?.readyState === WebSocket.OPEN &&
    socket.send(new TextEncoder().encode(String.fromCharCode(channel) + text));
  function resize() {
    write(channels.resize, JSON.stringify({ Width: terminal.cols, Height: terminal.rows }));
  }
  const terminal = createTerminal(screen, page.signal, {
    open,
    input: text => write(channels.input, text),
    resize,
  });

  function open() {
    socket = connect(subject, menu.value);
    page.signal.addEventListener('abort', () => socket?.close());
    socket.onopen = () => {
      fill(state, badge('Connected', 'good'));
      resize();
      terminal.focus();
    };
    const decoder = new TextDecoder();
    socket.onmessage = ({ data }) => {
      const frame = new Uint8Array(data);
      const text = decoder.decode(frame.subarray(1), { stream: true });
      if (frame[0] !== channels.status) terminal.write(text);
      else if (text && JSON.parse(text).message) fill(problem, notice(JSON.parse(text).message));
    };
    socket.onerror = () =>
      fill(problem, notice('The connection failed. The container must be running and contain sh.'));
    socket.onclose = () => fill(state, badge('Closed'));
  }
  return [
    h(
      'div',
      'toolbar',
      field('Container', menu),
      state,
      h('span', 'muted grow', 'Shift+Tab leaves the terminal.'),
      reconnect,
    ),
    problem,
    h('div', 'console', screen),
  ];
}
