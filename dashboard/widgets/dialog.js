import { fill, h } from '../core/dom.js';
import { button, messageOf, notice, toast } from './basics.js';

/** @param {string} title @param {Child} content */
export function modal(title, content, style = '') {
  const element = h('dialog', { class: style, 'aria-label': title }, content);
  element.onclose = () => element.remove();
  document.body.append(element);
  element.showModal();
  return element;
}

/**
 * Asks before an action. If the action fails, the dialog stays open and shows why.
 * @param {{title: string, body: Child, verb: string, danger?: boolean, wide?: boolean}} question
 * @param {(closed: AbortSignal) => Promise<string>} action Returns the message for success.
 */
export function ask({ title, body, verb, danger, wide }, action) {
  const closed = new AbortController();
  const problem = h('div');
  const submit = h('button', `button ${danger ? 'destructive' : 'primary'}`, verb);
  const cancel = button('Cancel', () => element.close());
  const form = h(
    'form',
    'stack',
    h('h2', '', title),
    h('div', 'stack content', body),
    problem,
    h('footer', 'toolbar', cancel, submit),
  );
  const element = modal(title, form, wide ? 'wide' : '');
  if (!form.querySelector('input, select')) cancel.focus();
  element.addEventListener('close', () => closed.abort());
  form.onsubmit = async event => {
    event.preventDefault();
    submit.disabled = true;
    try {
      toast(await action(closed.signal));
      element.close();
    } catch (error) {
      fill(problem, notice(messageOf(error), 'bad'));
      submit.disabled = false;
      submit.focus();
    }
  };
  return { submit, closed: closed.signal };
}
