import type { Cancellation } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import { isProtected, type RootRotation, type Seal } from '../../seal/index.ts';
import { KEYRING_RECORD } from '../../vault/index.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import type { KeyringKeeper } from './keyring-keeper.ts';

/** Creates a new root key, and seals the keyring under it in the same step. */
export function rotateRoot(
  seal: Seal,
  keyring: KeyringKeeper,
  {
    custodians,
    replacesLeakedKeys = false,
    ...options
  }: Pick<RootRotation, 'compromise' | 'renew'> & {
    /** The keyring's entry for the shares of `renew`, once they exist. */
    readonly custodians?: () => Uint8Array | undefined;
    /** Whether the same write adds an epoch and replaces the authentication key. */
    readonly replacesLeakedKeys?: boolean;
  },
): ReturnType<Seal['rotateRoot']> {
  return keyring.exclusively(async () => {
    // This comes first, so that the new root never encrypts a wrapping key that opens a deleted namespace's key.
    await keyring.namespaceKeys.rewrapAll();
    return await seal.rotateRoot({
      ...options,
      reseal: (key, id) =>
        replacesLeakedKeys
          ? keyring.resealedAfterLeak({ key, id }, custodians?.())
          : new Map([[KEYRING_RECORD, keyring.resealed({ key, id }, custodians?.())]]),
    });
  });
}

/**
 * On the leader: replaces a root key that people opened with shares, as soon as an HSM works again. The shares must stay
 * valid, so the old root key leads to the new one through a catch-up record. This ends no compromise.
 */
export async function rotateAfterBreakGlass(
  deps: {
    readonly seal: Seal;
    readonly keyring: KeyringKeeper;
    readonly reports: (
      signal: Cancellation,
    ) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
    readonly log: Logger;
  },
  signal: Cancellation,
): Promise<void> {
  const { seal, keyring, reports, log } = deps;
  const isHsmBack = seal
    .status()
    .slots.some(({ kind, health }) => isProtected(kind) && health === 'ok');
  if (keyring.root === undefined || !isHsmBack) return;
  const found = [...(await reports(signal)).values()];
  if (!found.some((report) => report?.details.isGlassBroken === true)) return;
  const { rootId } = await rotateRoot(seal, keyring, { compromise: false });
  log.warn({ rootId }, 'An HSM is back after a break-glass: rotated the root key');
  log.warn(
    {},
    'The shares and the previous root key still lead to the new one: if either may have leaked, run strongroom operator end-compromise',
  );
}
