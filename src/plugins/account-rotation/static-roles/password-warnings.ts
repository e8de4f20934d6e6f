import { hasCode } from '../../../lib/index.ts';
import { type ProcedureContext, UNTESTED_PASSWORD } from '../../../vault/index.ts';
import { loginVersion } from '../own-login.ts';
import type { RotationOf } from '../password-rotator.ts';

const TIMEOUT_MS = 5_000;

export const warningsField = { type: { list: 'string' }, about: 'Warnings' } as const;

/**
 * Logs in with the password that readers get, and warns if the server refuses it. A rotation only fails for that if the
 * previous password worked, which is never known for a new role.
 * @param hint names a setting of the role that is the likely cause.
 */
export async function passwordWarnings(
  c: ProcedureContext,
  rotation: RotationOf,
  hint: string | undefined,
): Promise<readonly string[]> {
  const { result: account } = await c.transact((storage) => rotation.read(storage));
  if (account === undefined || account.next !== undefined || account.login.password === '')
    return [];
  try {
    const response = await rotation.server.tryLogin(account.login, AbortSignal.timeout(TIMEOUT_MS));
    if (response !== 'refused') return [];
  } catch (error) {
    // The request has succeeded, even if the server fails now.
    if (!hasCode(error, 'account.refused', 'account.server-unreachable')) throw error;
    return [];
  }
  // A concurrent rotation may have replaced the password during the test.
  const { result: current } = await c.transact((storage) => rotation.read(storage));
  if (current === undefined || loginVersion(current) !== loginVersion(account)) return [];
  return [hint === undefined ? UNTESTED_PASSWORD : `${UNTESTED_PASSWORD}: ${hint}`];
}
