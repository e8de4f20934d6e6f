import { defineOperation, type Operation, revision } from '../../../../vault/index.ts';
import { warningsField as warnings } from '../../common-fields.ts';
import type { EncryptionSampling } from '../keys/encryption-count.ts';
import { invalid } from '../keys/faults.ts';
import type { KeyInUse } from '../keys/use-key.ts';
import {
  associatedData,
  context,
  ENGINE,
  keyFields,
  keyVersion,
  paddingScheme,
  plaintext,
} from '../messages.ts';
import { encrypted, encryptWith, newCiphertext } from './encrypt.ts';
import { encryptingRun } from './encrypting-run.ts';

const BITS = [128, 256, 512];

export function dataKeyOperation(sampling: EncryptionSampling): Operation {
  return defineOperation({
    name: 'transit.dataKey',
    summary:
      'Creates a random data key, encrypted with a key of the vault, and optionally also in plain text',
    pathTemplate: '{mount}/datakey/{form}/{name}',
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: {
      ...keyFields,
      form: {
        type: 'string',
        max: 16,
        about: '"plaintext" for both forms, or "wrapped" for only the encrypted one',
      },
      bits: { type: 'uint32', about: `${BITS.join(', ')}; 256 if 0` },
      context,
      associatedData,
      keyVersion,
      paddingScheme,
    },
    response: {
      revision,
      warnings,
      ...encrypted,
      ciphertext: newCiphertext,
      plaintext: { ...plaintext, about: 'The data key in plain text' },
    },
    run: encryptingRun(sampling, newDataKey),
  });
}

interface DataKeyRequest
  extends Pick<Parameters<typeof encryptWith>[1], 'context' | 'associatedData' | 'paddingScheme'> {
  readonly name: string;
  readonly keyVersion: number;
  readonly form: string;
  readonly bits: number;
}

function newDataKey(key: KeyInUse, request: DataKeyRequest) {
  const { form, bits } = request;
  if (form !== 'plaintext' && form !== 'wrapped')
    throw invalid('the form of a data key must be "plaintext" or "wrapped"');
  if (!BITS.includes(bits || 256)) throw invalid(`"bits" must be one of ${BITS.join(', ')}`);
  const dataKey = key.random.bytes((bits || 256) / 8);
  const sealed = encryptWith(key, { ...request, plaintext: dataKey });
  if (form === 'plaintext') return { ...sealed, plaintext: dataKey };
  dataKey.fill(0);
  return sealed;
}
