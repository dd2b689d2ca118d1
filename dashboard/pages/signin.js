import { h } from '../core/dom.js';
import { field, notice } from '../widgets/basics.js';

/** @param {string} problem @param {() => void} signedIn */
export function signInPage(problem, signedIn) {
  const input = h('input', {
    type: 'password',
    required: true,
    autocomplete: 'off',
    pattern: '[ -~]+',
  });
  /** @param {Event} event */
  function onsubmit(event) {
    event.preventDefault();
    sessionStorage.setItem('token', input.value.trim().replace(/^Bearer /i, ''));
    signedIn();
  }
  return h(
    'main',
    'signin',
    h(
      'form',
      { class: 'card stack', onsubmit },
      h('img', { src: 'icon.svg', alt: '' }),
      h('h1', '', 'Sign in to Martlet'),
      problem && notice(problem, 'bad'),
      h('p', 'muted', 'Run this command and open the link that it prints:'),
      h('pre', '', 'martlet dashboard'),
      h('div', 'or', 'or'),
      field('Token', input, 'For example, from kubectl create token NAME.'),
      h('button', 'button primary', 'Sign in'),
    ),
  );
}
