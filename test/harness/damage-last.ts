import { SEALED_SPACE } from '../../src/barrier/index.ts';
import { CancelSource } from '../../src/lib/index.ts';
import type { VaultFixture } from './vault.ts';

/** Puts the records of the last transaction under epoch 2, which the keyring lacks. @param kind only those of it. */
export async function damageLast(v: VaultFixture, kind?: number): Promise<void> {
  const writes = (v.proposals.at(-1)?.writes ?? []).flatMap((write) => {
    if (write.kind !== 'put' || write.key[0] !== SEALED_SPACE) return [];
    if (kind !== undefined && write.key[33] !== kind) return [];
    const value = Buffer.from(write.value);
    value.writeUInt32BE(2, 1);
    // Another nonce, because decoded values are cached by it.
    return [{ ...write, value: value.fill(0, 5, 13) }];
  });
  await v.backend.commit({ reads: [], writes }, new CancelSource());
}
