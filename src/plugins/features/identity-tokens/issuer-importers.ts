import type { JWK } from 'jose';
import type { Importer } from '../../../vault/index.ts';
import { checkAddress } from './discovery-operations.ts';
import { configuredAddress, putAddress, putKey, signingKeys } from './issuer-records.ts';
import { algorithmOf, requireCapacity } from './key-operations.ts';
import { newPair, type SigningKey } from './signing-key.ts';

/** A signing key of another vault. Its key pairs are missing if it was never used. */
interface ImportedKey extends Omit<SigningKey, 'algorithm' | 'current' | 'next'> {
  readonly algorithm: string;
  readonly current?: JWK;
  readonly next?: JWK;
}

const key: Importer<ImportedKey> = {
  exists: ({ storage, namespace }, name) =>
    signingKeys.read(storage, namespace.uuid, [name]) !== undefined,
  async put({ storage, namespace, random }, name, sent) {
    const algorithm = algorithmOf(sent.algorithm);
    if (signingKeys.read(storage, namespace.uuid, [name]) === undefined)
      await requireCapacity(storage, namespace.uuid);
    const pairOf = async (secret: JWK | undefined) =>
      secret === undefined
        ? await newPair(algorithm, random)
        : { told: publicPart(secret), secret };
    const [current, next] = [await pairOf(sent.current), await pairOf(sent.next)];
    const former = sent.former.map(({ told, untilMs }) => ({ told: publicPart(told), untilMs }));
    putKey(storage, namespace.uuid, name, { ...sent, algorithm, current, next, former });
  },
  remove: ({ storage, namespace }, name) => signingKeys.delete(storage, namespace.uuid, [name]),
};

const address: Importer<{ readonly address: string }> = {
  exists: ({ storage, namespace }) => configuredAddress(storage, namespace.uuid) !== '',
  put: ({ storage, namespace }, _, sent) =>
    putAddress(storage, namespace.uuid, checkAddress(sent.address)),
  remove: ({ storage, namespace }) => putAddress(storage, namespace.uuid, ''),
};

export const issuerImporters = { key, address };

const PUBLIC_FIELDS = ['kty', 'use', 'alg', 'kid', 'crv', 'x', 'y', 'n', 'e'];

function publicPart(jwk: JWK): JWK {
  return Object.fromEntries(Object.entries(jwk).filter(([name]) => PUBLIC_FIELDS.includes(name)));
}
