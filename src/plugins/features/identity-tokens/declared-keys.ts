import { createPublicKey } from 'node:crypto';
import type { JWK } from 'jose';
import { algorithmName } from '../../../formats/key-pairs/index.ts';
import { type DeclaredKeys } from '../../../vault/index.ts';
import { signingKeys } from './issuer-records.ts';

/** Lists the current, next and still published key pairs of identity tokens and OIDC providers. */
export const declaredKeys: DeclaredKeys = async function* ({ storage, namespace, nowMs }) {
  for await (const { path, value } of storage.walk(signingKeys.area(namespace.uuid), [])) {
    const { current, next, former, rotatesAtMs, sinceMs } = signingKeys.decode(value);
    value.fill(0);
    const factsOf = (key: JWK) => ({
      seenAt: `identity/oidc/key/${path.join('/')}`,
      version: key.kid ?? '',
      algorithm: algorithmName(createPublicKey({ key: { ...key }, format: 'jwk' })),
      purpose: 'Signs OIDC tokens',
    });
    yield { ...factsOf(current.told), createdAtMs: sinceMs, rotatesAtMs };
    yield { ...factsOf(next.told), state: 'pending' };
    for (const { told, untilMs } of former.filter((one) => one.untilMs > nowMs))
      yield {
        ...factsOf(told),
        state: 'retired',
        place: 'Only the public key is stored',
        endsAtMs: untilMs,
      };
  }
};
