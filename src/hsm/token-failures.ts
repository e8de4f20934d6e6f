import { hasCode, StrongroomError } from '../lib/index.ts';
import type { TokenFacts } from './process/protocol.ts';

export function isKeyMissing(error: unknown): boolean {
  return hasCode(error, 'hsm.key-missing', 'hsm.key-mismatch');
}

export function needsNewProcess(error: unknown): boolean {
  return hasCode(
    error,
    'hsm.unavailable',
    'hsm.timeout',
    'hsm.module-crashed',
    'hsm.token-missing',
  );
}

export function isDeviceFailure(error: unknown): boolean {
  return needsNewProcess(error) || hasCode(error, 'hsm.module-missing');
}

export function isPinUnset(error: unknown): boolean {
  return (
    hasCode(error, 'hsm.pin-unusable') && error.details['ckr'] === 'CKR_USER_PIN_NOT_INITIALIZED'
  );
}

/** The error for a failure after which nobody knows whether the key exists; undefined for other failures. */
export function interruptedGeneration(error: unknown, key: string): StrongroomError | undefined {
  if (!hasCode(error, 'hsm.timeout', 'hsm.module-crashed', 'hsm.unavailable')) return undefined;
  const isGenerating = String(error.details['method']).startsWith('C_GenerateKey');
  if (error.code === 'hsm.unavailable' && !isGenerating) return undefined;
  return new StrongroomError(
    'hsm.generation-interrupted',
    `${error.message}. An unused key "${key}" may remain in the token. For a slow device, raise timeouts.generateMs or choose a smaller key (rsaBits)`,
    { details: { ...error.details, key }, cause: error },
  );
}

/** The error for another device that has the label of the inspected one. */
export function exchangedToken(
  slot: string,
  { label, serial }: Pick<TokenFacts, 'label' | 'serial'>,
  seen: string,
): StrongroomError {
  return new StrongroomError(
    'hsm.token-exchanged',
    `The HSM of slot "${slot}" was exchanged: token "${label}" had serial ${seen} when it was inspected, and has ${serial} now; find out who did that, and start over with the right one`,
    { details: { slot, token: label, seen, serial } },
  );
}

/** Refuses to log in if the token is locked or has only one try left, which is left to a person. */
export function refuseEndangeredPin(facts: TokenFacts): void {
  const details = { token: facts.label };
  if (facts.pinLocked) {
    throw new StrongroomError(
      'hsm.pin-locked',
      `The user PIN of token "${facts.label}" is locked: the security officer unlocks it by setting a new one (C_InitPIN)`,
      { details },
    );
  }
  if (facts.pinFinalTry) {
    throw new StrongroomError(
      'hsm.pin-final-try',
      `Token "${facts.label}" has one PIN attempt left before it locks, which is never used automatically: log in once by hand (pkcs11-tool --login) to reset its counter`,
      { details },
    );
  }
}
