// Rewinding to a time and undoing one change. Both perform exactly what their preview showed.
import { call } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { counted, dateTime } from '../core/format.js';
import { kindOf } from '../core/kinds.js';
import { permitted } from '../core/rights.js';
import { draft, redraw, remember } from '../core/route.js';
import { button, checkbox, empty, field, icon, loading, messageOf, notice } from './basics.js';
import { ask } from './dialog.js';
import { changeList } from './diff.js';

/**
 * The server words its advice for the command line.
 * @param {string} text
 */
const withoutFlags = text => text.replace('--prune', 'Prune').replace('--exclude', '"Leave out"');

/**
 * @param {{title: string, verb: string, danger?: boolean}} question @param {Query} query
 * @param {HTMLInputElement} [time] Where the user chooses the point to go back to.
 */
function dialog(question, query, time) {
  const result = h('div', 'stack');
  const exclude = h('input', { placeholder: 'Such as secret/key, jobs' });
  /** @type {{plan: string, to: Json} | undefined} */
  let preview;
  let [prune, latest] = [false, 0];
  /** @param {Query} extra */
  const request = extra =>
    call('/martlet/v1/rewind', {
      method: 'POST',
      query: { ...query, prune, exclude: exclude.value.replace(/\s/g, ''), ...extra },
    });
  function forget() {
    [preview, submit.disabled] = [undefined, true];
    fill(result, loading());
    return ++latest;
  }
  async function show() {
    const number = forget();
    try {
      const answer = await request({ to: time?.value.trim(), dryRun: true });
      if (number !== latest) return;
      const { time: then, revision } = answer.to;
      const point = `${then ? dateTime(then) : ''} (revision ${revision})`;
      const count = answer.items.length;
      fill(
        result,
        count > 0 && h('p', 'muted', `${counted(count, 'object')} to put back as of ${point}`),
        changeList({ items: answer.items, notes: answer.notes.map(withoutFlags) }),
        !count && empty('Nothing to undo', `Compared with ${point}`, 'check'),
      );
      [preview, submit.disabled] = [answer, !count];
    } catch (error) {
      if (number === latest) fill(result, notice(withoutFlags(messageOf(error)), 'bad'));
    }
  }
  let timer = 0;
  for (const input of time ? [time, exclude] : [exclude]) {
    input.oninput = () => {
      forget();
      clearTimeout(timer);
      timer = setTimeout(show, 400);
    };
    // Enter ends the typing, and must not also confirm what was not read yet.
    input.onkeydown = event => void (event.key === 'Enter' && event.preventDefault());
  }
  const controls = h(
    'div',
    'fields bare',
    time && field('Back to', time, 'A duration such as 10m, a revision, or an RFC 3339 time.'),
    field('Leave out', exclude),
  );
  const pruning = checkbox(
    `Prune: ${time ? 'remove newer objects' : 'also remove new namespaces, definitions and claims'}`,
    false,
    checked => {
      prune = checked;
      show();
    },
  );
  const options = h('div', 'stack', controls, pruning);
  const body = time
    ? [options, result]
    : [result, h('details', 'options', h('summary', '', 'Options'), options)];
  const { submit } = ask({ ...question, body, wide: true }, async () => {
    if (!preview) throw new Error('Wait for the preview.');
    const done = await request({ to: time && preview.to.revision, plan: preview.plan });
    if (!draft.isDirty) {
      remember({ at: '', until: '' });
      redraw();
    }
    return `Put back ${counted(done.items.length, 'object')}`;
  });
  show();
}

/** @param {{revision: number, command: string, user: string}} action */
export function undoChange({ revision, command, user }) {
  dialog({ title: `Undo ${command} by ${user}?`, verb: 'Undo' }, { change: revision });
}

/**
 * @param {Child} text @param {string} namespace Empty for the whole cluster.
 * @param {string | number} to
 */
export function rewindButton(text, namespace, to = '10m', style = '') {
  const title = `Rewind ${namespace ? `namespace ${namespace}` : 'the whole cluster'}?`;
  const open = () =>
    dialog(
      { title, verb: 'Rewind', danger: !namespace },
      { namespace, allNamespaces: !namespace },
      h('input', { value: to, required: true }),
    );
  return permitted(
    button([icon('rewind'), text], open, style),
    ['deployments.apps', 'configmaps'].map(id => ['patch', { kind: kindOf(id), namespace }]),
    'some',
  );
}
