import { call } from '../core/api.js';
import { fill, h } from '../core/dom.js';
import { dateTime } from '../core/format.js';
import { href, redraw, remember, route, withQuery } from '../core/route.js';
import { icon } from './basics.js';
import { rewindButton } from './rewind.js';

/** The slider that shows the cluster at an earlier time. */
export function timeBar() {
  const slider = h('input', { type: 'range', step: 1, 'aria-label': 'Time' });
  const [shown, oldest, links] = [h('output'), h('span', 'muted'), h('div', 'toolbar')];
  const element = h(
    'div',
    { class: 'timebar', hidden: true },
    icon('clock'),
    shown,
    oldest,
    slider,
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
      slider.min = String(Math.ceil(start / 1000));
      slider.max = String(Math.ceil(Date.parse(point.now) / 1000));
      if (document.activeElement !== slider) slider.value = String(time / 1000);
      const namespace = route().query.get('ns') ?? '';
      fill(rewind, rewindButton('Rewind to here', namespace, point.revision, 'small'));
      oldest.textContent = dateTime(start);
      describe(
        point.notes.length ? 'The oldest time available' : `Revision ${point.revision}, read-only`,
        time,
      );
      return Number(point.revision);
    },
  };
}
