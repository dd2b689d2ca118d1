// Tabs share a sign-in without storing it for good, so that a link also works in a new tab.
import { token } from './api.js';

const channel = new BroadcastChannel('session');
/** @type {(token: string) => void} */
let receive = () => {};

/** @param {MessageEvent} event */
channel.onmessage = ({ data }) => {
  if (data.type === 'offer') receive(data.token);
  else if (data.type === 'ask' && token()) channel.postMessage({ type: 'offer', token: token() });
  else if (data.type === 'leave' && data.token === token()) leave();
  else if (data.type === 'renew' && data.old && data.old === token())
    sessionStorage.setItem('token', data.token);
};

/**
 * Also in the tabs that borrowed the old one.
 * @param {string} renewed
 */
export function replaceToken(renewed) {
  channel.postMessage({ type: 'renew', old: token(), token: renewed });
  sessionStorage.setItem('token', renewed);
}

/** @param {() => void} late Called if a busy tab answers after the wait. */
export async function borrowToken(late) {
  channel.postMessage({ type: 'ask' });
  const offered = await new Promise(resolve => {
    receive = resolve;
    setTimeout(resolve, 400);
  });
  if (offered) return sessionStorage.setItem('token', offered);
  receive = value => {
    receive = () => {};
    if (token()) return;
    sessionStorage.setItem('token', value);
    late();
  };
}

function leave() {
  sessionStorage.clear();
  location.reload();
}

export function leaveAllTabs() {
  channel.postMessage({ type: 'leave', token: token() });
  leave();
}
