import { fill, h, load } from '../core/dom.js';
import { draft } from '../core/route.js';
import { messageOf, notice } from './basics.js';

/**
 * A YAML editor with a place for errors. Tab moves the focus.
 * @param {string} value
 */
export async function editor(value, readOnly = false) {
  await Promise.all(['js', 'css'].map(type => load(`vendor/codemirror/lib/codemirror.${type}`)));
  await load('vendor/codemirror/mode/yaml/yaml.js');
  const [frame, problem] = [h('div', 'card editor'), h('div')];
  const view = CodeMirror(frame, {
    value,
    readOnly,
    mode: 'yaml',
    lineNumbers: true,
    screenReaderLabel: 'YAML',
    extraKeys: { Tab: false, 'Shift-Tab': false },
  });
  new ResizeObserver(() => view.refresh()).observe(frame);
  /** @type {unknown} */
  let marked;
  view.on('change', () => {
    draft.isDirty = view.getValue() !== value;
    if (marked) view.removeLineClass(marked, 'background', 'error-line');
  });
  return {
    element: h('div', 'stack', problem, frame),
    /** @returns {string} */
    text: () => view.getValue(),
    /** @param {string} text */
    setText: text => view.setValue(text),
    /**
     * Shows the action's error, and marks the line that it names.
     * @param {() => Promise<void>} action
     */
    async attempt(action) {
      fill(problem);
      try {
        await action();
      } catch (error) {
        fill(problem, notice(messageOf(error), 'bad'));
        const line = Number(/^(?:document at )?line (\d+)/.exec(messageOf(error))?.[1]) - 1;
        if (Number.isNaN(line)) return;
        marked = view.addLineClass(Math.min(line, view.lastLine()), 'background', 'error-line');
        view.setCursor(line, 0);
        view.focus();
      }
    },
  };
}
