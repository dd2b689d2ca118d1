// Sign-in through the cluster's OIDC provider: the authorization code flow with PKCE.
import { ApiError, call, search } from './api.js';
import { replaceToken } from './tabs.js';

const PATH = '/dashboard/api/provider';
const redirect = `${location.origin}/dashboard/`;
let timer = 0;

/** @param {Uint8Array} bytes */
const base64url = bytes =>
  btoa(String.fromCharCode(...bytes)).replace(/[+/=]/g, one => ({ '+': '-', '/': '_' })[one] ?? '');
const random = () => base64url(crypto.getRandomValues(new Uint8Array(32)));

/** Empty if the cluster has no provider. */
export const providerSettings = () => call(PATH);

/** Leaves for the provider's page. */
export async function beginSignIn() {
  const { url, clientID, scope } = await providerSettings();
  if (!url) throw new ApiError(502, 'The server cannot reach the identity provider.');
  const [state, nonce, verifier] = [random(), random(), random()];
  const digest = await crypto.subtle.digest('SHA-256', new TextEncoder().encode(verifier));
  sessionStorage.setItem('attempt', JSON.stringify({ state, nonce, verifier, at: location.hash }));
  const query = search({
    response_type: 'code',
    client_id: clientID,
    redirect_uri: redirect,
    scope,
    state,
    nonce,
    code_challenge: base64url(new Uint8Array(digest)),
    code_challenge_method: 'S256',
  });
  location.assign(url + (url.includes('?') ? `&${query.slice(1)}` : query));
}

/** Completes a sign-in if the provider has just sent the browser back. */
export async function finishSignIn() {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('state')) return planRenewal();
  const { state, nonce, verifier, at } = JSON.parse(sessionStorage.getItem('attempt') ?? '{}');
  sessionStorage.removeItem('attempt');
  history.replaceState(null, '', redirect + (at ?? ''));
  if (answer.get('state') !== state) throw new ApiError(400, 'This sign-in was not begun here.');
  const refusal = answer.get('error_description') ?? answer.get('error');
  if (refusal) throw new ApiError(400, `The provider refused the sign-in: ${refusal}`);
  await redeem({ code: answer.get('code'), nonce, verifier, redirect });
}

export function forgetProvider() {
  clearTimeout(timer);
  sessionStorage.removeItem('renewal');
}

/** @param {Json} grant */
async function redeem(grant) {
  const issued = await call(PATH, { method: 'POST', body: grant });
  const refreshToken = issued.refreshToken ?? grant.refreshToken;
  replaceToken(issued.token);
  forgetProvider();
  if (!refreshToken) return;
  const due = Date.now() + Math.min(Math.max(issued.seconds, 2), 86_400) * 500;
  sessionStorage.setItem('renewal', JSON.stringify({ refreshToken, due }));
  planRenewal();
}

/** ID tokens may last only minutes, so each is replaced halfway through. */
function planRenewal() {
  const { refreshToken, due } = JSON.parse(sessionStorage.getItem('renewal') ?? '{}');
  if (!refreshToken) return;
  // A failure does not end the session: the present token lasts until it expires.
  const renew = () =>
    redeem({ refreshToken }).catch(() => {
      if (sessionStorage.getItem('renewal')) timer = setTimeout(renew, 20_000);
    });
  clearTimeout(timer);
  timer = setTimeout(renew, due - Date.now());
}
