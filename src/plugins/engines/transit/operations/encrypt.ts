import { constants, publicEncrypt } from 'node:crypto';
import type { Requester } from '../../../../lib/index.ts';
import {
  defineOperation,
  message,
  type Operation,
  revision,
  type WriteContext,
} from '../../../../vault/index.ts';
import { warningsField as warnings } from '../../common-fields.ts';
import {
  batchOf,
  itemFields,
  partialFailure,
  resultFields,
  resultsOf,
  resultsOfItems,
  statusOfBatch,
} from '../batch.ts';
import { encrypt } from '../keys/cipher.ts';
import type { EncryptionSampling } from '../keys/encryption-count.ts';
import { invalid, unknownKey } from '../keys/faults.ts';
import { KEY } from '../keys/key-record.ts';
import { cipherOf, DEFAULT_TYPE, isRsa } from '../keys/key-type.ts';
import { newKeyRecord } from '../keys/new-key-record.ts';
import { addKey } from '../keys/new-version.ts';
import { tagged } from '../keys/tagged.ts';
import type { KeyInUse } from '../keys/use-key.ts';
import {
  associatedData,
  ciphertext,
  context,
  ENGINE,
  keyFields,
  keyVersion,
  paddingScheme,
  plaintext,
  usedVersion,
} from '../messages.ts';
import { encryptingRun } from './encrypting-run.ts';
import { keys } from './keys.ts';
import { settingsOf } from './settings.ts';

const fields = { plaintext, context, associatedData, keyVersion, paddingScheme } as const;
const item = message('TransitEncryptItem', { ...fields, ...itemFields });
export const newCiphertext = { ...ciphertext, optional: true } as const;
export const encrypted = {
  ciphertext: { ...newCiphertext, unaudited: true },
  keyVersion: usedVersion,
} as const;
const encryptedItem = message('TransitEncryptedItem', { ...encrypted, ...resultFields });

interface Message {
  readonly plaintext: Uint8Array | undefined;
  readonly context: Uint8Array;
  readonly associatedData: Uint8Array;
  readonly keyVersion: number;
  readonly paddingScheme: string;
}

/** The request fields for a key that an encryption creates because it is missing. */
const newKeyFields = {
  type: {
    type: 'string',
    max: 32,
    about: `Type of the key if this creates it, a symmetric one; default ${DEFAULT_TYPE}`,
  },
  convergentEncryption: {
    type: 'bool',
    about: 'Equal messages with the same context give the same ciphertext',
  },
} as const;

export function encryptOperation(sampling: EncryptionSampling): Operation {
  return defineOperation({
    name: 'transit.encrypt',
    summary: "Encrypts one or several messages; creates the key if it doesn't exist",
    pathTemplate: '{mount}/encrypt/{name}',
    http: { statusOf: statusOfBatch },
    local: { by: 'mount' },
    capability: 'create-or-update',
    engine: ENGINE,
    exists: (storage, mount, { name }) => storage.has(mount.area(KEY), [name]),
    request: {
      ...keyFields,
      ...fields,
      ...newKeyFields,
      batchInput: batchOf(item),
      ...partialFailure,
    },
    response: { revision, warnings, ...encrypted, batchResults: resultsOf(encryptedItem) },
    run: encryptingRun(sampling, encryptRequested, { missing: makeMissing }),
  });
}

interface EncryptRequest extends Message {
  readonly name: string;
  readonly batchInput: readonly (Message & { reference: string; unreadable: string })[];
  readonly type: string;
  readonly convergentEncryption: boolean;
}

async function encryptRequested(key: KeyInUse, request: EncryptRequest, requester: Requester) {
  const { batchInput } = request;
  if (batchInput.length === 0) return encryptWith(key, request);
  const run = (one: Message) => encryptWith(key, one);
  return {
    batchResults: await resultsOfItems(batchInput, requester, run),
  };
}

/** Creates a missing key with the settings in the request. */
async function makeMissing(c: WriteContext, request: EncryptRequest): Promise<void> {
  if (settingsOf(c).disableUpsert === true) throw unknownKey();
  const isBatch = request.batchInput.length > 0;
  const messages = isBatch ? request.batchInput : [request];
  // A failed request must not create a key. The items of a batch fail one by one, so its key is deleted afterwards if
  // all of them do.
  if (!isBatch && request.plaintext === undefined) throw invalid('"plaintext" is required');
  const key = newKeyRecord({
    type: request.type,
    derived: messages.some(({ context: by }) => by.length > 0),
    convergentEncryption: request.convergentEncryption,
    exportable: false,
    allowPlaintextBackup: false,
    autoRotatePeriodMs: 0,
  });
  if (cipherOf(key.type) === undefined)
    throw invalid(
      `a key of the type ${key.type} is not created automatically on encryption, create it first`,
    );
  await addKey(c, keys.spelled(request.name), key);
}

/** @throws StrongroomError `request.invalid` */
export function encryptWith(
  key: KeyInUse,
  request: Message,
): { ciphertext: string; keyVersion: number } {
  const { type } = key.record;
  const { plaintext: message, context: by, associatedData: beside } = request;
  if (message === undefined) throw invalid('"plaintext" is required');
  key.require('encrypt');
  const isPkcs1 = key.usesPkcs1(request.paddingScheme);
  const { number, version } = key.forMaking(request.keyVersion);
  if (!isRsa(type)) {
    const sealed = encrypt(version.cipherKey(by), message, beside, key.random);
    return { ciphertext: tagged(number, sealed), keyVersion: number };
  }
  key.requireNoData(beside);
  const { addedBytes, ...padding } = isPkcs1 ? PKCS1 : OAEP;
  if (
    message.length >
    (version.publicKey.asymmetricKeyDetails?.modulusLength ?? 0) / 8 - addedBytes
  )
    throw invalid(
      `the message is too long for a key of the type ${type}: encrypt it with a data key`,
    );
  const sealed = publicEncrypt({ key: version.publicKey, ...padding }, message);
  return { ciphertext: tagged(number, sealed), keyVersion: number };
}

/** The paddings, with the number of bytes that each adds to a block (RFC 8017 7.1.1, 7.2.1). */
const OAEP = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: 'sha256', addedBytes: 66 };
const PKCS1 = { padding: constants.RSA_PKCS1_PADDING, addedBytes: 11 };
