import type { PrivateKey } from '../../../../formats/key-pairs/index.ts';
import { hasCode, StrongroomError } from '../../../../lib/index.ts';
import {
  defineOperation,
  type ManagedKeys,
  message,
  type Operation,
  requesterOf,
  revision,
} from '../../../../vault/index.ts';
import {
  batchOf,
  itemFields,
  partialFailure,
  resultFields,
  resultsOf,
  resultsOfItems,
  statusOfBatch,
} from '../batch.ts';
import { decrypt } from '../keys/cipher.ts';
import { invalid } from '../keys/faults.ts';
import { isRsa } from '../keys/key-type.ts';
import { type OpenVersion } from '../keys/open-key.ts';
import { untagged } from '../keys/tagged.ts';
import { type KeyInUse, useKey } from '../keys/use-key.ts';
import {
  associatedData,
  ciphertext,
  context,
  ENGINE,
  keyFields,
  paddingScheme,
  plaintext,
} from '../messages.ts';

const fields = { ciphertext, context, associatedData, paddingScheme } as const;
const item = message('TransitDecryptItem', { ...fields, ...itemFields });
const opened = { plaintext: { ...plaintext, unaudited: true } } as const;
const result = message('TransitDecryptedItem', { ...opened, ...resultFields });

interface Sealed {
  readonly ciphertext: string;
  readonly context: Uint8Array;
  readonly associatedData: Uint8Array;
  readonly paddingScheme: string;
}

export function decryptOperation(managed: ManagedKeys): Operation {
  return defineOperation({
    name: 'transit.decrypt',
    summary: 'Decrypts one or several messages',
    pathTemplate: '{mount}/decrypt/{name}',
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    http: { statusOf: statusOfBatch },
    request: { ...keyFields, ...fields, batchInput: batchOf(item), ...partialFailure },
    response: { revision, ...opened, batchResults: resultsOf(result) },
    run: {
      kind: 'read',
      async handle(c, request) {
        const key = useKey(c, request.name, managed);
        const run = (one: Sealed) => {
          const opened = decryptWith(key, one);
          return opened instanceof Promise
            ? opened.then((bytes) => ({ plaintext: bytes }))
            : { plaintext: opened };
        };
        if (request.batchInput.length === 0) return run(request);
        return {
          batchResults: await resultsOfItems(request.batchInput, requesterOf(c), run),
        };
      },
    },
  });
}

/**
 * Decrypts one item. It returns a promise only for RSA keys, which are slower or in an HSM.
 * @throws StrongroomError `request.invalid`
 */
export function decryptWith(key: KeyInUse, request: Sealed): Uint8Array | Promise<Uint8Array> {
  if (request.ciphertext === '') throw invalid('"ciphertext" is required');
  key.require('encrypt');
  const isPkcs1 = key.usesPkcs1(request.paddingScheme);
  const { version: number, bytes } = untagged(request.ciphertext, 'ciphertext');
  const versions = key.forReading(number, request.context);
  if (isRsa(key.record.type)) {
    key.requireNoData(request.associatedData);
    return decryptWithAny(key, versions, bytes, isPkcs1);
  }
  for (const version of versions) {
    const opened = decrypt(version.cipherKey(request.context), bytes, request.associatedData);
    if (opened !== undefined) return opened;
  }
  throw wrongCiphertext();
}

async function decryptWithAny(
  key: KeyInUse,
  versions: readonly OpenVersion[],
  bytes: Uint8Array,
  isPkcs1: boolean,
): Promise<Uint8Array> {
  for (const version of versions) {
    try {
      return await decryptRsa(key.privateKey(version), bytes, isPkcs1);
    } catch (error) {
      if (version === versions.at(-1) || !hasCode(error, 'request.invalid')) throw error;
    }
  }
  throw wrongCiphertext();
}

async function decryptRsa(
  privateKey: PrivateKey,
  bytes: Uint8Array,
  isPkcs1: boolean,
): Promise<Uint8Array> {
  try {
    if (!isPkcs1) return await privateKey.decrypt(bytes, { hash: 'sha256' });
    if (privateKey.decryptPkcs1 === undefined) throw invalid('keys in an HSM only use OAEP');
    return privateKey.decryptPkcs1(bytes);
  } catch (error) {
    // Errors of an HSM are passed on unchanged, because they already have a clear message.
    if (error instanceof StrongroomError) throw error;
    throw wrongCiphertext();
  }
}

function wrongCiphertext(): StrongroomError {
  return invalid(
    'invalid ciphertext: message authentication failed, so the ciphertext was changed, or was encrypted with another key, context or associated data',
  );
}
