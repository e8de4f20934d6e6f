import { createHmac, timingSafeEqual } from 'node:crypto';
import type { HashName } from '../../../../formats/key-pairs/index.ts';
import {
  defineOperation,
  message,
  type Operation,
  requesterOf,
  revision,
} from '../../../../vault/index.ts';
import { batchOf, itemFields, resultFields, resultsOf, resultsOfItems } from '../batch.ts';
import { invalid } from '../keys/faults.ts';
import { hashNamed } from '../keys/signature-form.ts';
import { tagged, untagged } from '../keys/tagged.ts';
import { type KeyInUse, useKey } from '../keys/use-key.ts';
import { ENGINE, input, keyFields, keyVersion, usedVersion } from '../messages.ts';

const hmacFields = {
  // The HMAC is sensitive, because programs use HMACs as passwords.
  hmac: {
    type: 'string',
    optional: true,
    sensitive: true,
    unaudited: true,
    about: 'The HMAC, to be verified with transit.verify: "vault:v1:..."',
  },
} as const;
const item = message('TransitHmacItem', { input, ...itemFields });
const result = message('TransitHmacResult', { ...hmacFields, ...resultFields });

export function hmacOperation(): Operation {
  return defineOperation({
    name: 'transit.hmac',
    summary: 'Computes the HMAC of one or several messages',
    pathTemplate: '{mount}/hmac/{name}',
    http: { alsoAt: ['{mount}/hmac/{name}/{algorithm}'] },
    pathDefaults: { algorithm: 'sha2-256' },
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: {
      ...keyFields,
      input,
      algorithm: {
        type: 'string',
        max: 16,
        about: 'The hash algorithm, such as "sha2-256" (default) or "sha3-512"',
      },
      keyVersion,
      batchInput: batchOf(item),
    },
    response: { revision, ...hmacFields, keyVersion: usedVersion, batchResults: resultsOf(result) },
    run: {
      kind: 'read',
      async handle(c, request) {
        const key = useKey(c, request.name);
        const hash = hashNamed(request.algorithm);
        const { number, version } = key.forMaking(request.keyVersion);
        const run = (one: { readonly input: Uint8Array | undefined }) => {
          if (one.input === undefined) throw invalid('"input" is required');
          const hmac = createHmac(hash, version.hmacKey).update(one.input).digest();
          return { hmac: tagged(number, hmac) };
        };
        if (request.batchInput.length === 0) return { ...run(request), keyVersion: number };
        return {
          batchResults: await resultsOfItems(request.batchInput, requesterOf(c), run),
        };
      },
    },
  });
}

/** Verifies the HMAC of an input. @throws StrongroomError `request.invalid` for a text that can't be an HMAC. */
export function isHmacOf(
  key: KeyInUse,
  hash: HashName,
  message: Uint8Array,
  text: string,
): boolean {
  const { version, bytes } = untagged(text, 'HMAC');
  return key.forReading(version).some(({ hmacKey }) => {
    const right = createHmac(hash, hmacKey).update(message).digest();
    return right.length === bytes.length && timingSafeEqual(right, bytes);
  });
}
