/**
 * A restore is one change in many entries, so a salvage must never leave a part of it without the marker.
 *
 * - The replay ends at a gap in a restore. That leaves a state which the cluster really had, with all that a repeat
 *   needs. The later entries could erase content whose copy is lost, and remove the marker.
 * - A lost marker is written again. That needs evidence, because only a restore opens the fence, and erases the content.
 */
import { systemKey } from '../../barrier/index.ts';
import { equalBytes } from '../../lib/index.ts';
import type { Entry } from '../../raft/index.ts';
import {
  type SalvagedState,
  type SalvageStateOptions,
  salvageState,
  transactionIn,
  type Write,
} from '../../store/index.ts';
import { KEYRING_RECORD } from '../../vault/index.ts';
import { CONSENTED_RECORD } from '../backups/restore/retained-records.ts';
import { SPARED_RECORD } from '../backups/restore/state-replacement.ts';
import {
  hasRecord,
  RESTORED_RECORD,
  RESTORING_RECORD,
  unchanged,
} from '../cluster/records/system-records.ts';

const MARKER = systemKey(RESTORING_RECORD);
/** No token has this hash, so only the control key can repeat the restore. */
const NEW_MARKER: Write = { kind: 'put', key: MARKER, value: Uint8Array.of(0) };

interface RestoreFindings {
  readonly isUnfinished: boolean;
  /** The caller must apply these to the state. */
  readonly writes: readonly Write[];
  readonly risks: readonly string[];
}

/** An entry that depends on the marker. The `RestoreFence` makes all do so that change content. */
interface Step {
  readonly index: number;
  /** The revision of the marker that it expects; 0 outside of a restore. */
  readonly under: number;
  /** Whether it ends a restore that has erased nothing. */
  readonly abandons: boolean;
}

export async function salvageAroundRestore(
  options: SalvageStateOptions,
): Promise<SalvagedState & { readonly restore: RestoreFindings }> {
  const steps = options.entries.flatMap(stepIn);
  const state = await salvageState({
    ...options,
    knownKeys: [MARKER],
    stopsAtGap(store, next) {
      const spanning = steps.filter(
        ({ index, under }) => index >= next && under > 0 && under < next,
      );
      const marker = unchanged(store, RESTORING_RECORD).revision;
      if (spanning.some(({ abandons, under }) => abandons && (marker === 0 || marker === under)))
        return false;
      return marker > 0 || spanning.length > 0;
    },
  });
  const isMarked = hasRecord(state.store, RESTORING_RECORD);
  const isLost =
    !isMarked && (showsRestore(state, steps) || mayLackMarker(state, steps, options.entries));
  const risks: string[] = [];
  if (state.isStopped)
    risks.push('A part of a restore is lost, so all later writes are discarded, too');
  if (isLost)
    risks.push(
      'The marker of an unfinished restore is lost, so only the content of control.key works as the token to repeat it',
    );
  const isUnfinished = isMarked || isLost || state.isStopped;
  return { ...state, restore: { isUnfinished, risks, writes: isLost ? [NEW_MARKER] : [] } };
}

function stepIn(entry: Entry): readonly Step[] {
  const { reads = [], writes = [] } = transactionIn(entry) ?? {};
  const read = reads.find(({ key }) => equalBytes(key, MARKER));
  if (read === undefined) return [];
  const writeOf = (key: Uint8Array): Write | undefined =>
    writes.find((one) => 'key' in one && equalBytes(one.key, key));
  const abandons =
    writeOf(MARKER)?.kind === 'delete' && writeOf(systemKey(KEYRING_RECORD)) === undefined;
  return [{ index: entry.index, under: read.revision, abandons }];
}

/** Whether other records or the log show a restore that has not ended. */
function showsRestore({ store, losses, doubtful }: SalvagedState, steps: readonly Step[]): boolean {
  if ([SPARED_RECORD, CONSENTED_RECORD].some((name) => hasRecord(store, name))) return true;
  // If the sums prove that the marker is absent, the log only lacks the entry that removed it.
  const isUnproved = losses.some(({ kind }) => kind === 'sums' || kind === 'records');
  if (!isUnproved && !doubtful.some((key) => equalBytes(key, MARKER))) return false;
  const last = steps.findLast(({ index, under }) => under > 0 && index <= store.revision);
  if (last === undefined || last.abandons) return false;
  // The log may lack an end that the state has. During a restore, only its last entry writes these records.
  return [RESTORED_RECORD, KEYRING_RECORD].every(
    (name) => unchanged(store, name).revision < last.index,
  );
}

/** After a large loss, a marker that was rightly deleted is doubtful, too. A whole end of the log refutes that. */
function mayLackMarker(
  { store, doubtful }: SalvagedState,
  steps: readonly Step[],
  entries: readonly Entry[],
): boolean {
  if (!doubtful.some((key) => equalBytes(key, MARKER))) return false;
  const last = steps.findLast(({ index }) => index <= store.revision);
  if (last === undefined) return true;
  const later = entries.filter(({ index }) => index > last.index && index <= store.revision);
  return later.length < store.revision - last.index;
}
