import { type ErrorCode, errorMessage, StrongroomError, unreachable } from '../../lib/index.ts';
import { CryptokiError, ModuleLoadError } from './cryptoki.ts';
import { CKR, returnValue } from './return-values.ts';

/**
 * Adds context to an error: the attempt, the token, its return value, and a remedy. It never gets a PIN, so it cannot
 * reveal one.
 *
 * @param attempt such as `unwrap under key "strongroom/..."`.
 */
export function named(error: unknown, attempt: string, token: string): StrongroomError {
  if (error instanceof StrongroomError) return error;
  if (error instanceof ModuleLoadError) {
    return new StrongroomError(
      'hsm.module-missing',
      `Cannot load the PKCS#11 module for token "${token}": ${error.message}; install it or correct the path in the slot's configuration`,
    );
  }
  if (!(error instanceof CryptokiError)) {
    return new StrongroomError(
      'hsm.misuse',
      `Cannot ${attempt} on token "${token}": ${errorMessage(error)}`,
    );
  }
  const { code, hint } = meaning(error);
  return new StrongroomError(
    code,
    `Cannot ${attempt} on token "${token}": ${error.message}${hint === '' ? '' : `; ${hint}`}`,
    {
      details: {
        method: error.method,
        ckr: returnValue(error.code).name,
        ckrNumber: error.code,
        token,
      },
    },
  );
}

/** Whether the data may have caused the error. A dead token returns the same codes, so a canary decides. */
export function mayBeDataError(error: unknown): boolean {
  if (!(error instanceof CryptokiError)) return false;
  return (
    returnValue(error.code).class === 'data' ||
    error.code === CKR.GENERAL_ERROR ||
    error.code === CKR.FUNCTION_FAILED
  );
}

/** Whether the token refused a mechanism, or one of its parameters, as unsupported. */
export function isMechanismRefused(error: unknown): boolean {
  const refusals: readonly number[] = [
    CKR.ARGUMENTS_BAD,
    CKR.FUNCTION_NOT_SUPPORTED,
    CKR.MECHANISM_INVALID,
    CKR.MECHANISM_PARAM_INVALID,
  ];
  return error instanceof CryptokiError && refusals.includes(error.code);
}

function meaning({ code: ckr, method }: CryptokiError): {
  readonly code: ErrorCode;
  readonly hint: string;
} {
  if (method === 'C_SetPIN' && ckr === CKR.FUNCTION_NOT_SUPPORTED) {
    return {
      code: 'hsm.policy-violation',
      hint: "like YubiHSM 2 and AWS CloudHSM, this device changes PINs only with its vendor's tools",
    };
  }
  switch (ckr) {
    case CKR.PIN_INCORRECT:
    case CKR.PIN_INVALID:
    case CKR.PIN_LEN_RANGE:
      return {
        code: 'hsm.pin-rejected',
        hint: 'this PIN is not retried; put the correct one into the PIN source',
      };
    case CKR.PIN_LOCKED:
      return {
        code: 'hsm.pin-locked',
        hint: 'the security officer unlocks it by setting a new user PIN (C_InitPIN)',
      };
    case CKR.PIN_EXPIRED:
      return { code: 'hsm.pin-unusable', hint: 'the user PIN has expired, set a new one' };
    case CKR.USER_PIN_NOT_INITIALIZED:
      return {
        code: 'hsm.pin-unusable',
        hint: 'the security officer must set a user PIN (C_InitPIN)',
      };
    case CKR.SESSION_COUNT:
      return { code: 'hsm.sessions-exhausted', hint: 'other programs hold all of its sessions' };
    case CKR.TOKEN_WRITE_PROTECTED:
      return { code: 'hsm.token-read-only', hint: 'free its storage or lift its protection' };
    default:
      return byClass(ckr);
  }
}

function byClass(ckr: number): { readonly code: ErrorCode; readonly hint: string } {
  const failureClass = returnValue(ckr).class;
  switch (failureClass) {
    case 'session':
    case 'device':
      return { code: 'hsm.unavailable', hint: 'the HSM process is restarted and retries' };
    case 'credential':
      return { code: 'hsm.pin-rejected', hint: '' };
    case 'policy':
      return { code: 'hsm.policy-violation', hint: "the token or the key's attributes forbid it" };
    case 'data':
      return { code: 'hsm.data-refused', hint: '' };
    case 'misuse':
      return {
        code: 'hsm.misuse',
        hint: 'this is a bug or an incompatible module, please report it',
      };
    default:
      return unreachable(failureClass);
  }
}
