import type { KeyObject } from 'node:crypto';
import { anyKeyPairTypeOf } from './key-type.ts';

/** Names the algorithm and size of any key pair, also of one that Strongroom would not create. */
export function algorithmName(key: KeyObject): string {
  const { modulusLength, namedCurve } = key.asymmetricKeyDetails ?? {};
  const parts = [key.asymmetricKeyType ?? 'unknown', modulusLength ?? namedCurve];
  return anyKeyPairTypeOf(key) ?? parts.filter((part) => part !== undefined).join('-');
}
