import { call } from '../core/api.js';
import { fill, h, svg } from '../core/dom.js';
import { dateTime, items } from '../core/format.js';
import { href, past, redraw, remember, route, withQuery } from '../core/route.js';
import { icon, messageOf } from './basics.js';
import { rewindButton } from './undo.js';

const marksMax = 200;

/** The changes along the slider. Each one links to the moment before it. */
function changeMarks() {
  const element = svg('svg', { class: 'marks', role: 'group', 'aria-label': 'Changes' });
  const remark = h('small');
  /** @type {{namespace: string, time: number, answer: Promise<Json>} | undefined} */
  let known;
  /** @param {string} namespace @param {number} start @param {number} end @param {AbortSignal} signal */
  async function show(namespace, start, end, signal) {
    // Dragging the slider draws the page many times.
    if (known?.namespace !== namespace || Date.now() - known.time > 5000) {
      const query = { namespace, since: 0, limit: marksMax };
      known = { namespace, time: Date.now(), answer: call('/martlet/v1/changes', { query }) };
    }
    const result = await known.answer.catch(error => ({ error }));
    if (signal.aborted) return;
    /** @type {Action[]} */
    const actions = items(result.items).slice().reverse();
    fill(
      element,
      actions.map(({ time, before, command, user }) => {
        const share = Math.max(0, Math.min(1, (Date.parse(time) - start) / (end - start || 1)));
        return svg(
          'a',
          { href: withQuery({ at: before }) },
          svg('title', {}, `Before ${command} by ${user}, ${dateTime(time)}`),
          svg('rect', { x: `${share * 100}%`, y: 1, width: 4, height: 10, rx: 1 }),
        );
      }),
    );
    fill(
      remark,
      result.error && `Changes are not marked: ${messageOf(result.error)}`,
      result.continue && `Only the latest ${actions.length} changes are marked.`,
    );
  }
  return { element, remark, show };
}

/** The slider that shows the cluster at an earlier time. */
export function timeBar() {
  const slider = h('input', { type: 'range', step: 1, 'aria-label': 'Time' });
  const [shown, oldest, links] = [h('output'), h('span', 'muted'), h('div', 'toolbar')];
  const marks = changeMarks();
  const element = h(
    'div',
    { class: 'timebar', hidden: true },
    icon('clock'),
    shown,
    oldest,
    h('div', 'track', slider, marks.element, marks.remark),
    h('span', 'muted', 'now'),
    links,
  );
  /** @param {string} detail */
  function describe(detail, time = slider.valueAsNumber * 1000) {
    slider.setAttribute('aria-valuetext', dateTime(time));
    fill(shown, h('strong', '', dateTime(time)), h('small', '', detail));
  }
  let timer = 0;
  slider.oninput = () => {
    describe('…');
    clearTimeout(timer);
    timer = setTimeout(() => {
      remember({ at: new Date(slider.valueAsNumber * 1000).toISOString() });
      redraw();
    }, 150);
  };
  return {
    element,
    /**
     * Returns the revision at that time.
     * @param {string | null} at @param {AbortSignal} signal
     */
    async show(at, signal) {
      element.hidden = !at;
      clearTimeout(timer);
      past.time = 0;
      if (!at) return undefined;
      const rewind = h('span');
      fill(
        links,
        h(
          'a',
          { class: 'button small', href: href('/changes', { from: at, at: '' }) },
          'Changes since',
        ),
        rewind,
        h('a', { class: 'button small primary', href: withQuery({ at: '' }) }, 'Back to live'),
      );
      const point = await call('/martlet/v1/revision', { query: { at }, signal });
      if (at === 'now') remember({ at: point.now });
      const start = Date.parse(point.oldest.time ?? point.now);
      const asked = at.includes('T') ? at : at === 'now' ? point.now : point.time;
      const time = Math.max(start, Date.parse(asked ?? point.now));
      past.time = time;
      slider.min = String(Math.ceil(start / 1000));
      slider.max = String(Math.ceil(Date.parse(point.now) / 1000));
      if (document.activeElement !== slider) slider.value = String(time / 1000);
      const namespace = route().query.get('ns') ?? '';
      fill(rewind, rewindButton('Rewind to here', namespace, point.revision, 'small'));
      marks.show(namespace, +slider.min * 1000, +slider.max * 1000, signal);
      oldest.textContent = dateTime(start);
      describe(
        point.notes.length ? 'The oldest time available' : `Revision ${point.revision}, read-only`,
        time,
      );
      return Number(point.revision);
    },
  };
}
