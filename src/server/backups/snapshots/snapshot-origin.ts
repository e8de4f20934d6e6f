/**
 * A MAC shows only that a file fits the root key in its own envelopes. These checks compare the file with the cluster
 * that is to use it.
 */
import { type Barrier, ownerOfKey, SEALED_SPACE } from '../../../barrier/index.ts';
import { concatBytes, equalBytes, rethrowUnless } from '../../../lib/index.ts';
import { type SealRecords, sealKeysOf } from '../../../seal/index.ts';
import type { Store, StoredEntry } from '../../../store/index.ts';
import { conditionOf } from '../../../vault/index.ts';
import { invalid } from './snapshot-failure.ts';
import { macRemoved } from './snapshot-mac.ts';

/** The one derived secret that no rotation replaces. */
const LASTING_LABEL = 'audit';
const LEAKED =
  'The snapshot is from before the last compromise, so the holder of the leaked root key could have forged it: make sure that this copy was out of their reach';
const PAGE = 500;

interface Barriers {
  readonly present: Barrier;
  readonly restored: Barrier;
}

/**
 * Anybody can invent a state, and encrypt its root key to the public key of an RSA slot. So a snapshot with such a slot
 * and another root key counts as the cluster's own only if both keyrings have the same lasting secret.
 *
 * @returns warnings.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export function checkOrigin(
  barriers: Barriers,
  read: SealRecords['read'],
  foreign: boolean,
): readonly string[] {
  if (haveSameSecret(barriers, LASTING_LABEL)) {
    // A secret decides, because a forger chooses every number and date in the file.
    const isLeaked =
      barriers.present.secretsVersion() > 0 && !haveSameSecret(barriers, 'origin of snapshots');
    return isLeaked ? [LEAKED] : [];
  }
  const { slots = [], rootId } = sealKeysOf({ read }) ?? {};
  const advice = `compare its root id ${rootId} with your own records`;
  if (!slots.some(({ envelope }) => envelope?.context.mechanism.startsWith('rsa-')))
    return foreign
      ? []
      : [
          `The snapshot has this cluster's id, but unrelated keys: unless it is from before a restore with --foreign, ${advice}`,
        ];
  const why = 'anybody could have created it with the public key of its RSA slot';
  if (foreign) return [`The origin of the snapshot is not proved, because ${why}: ${advice}`];
  throw invalid(
    `its keys are unrelated to this cluster's, and ${why}; ${advice}, and if it is right, add --foreign`,
  );
}

/**
 * Refuses a snapshot whose keyring was replaced with one from before MACs were required. Its values then have an epoch
 * that only the cluster knows.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function refuseOlderKeyring(barriers: Barriers, staged: Store): Promise<void> {
  if (barriers.present.epoch <= barriers.restored.epoch) return;
  using view = staged.view();
  const end = Uint8Array.of(SEALED_SPACE + 1);
  let start: Uint8Array = Uint8Array.of(SEALED_SPACE);
  for (;;) {
    const page = await view.range({ start, end, limit: PAGE });
    if (page.some((record) => isOfLaterEpoch(barriers, record))) throw macRemoved();
    const last = page.at(-1);
    if (last === undefined) return;
    start = concatBytes(last.key, Uint8Array.of(0));
  }
}

function haveSameSecret(
  { present, restored }: Barriers,
  label: Parameters<Barrier['deriveSecret']>[0],
): boolean {
  using ofCluster = present.deriveSecret(label);
  using ofSnapshot = restored.deriveSecret(label);
  return equalBytes(ofCluster.reveal(), ofSnapshot.reveal());
}

/** The record must also decrypt, because a damaged one may name any epoch. */
function isOfLaterEpoch({ present, restored }: Barriers, record: StoredEntry): boolean {
  try {
    return (
      present.epochOf(record.value) > restored.epoch &&
      present.hasNamespace(ownerOfKey(record.key).namespace) &&
      conditionOf(present, record) === 'intact'
    );
  } catch (error) {
    rethrowUnless(error, ['barrier.tampered']);
    return false;
  }
}
