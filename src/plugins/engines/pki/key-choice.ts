import type { KeyObject } from 'node:crypto';
import {
  isMlDsa,
  type KeyPairType,
  keyPairTypes,
  mlDsaTypeOf,
  mlDsaTypes,
} from '../../../formats/key-pairs/index.ts';
import { invalidRequest } from '../../../lib/index.ts';

/** The type and length of a key, as in requests. */
export interface KeyChoice {
  readonly keyType: string;
  readonly keyBits: number;
}

const types: Readonly<Record<string, { readonly defaultBits: number; readonly prefix: string }>> = {
  rsa: { defaultBits: 2048, prefix: 'rsa-' },
  ec: { defaultBits: 256, prefix: 'ecdsa-p' },
  mldsa: { defaultBits: 65, prefix: 'mldsa-' },
};

/** Converts a request's key type and length to a supported type of key pair. @throws StrongroomError */
export function keyPairTypeFor({ keyType, keyBits }: KeyChoice): KeyPairType {
  if (keyType === 'ed25519') return 'ed25519';
  const kind = types[keyType];
  if (kind === undefined)
    throw invalidRequest(
      `Unknown key type ${JSON.stringify(keyType)}: use rsa, ec, ed25519 or mldsa`,
    );
  const found = [...keyPairTypes, ...mlDsaTypes].find(
    (type) => type === `${kind.prefix}${keyBits || kind.defaultBits}`,
  );
  if (found === undefined)
    throw invalidRequest(`${keyType} keys of ${keyBits} bits are not supported`);
  return found;
}

/** Splits "ecdsa-p256" into "ec" and 256. */
export function choiceOf(type: KeyPairType): KeyChoice {
  if (type === 'ed25519') return { keyType: 'ed25519', keyBits: 0 };
  const keyBits = Number(/\d+$/.exec(type)?.[0]);
  if (isMlDsa(type)) return { keyType: 'mldsa', keyBits };
  return { keyType: type.startsWith('rsa') ? 'rsa' : 'ec', keyBits };
}

const bitsOfCurve: Readonly<Record<string, number>> = {
  secp224r1: 224,
  prime256v1: 256,
  secp384r1: 384,
  secp521r1: 521,
};

/** Rejects a public key whose type or length a role doesn't allow. @throws StrongroomError `request.invalid` */
export function requireFitting({ keyType, keyBits }: KeyChoice, key: KeyObject): void {
  const mlDsa = mlDsaTypeOf(key);
  if (mlDsa !== undefined) return requireFittingMlDsa({ keyType, keyBits }, mlDsa);
  const { asymmetricKeyType, asymmetricKeyDetails } = key;
  const kind = asymmetricKeyType === 'rsa-pss' ? 'rsa' : asymmetricKeyType;
  if (kind !== 'rsa' && kind !== 'ec' && kind !== 'ed25519')
    throw invalidRequest(`Cannot certify a key of type ${kind}`);
  if (keyType !== 'any' && kind !== keyType)
    throw invalidRequest(`The role requires a key of type ${keyType}`);
  if (kind === 'ed25519') return;
  const bits =
    kind === 'rsa'
      ? (asymmetricKeyDetails?.modulusLength ?? 0)
      : (bitsOfCurve[asymmetricKeyDetails?.namedCurve ?? ''] ?? 0);
  const bitsMin =
    keyType === 'any' ? { rsa: 2048, ec: 224 }[kind] : keyBits || types[kind]?.defaultBits;
  if (bits < (bitsMin ?? 0))
    throw invalidRequest(`The key has ${bits} bits, but the role requires at least ${bitsMin}`);
}

/** A role's `key_bits` names the weakest parameter set that it allows. */
function requireFittingMlDsa(role: KeyChoice, type: KeyPairType): void {
  if (role.keyType === 'any') return;
  if (role.keyType !== 'mldsa')
    throw invalidRequest(`The role requires a key of type ${role.keyType}`);
  const weakest = keyPairTypeFor(role);
  if (choiceOf(type).keyBits < choiceOf(weakest).keyBits)
    throw invalidRequest(`The key is ${type}, but the role requires at least ${weakest}`);
}
