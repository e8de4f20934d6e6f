import { createHmac } from 'node:crypto';
import { systemKey } from '../../../barrier/index.ts';
import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import {
  encodeRecord,
  type GuardedAction,
  type Permit,
  quotedNames,
} from '../../../vault/index.ts';
import { RESTORING_RECORD, type SystemRecords } from '../../cluster/records/system-records.ts';
import { notAllowed } from '../../keys/dual-control/dual-control.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import type { RestoreFacts } from '../restore/restore-request.ts';
import { CONSENTED_RECORD } from '../restore/retained-records.ts';

/**
 * The permit to restore one file. No consent can be read or given during a restore, so its facts are stored with the
 * marker. An interrupted restore can then be repeated without the custodians, but not finished with another file.
 */
export async function restorePermit(
  {
    records,
    keyring,
  }: {
    readonly records: Pick<SystemRecords, 'get'>;
    readonly keyring: Pick<KeyringKeeper, 'barrier'>;
  },
  facts: RestoreFacts,
  ask: (action: GuardedAction) => Promise<Permit>,
): Promise<Permit> {
  using key = keyring.barrier()?.deriveSecret('consented restore');
  if (key === undefined)
    throw new StrongroomError('seal.sealed', 'Cannot restore: this node is sealed');
  // A repeat has no choice about the copy, so only the file and the flags must match.
  const { keepsNoState = false, keepsToken = false, ...chosen } = facts;
  const value = createHmac('sha256', key.reveal()).update(encodeRecord(chosen)).digest();
  const effects = ['restore'] as const;
  if (records.get(RESTORING_RECORD) === undefined) {
    const replaces =
      facts.sha256 === undefined
        ? 'The state before an earlier restore replaces all secrets, policies and namespaces.'
        : 'This snapshot replaces all secrets, policies and namespaces. Compare its SHA-256 with that of a backup that you trust.';
    const { carryForward = false } = facts;
    const newer = carryForward
      ? 'Newer keys, passwords, leases and revocations stay.'
      : 'Nothing is carried forward: newer keys, passwords and leases are lost, and access that was removed since returns.';
    return await ask({
      effects,
      terms: {
        grant: `The whole cluster goes back to the state of ${quotedNames(facts.takenAt)}${facts.foreign === true ? ', which may be of another cluster' : ''}. ${newer}${keepsToken ? " The requester's newer token stays valid." : ''}`,
        lifetime: 'This lasts until another restore.',
      },
      consequence: keepsNoState
        ? `${replaces} ${newer} The replaced state is not kept, so this cannot be taken back.`
        : `${replaces} ${newer}`,
      facts: { ...facts, carryForward },
      along: { reads: [], writes: [{ kind: 'put', key: systemKey(CONSENTED_RECORD), value }] },
    });
  }
  const consented = records.get(CONSENTED_RECORD)?.value;
  if (consented !== undefined && equalBytes(consented, value)) return { effects };
  throw notAllowed(
    'continue the restore',
    'the custodians have consented to another file, or to other options; use the same ones, or restore into a new cluster',
  );
}
