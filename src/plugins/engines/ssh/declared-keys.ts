import { type DeclaredKeys } from '../../../vault/index.ts';
import { issuers, otherNamesOfIssuer } from './issuers.ts';
import { readPublicKey } from './openssh/public-key.ts';
import { kinds } from './records.ts';

export const declaredKeys: DeclaredKeys = async function* ({ storage, mount }) {
  for await (const { value } of storage.walk(mount.area(kinds.issuer), [])) {
    const { id, name, publicKey, managedKey, createdAtMs } = issuers.decode(value);
    value.fill(0);
    const { algorithm, bits } = readPublicKey(publicKey);
    yield {
      seenAt: `issuer/${name || id}`,
      alsoAt: otherNamesOfIssuer(storage, mount, name || id).map((other) => `issuer/${other}`),
      algorithm: { rsa: `rsa-${bits}`, ecdsa: `ecdsa-p${bits}`, ed25519: 'ed25519' }[algorithm],
      purpose: 'SSH CA',
      managedKey,
      createdAtMs,
    };
  }
};
