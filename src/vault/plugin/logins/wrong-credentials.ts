import { StrongroomError } from '../../../lib/index.ts';

/** The failed check for each error. The error itself doesn't reveal it to the caller. */
const checks = new WeakMap<StrongroomError, string>();

/**
 * The error for every refused login, whatever was wrong, so that unauthenticated clients don't learn what exists.
 * @param check the check that failed, as a sentence for operators. It appears in the audit log and in `strongroom why`,
 *   so it must not contain anything that was sent.
 */
export function wrongCredentials(check = ''): StrongroomError {
  return withCheck(refusedLogin(), check);
}

/** The error for a refused login, in the text that Vault's clients expect of this type of auth method. */
export function refusedLogin(method?: string): StrongroomError {
  return new StrongroomError(
    'auth.wrong-credentials',
    'Cannot log in: the credentials are invalid, or there is no such auth method',
    method === undefined ? {} : { details: { method } },
  );
}

/** Attaches the failed check to a login error, as a sentence that only operators see. */
export function withCheck(error: StrongroomError, check: string): StrongroomError {
  if (check !== '') checks.set(error, check);
  return error;
}

/** The check that failed; "" if unknown. */
export function failedCheck(error: unknown): string {
  return error instanceof StrongroomError ? (checks.get(error) ?? '') : '';
}
