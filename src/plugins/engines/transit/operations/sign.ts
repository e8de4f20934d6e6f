import { jwsSignature } from '../../../../formats/key-pairs/index.ts';
import {
  defineOperation,
  type ManagedKeys,
  message,
  type Operation,
  requesterOf,
  revision,
} from '../../../../vault/index.ts';
import { batchOf, itemFields, resultFields, resultsOf, resultsOfItems } from '../batch.ts';
import { ed25519Public } from '../keys/ed25519.ts';
import {
  formFields,
  requireInput,
  signatureForm,
  type WantedForm,
} from '../keys/signature-form.ts';
import { tagged } from '../keys/tagged.ts';
import { type KeyInUse, useKey } from '../keys/use-key.ts';
import { context, ENGINE, input, keyFields, keyVersion, usedVersion } from '../messages.ts';

const fields = { input, context } as const;
const item = message('TransitSignItem', { ...fields, ...itemFields });
const signed = {
  signature: {
    type: 'string',
    optional: true,
    // A signature may be all that is missing from a token, such as a JWT.
    isHashed: true,
    about: 'The signature, to be verified with transit.verify: "vault:v1:..."',
  },
  keyVersion: usedVersion,
  publicKey: {
    type: 'bytes',
    optional: true,
    about: 'For derived keys: the public key for the context, 32 bytes',
  },
} as const;
const result = message('TransitSignedItem', { ...signed, ...resultFields });

interface Input {
  readonly input: Uint8Array | undefined;
  readonly context: Uint8Array;
}

export function signOperation(managed: ManagedKeys): Operation {
  return defineOperation({
    name: 'transit.sign',
    summary: 'Signs one or several messages',
    pathTemplate: '{mount}/sign/{name}',
    http: { alsoAt: ['{mount}/sign/{name}/{hashAlgorithm}'] },
    pathDefaults: { hashAlgorithm: 'sha2-256' },
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: { ...keyFields, ...fields, keyVersion, ...formFields, batchInput: batchOf(item) },
    response: { revision, ...signed, batchResults: resultsOf(result) },
    run: {
      kind: 'read',
      async handle(c, request) {
        const key = useKey(c, request.name, managed);
        key.require('sign');
        const form = signatureForm(key.record.type, request, 'sign');
        const run = (one: Input) => signWith(key, request.keyVersion, form, one);
        if (request.batchInput.length === 0) return await run(request);
        return {
          batchResults: await resultsOfItems(request.batchInput, requesterOf(c), run),
        };
      },
    },
  });
}

async function signWith(
  key: KeyInUse,
  keyVersion: number,
  { isJws, ...form }: WantedForm,
  request: Input,
) {
  const { number, version } = key.forMaking(keyVersion);
  const isDerived = key.record.isDerived === true;
  const pair = isDerived ? version.derivedPair(request.context) : key.privateKey(version);
  const signature = await pair.sign(requireInput(key.record.type, request.input, form), form);
  return {
    signature: tagged(
      number,
      isJws ? Buffer.from(jwsSignature(pair.type, signature)).toString('base64url') : signature,
    ),
    keyVersion: number,
    ...(isDerived ? { publicKey: ed25519Public(pair.publicKey) } : {}),
  };
}
