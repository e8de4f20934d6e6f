import type { Payload } from '../../../../lib/index.ts';
import type { SecretGuard, SecretRef } from '../../../../vault/index.ts';

export const DAMAGED_IN_SNAPSHOT = 'it cannot be decrypted in this snapshot; use an earlier one';
export const WOULD_REVEAL = 'permission denied: this token may not read the value in the backup';

/** Why no plain put with any of these sets of fields would be allowed, if so. */
export function writeRefusal(
  secrets: SecretGuard,
  target: SecretRef,
  creates: boolean,
  anyOf: readonly Payload[],
): string | undefined {
  const puts = anyOf.map((fields) => ({ as: 'put', creates, fields }) as const);
  if (puts.some((put) => secrets.may(target, put))) return undefined;
  return puts.some((put) => secrets.needsApproval(target, put))
    ? 'writing it requires approval, which a restore cannot request'
    : 'permission denied';
}
