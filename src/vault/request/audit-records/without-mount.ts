import type { Payload } from '../../../lib/index.ts';
import type { OperationFace } from '../../plugin/operations/operation.ts';
import type { AuditHasher } from './audit-hash.ts';

interface Recorded {
  readonly operation: Pick<OperationFace, 'pathTemplate' | 'request'>;
  readonly payload: Payload;
}

/**
 * Prepares a refused request for the audit log if it names a mount that doesn't exist. Its path was then split by a
 * guess: `old/team/keys/db` may be a secret in `old`, and not a key in `old/team`. So only the part that must be a mount
 * stays readable.
 *
 * @param mountOf returns the mount that contains a path.
 */
export function hiddenWithoutMount<About extends Recorded>(
  about: About,
  mountOf: (path: string) => string | undefined,
  hash: AuditHasher,
): About {
  const { operation, payload } = about;
  const { mount } = payload;
  if (typeof mount !== 'string' || !operation.pathTemplate.startsWith('{mount}')) return about;
  const found = mountOf(mount);
  if (found === mount) return about;
  const readable = found ?? mount.split('/', 1)[0] ?? '';
  const rest = mount.slice(readable.length + 1);
  const fields = Object.entries(operation.request).map(([name, field]) => [
    name,
    field.type === 'string' && name !== 'mount' ? { ...field, sensitive: true } : field,
  ]);
  return {
    ...about,
    operation: { ...operation, request: Object.fromEntries(fields) },
    payload: { ...payload, mount: rest === '' ? mount : `${readable}/${hash(rest)}` },
  };
}
