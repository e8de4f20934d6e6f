import { algorithms, HMACS, nameIn, objectTypes } from '../protocol/constants.ts';
import type { StoredObject } from '../records.ts';
import { textOf } from './attributes.ts';
import { ManagedObject } from './managed-object.ts';

/** The algorithms that the key register spells in its own way, by their codes. */
const PREFIXES: Readonly<Record<number, string>> = { 3: 'aes', 6: 'ecdsa-p', 7: 'hmac-sha1-' };
/** The last date that reports can show. Clients can set any. */
const DATE_MS_MAX = Date.UTC(9999, 11, 31);

/** The public facts of an object, for operators and the key register. */
export function describeObject(stored: StoredObject, nowMs: number) {
  const object = ManagedObject.open({ attributes: stored.attributes }, nowMs);
  const code = object.get('Cryptographic Algorithm') ?? 0;
  const family =
    PREFIXES[code] ??
    (HMACS.includes(code) ? 'hmac-' : `${nameIn(algorithms, code) ?? `kmip${code}`}-`);
  const msOf = (date = 0n) => Math.min(Math.max(Number(date) * 1000, 0), DATE_MS_MAX);
  return {
    uniqueIdentifier: object.id,
    type: nameIn(objectTypes, object.get('Object Type')) ?? '',
    state: object.state,
    algorithm: code === 0 ? '' : `${family}${object.get('Cryptographic Length') ?? 0}`,
    names: object.all('Name').map(textOf),
    createdAtMs: msOf(object.get('Initial Date')),
    endsAtMs: msOf(object.get('Deactivation Date')),
  };
}
