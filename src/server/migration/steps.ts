/** The steps of the migration, in their order. The folder's overview says why they are safe. */
import { hasAuthenticationKey } from '../../barrier/index.ts';
import { type Cancellation, type Clock, FORMAT_MIN, StrongroomError } from '../../lib/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { Store } from '../../store/index.ts';
import {
  ALLOWED_FORMAT_RECORD,
  FROM_020_RECORD,
  KEYRING_RECORD,
  storageAccess,
  TransactionRunner,
} from '../../vault/index.ts';
import type { SystemCommit, SystemRecords } from '../cluster/records/system-records.ts';
import { allowedFormat, formatNote } from '../cluster/upgrades/formats-in-use.ts';
import { noteEpoch } from '../keys/epoch-times.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { markMeanings } from './mark-meanings.ts';

export interface StepDeps {
  readonly store: Store;
  readonly records: SystemRecords;
  readonly commit: SystemCommit;
  readonly keyring: KeyringKeeper;
  readonly seal: Pick<Seal, 'rotateSealWrap'>;
  /** Resolves once this node's whole state has passed a check. */
  readonly whenChecked: (signal: Cancellation) => Promise<void>;
  readonly clock: Clock;
}

const STEPS = [raiseFormat, markDataOf020, moveNamespaceKeys, convertKeyring];

/** Whether an unsealed node has a step to do. The keyring in use counts, because the stored one may be damaged. */
export function needsMigration({ records, keyring }: StepDeps): boolean {
  return (
    allowedFormat(records) < FORMAT_MIN ||
    records.get(FROM_020_RECORD) !== undefined ||
    !hasAuthenticationKey(keyring.stored.records.get(KEYRING_RECORD))
  );
}

/** On the unsealed leader: runs all steps. @param signal must end with the leader's term. */
export async function migrate(deps: StepDeps, signal: Cancellation): Promise<void> {
  for (const step of STEPS) await step(deps, signal);
}

/** Comes first, because it keeps away the releases that would misread what the other steps and handlers write. */
export async function raiseFormat(
  { records }: Pick<StepDeps, 'records'>,
  signal: Cancellation,
): Promise<void> {
  while (allowedFormat(records) < FORMAT_MIN) {
    const changes = new Map([formatNote(FORMAT_MIN)]);
    if (records.get(ALLOWED_FORMAT_RECORD) === undefined)
      changes.set(FROM_020_RECORD, Uint8Array.of(1));
    await records.update(changes, signal);
  }
}

/** Its last entry opens the gates. */
async function markDataOf020(deps: StepDeps, signal: Cancellation): Promise<void> {
  const { store, records, keyring } = deps;
  if (records.get(FROM_020_RECORD) === undefined) return;
  // The walk skips damaged records, which must not be intact on other nodes.
  await deps.whenChecked(signal);
  const barrier = keyring.barrier();
  if (barrier === undefined)
    throw new StrongroomError('seal.sealed', 'Cannot migrate the data: this node is sealed');
  const storage = storageAccess(store, { barrier: () => barrier });
  await markMeanings({ storage, runner: new TransactionRunner(storage, deps.commit) }, signal);
  signal.throwIfAborted();
  if (await records.update(new Map([[FROM_020_RECORD, undefined]]), signal)) return;
  throw new StrongroomError('store.conflict', 'Cannot migrate the data: it was changed meanwhile');
}

async function moveNamespaceKeys({ keyring }: StepDeps): Promise<void> {
  await keyring.exclusively(() => keyring.namespaceKeys.moveOutOfKeyring());
}

/** No token becomes invalid. The next rotation makes up for the last two writes, if they are lost. */
async function convertKeyring({ records, keyring, seal, clock }: StepDeps): Promise<void> {
  const epoch = await keyring.upgrade();
  if (epoch === undefined) return;
  await keyring.exclusively(() => seal.rotateSealWrap(keyring.stored));
  await noteEpoch(records, epoch, clock.wallMs());
}
