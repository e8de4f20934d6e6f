import { createPublicKey } from 'node:crypto';
import { verifySignature, x509Signature } from '../../../../formats/key-pairs/index.ts';
import {
  defineOperation,
  type MessageOf,
  message,
  type Operation,
  requesterOf,
  revision,
} from '../../../../vault/index.ts';
import { batchOf, itemFields, resultFields, resultsOf, resultsOfItems } from '../batch.ts';
import { invalid } from '../keys/faults.ts';
import { pairTypeOf } from '../keys/key-type.ts';
import type { OpenVersion } from '../keys/open-key.ts';
import {
  formFields,
  hashNamed,
  requireInput,
  signatureForm,
  type WantedForm,
} from '../keys/signature-form.ts';
import { spelledOnce, untagged } from '../keys/tagged.ts';
import { type KeyInUse, useKey } from '../keys/use-key.ts';
import { context, ENGINE, input, keyFields } from '../messages.ts';
import { isHmacOf } from './hmac.ts';

const fields = {
  input,
  context,
  signature: {
    type: 'string',
    isHashed: true,
    max: 8192,
    fromHttp: spelledOnce,
    about: 'The signature, as returned by signing',
  },
  hmac: {
    type: 'string',
    sensitive: true,
    max: 4096,
    fromHttp: spelledOnce,
    about: 'An HMAC instead of a signature',
  },
} as const;
const valid = {
  type: 'bool',
  optional: true,
  about: 'Whether the signature or HMAC is valid',
} as const;
const item = message('TransitVerifyItem', { ...fields, ...itemFields });
const result = message('TransitVerifiedItem', { valid, ...resultFields });

type Claim = MessageOf<typeof fields>;

export function verifyOperation(): Operation {
  return defineOperation({
    name: 'transit.verify',
    summary: 'Verifies the signature or HMAC of one or several messages',
    pathTemplate: '{mount}/verify/{name}',
    http: { alsoAt: ['{mount}/verify/{name}/{hashAlgorithm}'] },
    pathDefaults: { hashAlgorithm: 'sha2-256' },
    local: { by: 'mount' },
    capability: 'update',
    engine: ENGINE,
    request: { ...keyFields, ...fields, ...formFields, batchInput: batchOf(item) },
    response: { revision, valid, batchResults: resultsOf(result) },
    run: {
      kind: 'read',
      async handle(c, request) {
        const key = useKey(c, request.name);
        const { batchInput } = request;
        const claims: readonly Claim[] = batchInput.length === 0 ? [request] : batchInput;
        const run = claims.some(({ hmac }) => hmac !== '')
          ? hmacCheck(key, request.hashAlgorithm)
          : signatureCheck(
              key,
              signatureForm(key.record.type, request, 'verify'),
              batchInput.length > 1,
            );
        if (batchInput.length === 0) return run(request);
        const pace = { together: TOGETHER, ...requesterOf(c) };
        const results = await resultsOfItems(batchInput, pace, run);
        // Failed items also need `valid`, because clients read nothing else.
        return { batchResults: results.map((one) => ({ valid: false, ...one })) };
      },
    },
  });
}

/** How many signatures of a batch are verified at once: the number of threads that Node has for cryptography. */
const TOGETHER = 4;

type Check = (claim: Claim) => { valid: boolean } | Promise<{ valid: boolean }>;

function hmacCheck(key: KeyInUse, algorithm: string): Check {
  const hash = hashNamed(algorithm);
  const { type } = key.record;
  return (claim) => {
    if (claim.hmac === '' || claim.signature !== '') throw wrongClaim();
    return { valid: isHmacOf(key, hash, requireInput(type, claim.input, {}), claim.hmac) };
  };
}

function signatureCheck(key: KeyInUse, { isJws, ...form }: WantedForm, isApart: boolean): Check {
  key.require('sign');
  const type = pairTypeOf(key.record.type);
  return async (claim) => {
    if (claim.signature === '' || type === undefined) throw wrongClaim();
    const decode = isJws ? fromUrlText : undefined;
    const { version, bytes } = untagged(claim.signature, 'signature', decode);
    const publicKeys = key
      .forReading(version, claim.context)
      .map((one) => publicKeyOf(one, claim.context));
    const signature = isJws ? x509Signature(type, bytes) : bytes;
    const input = requireInput(type, claim.input, form);
    for (const publicKey of publicKeys)
      if (await verifySignature(publicKey, input, signature, form, isApart)) return { valid: true };
    return { valid: false };
  };
}

function publicKeyOf(version: OpenVersion, by: Uint8Array) {
  if (!version.isDerived) return version.publicKey;
  const spki = Buffer.from(version.derivedPair(by).publicKey);
  return createPublicKey({ key: spki, format: 'der', type: 'spki' });
}

function fromUrlText(text: string): Buffer | undefined {
  return /^[\w-]*$/.test(text) ? Buffer.from(text, 'base64url') : undefined;
}

function wrongClaim() {
  return invalid(
    'each message must have either a "signature" or an "hmac", and a batch cannot mix them',
  );
}
