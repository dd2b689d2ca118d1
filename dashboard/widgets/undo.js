import { call } from '../core/api.js';
import { counted } from '../core/format.js';
import { ask } from './dialog.js';
import { changeList } from './diff.js';

/**
 * Previews an undo, and performs exactly what was shown.
 * @param {{resource: string, namespace?: string, name: string}} object
 * @param {Query} target @param {() => void} [done]
 */
export async function undo({ resource, namespace, name }, target, done) {
  /** @param {Query} extra */
  const request = extra =>
    call('/martlet/v1/undo', {
      method: 'POST',
      query: { resource, namespace, name, ...target, ...extra },
    });
  const preview = await request({ dryRun: true });
  const restores = preview.items.some((/** @type {Change} */ one) => one.operation === 'created');
  const verb = restores ? 'Restore' : 'Revert';
  ask({ title: `${verb} ${name}?`, body: changeList(preview), verb, wide: true }, async () => {
    const result = await request({ plan: preview.plan });
    done?.();
    return restores ? `Restored ${counted(result.items.length, 'object')}` : `Reverted ${name}`;
  });
}
