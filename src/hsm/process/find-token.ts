import pkcs11 from 'pkcs11js';
import { StrongroomError } from '../../lib/index.ts';
import type { TokenAddress } from '../token.ts';
import type { Cryptoki, Handle } from './cryptoki.ts';
import type { TokenFacts } from './protocol.ts';

/** Finds the one token of a module that has the label, and the serial number if the address has one. */
export function findToken(
  cryptoki: Cryptoki,
  address: TokenAddress,
): { readonly slot: Handle; readonly facts: TokenFacts } {
  const slots = cryptoki.call('C_GetSlotList', (m) => m.C_GetSlotList(true));
  if (slots.length === 0) {
    throw new StrongroomError(
      'hsm.unavailable',
      `Module ${address.module} shows no slots: its device is unreachable`,
    );
  }
  const tokens = slots.flatMap((slot) => {
    try {
      const info = cryptoki.call('C_GetTokenInfo', (m) => m.C_GetTokenInfo(slot));
      return [{ slot, facts: factsOf(info) }];
    } catch {
      // A failure of another token is ignored. If ours is missing, that is reported later.
      return [];
    }
  });
  const matching = tokens.filter(
    ({ facts }) =>
      facts.label === address.label &&
      (address.serial === undefined || facts.serial === address.serial),
  );
  const [match] = matching;
  if (match === undefined) {
    throw new StrongroomError(
      'hsm.token-missing',
      `Token "${address.label}"${address.serial === undefined ? '' : ` with serial ${address.serial}`} is not present in module ${address.module}: it shows ${tokens.length} other tokens; insert it, or correct the label or the module's own configuration`,
    );
  }
  if (matching.length > 1) {
    const serials = matching.map(({ facts }) => facts.serial).join(', ');
    throw new StrongroomError(
      'hsm.token-ambiguous',
      `${matching.length} tokens are labelled "${address.label}": set the serial in the slot's configuration to one of ${serials}`,
    );
  }
  return match;
}

function factsOf(info: pkcs11.TokenInfo): TokenFacts {
  return {
    label: trimmed(info.label),
    serial: trimmed(info.serialNumber),
    manufacturer: trimmed(info.manufacturerID),
    model: trimmed(info.model),
    pinCountLow: (info.flags & pkcs11.CKF_USER_PIN_COUNT_LOW) !== 0,
    pinFinalTry: (info.flags & pkcs11.CKF_USER_PIN_FINAL_TRY) !== 0,
    hasKeypad: (info.flags & pkcs11.CKF_PROTECTED_AUTHENTICATION_PATH) !== 0,
    pinLocked: (info.flags & pkcs11.CKF_USER_PIN_LOCKED) !== 0,
  };
}

const trimmed = (text: string): string => text.replaceAll('\0', ' ').trimEnd();
