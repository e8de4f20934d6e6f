import type { Requester } from '../../../../lib/index.ts';
import {
  defineOperation,
  type ManagedKeys,
  message,
  type Operation,
  revision,
} from '../../../../vault/index.ts';
import { warningsField as warnings } from '../../common-fields.ts';
import { batchOf, itemFields, resultFields, resultsOf, resultsOfItems } from '../batch.ts';
import type { EncryptionSampling } from '../keys/encryption-count.ts';
import type { KeyInUse } from '../keys/use-key.ts';
import {
  associatedData,
  ciphertext,
  context,
  ENGINE,
  keyFields,
  keyVersion,
  paddingScheme,
} from '../messages.ts';
import { decryptWith } from './decrypt.ts';
import { encrypted, encryptWith, newCiphertext } from './encrypt.ts';
import { encryptingRun } from './encrypting-run.ts';

const fields = {
  ciphertext,
  context,
  associatedData,
  keyVersion,
  decryptPaddingScheme: paddingScheme,
  encryptPaddingScheme: paddingScheme,
} as const;
const item = message('TransitRewrapItem', { ...fields, ...itemFields });
/** The audit log also has the new ciphertext, because someone may rewrap a stolen message before they decrypt it. */
const rewrapped = { ...encrypted, ciphertext: newCiphertext } as const;
const result = message('TransitRewrappedItem', { ...rewrapped, ...resultFields });

export function rewrapOperation(sampling: EncryptionSampling, managed: ManagedKeys): Operation {
  return defineOperation({
    name: 'transit.rewrap',
    summary:
      'Encrypts a ciphertext again with the latest version of its key, without revealing the message',
    pathTemplate: '{mount}/rewrap/{name}',
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: { ...keyFields, ...fields, batchInput: batchOf(item) },
    response: { revision, warnings, ...rewrapped, batchResults: resultsOf(result) },
    run: encryptingRun(sampling, rewrapRequested, { managed }),
  });
}

interface Sealed {
  readonly ciphertext: string;
  readonly context: Uint8Array;
  readonly associatedData: Uint8Array;
  readonly keyVersion: number;
  readonly decryptPaddingScheme: string;
  readonly encryptPaddingScheme: string;
}
interface RewrapRequest extends Sealed {
  readonly name: string;
  readonly batchInput: readonly (Sealed & { reference: string; unreadable: string })[];
}

async function rewrapRequested(key: KeyInUse, request: RewrapRequest, requester: Requester) {
  const run = (one: Sealed) => rewrap(key, one);
  if (request.batchInput.length === 0) return await run(request);
  return {
    batchResults: await resultsOfItems(request.batchInput, requester, run),
  };
}

async function rewrap(key: KeyInUse, request: Sealed) {
  const opened = await decryptWith(key, {
    ...request,
    paddingScheme: request.decryptPaddingScheme,
  });
  try {
    return encryptWith(key, {
      ...request,
      plaintext: opened,
      paddingScheme: request.encryptPaddingScheme,
    });
  } finally {
    opened.fill(0);
  }
}
