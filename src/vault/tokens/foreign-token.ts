/** Tokens that Vault or OpenBao has issued, and that an import has stored here. */
import type { Uuid } from '../../barrier/index.ts';
import { ROOT_NAMESPACE, systemKind } from '../records/record-areas.ts';
import type { RecordCache, RecordKind } from '../storage/record-cache.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';

/** Outside the root namespace, the old vault's id of the namespace follows. Before Vault 1.0, there was no prefix. */
const PLAIN = /^(?:(?:hv)?s\.)?[A-Za-z0-9]{24}(?:\.([A-Za-z0-9]{5,6}))?$/;
const SIGNED = /^hvs\.[\w-]{60,400}$/;
const LENGTH_DELIMITED = 2;

const foreignNamespace: RecordKind<Uuid> = {
  prefix: 'foreign-namespace:',
  location: (id) => ({
    namespace: ROOT_NAMESPACE,
    mount: SYSTEM_MOUNT,
    kind: systemKind.foreignNamespace,
    path: [id],
  }),
  decode: (bytes) => bytes,
};

/** The namespace of a foreign token, and the text whose hash is stored; undefined if the text can't be one. */
export function foreignToken(
  records: RecordCache,
  token: string,
): { readonly namespace: Uuid; readonly text: string } | undefined {
  const text = SIGNED.test(token) ? innerToken(token) : token;
  const match = PLAIN.exec(text);
  if (match === null) return undefined;
  const [, id] = match;
  const namespace = id === undefined ? ROOT_NAMESPACE : records.read(foreignNamespace, id);
  return namespace && { namespace, text };
}

/**
 * Unpacks the form that Vault's clients hold: field 3 of a protobuf message is another one, whose field 1 is the token.
 * The signature only protects an index of that vault's log, and that vault accepts the inner token alone, too.
 */
function innerToken(token: string): string {
  return fieldOf(fieldOf(Buffer.from(token.slice('hvs.'.length), 'base64url'), 3), 1).toString();
}

/** Finds a field of bytes. All numbers and lengths before it are below 128 in such a token, so each has one byte. */
function fieldOf(message: Buffer, number: number): Buffer {
  for (let at = 0; at < message.length; ) {
    const [tag = 0, length = 0] = message.subarray(at, at + 2);
    const end = at + 2 + (tag % 8 === LENGTH_DELIMITED ? length : 0);
    if (tag === 8 * number + LENGTH_DELIMITED) return message.subarray(at + 2, end);
    at = end;
  }
  return Buffer.alloc(0);
}
