import { NAMESPACE_KEY_RECORDS, SEALED_SPACE } from '../../barrier/index.ts';
import type { Revision, Store, Write } from '../../store/index.ts';
import { type CopiedKey, locateInCopy, StateCopy } from '../backups/replaced/state-copy.ts';
import { hasKey } from '../backups/restore/stored-records.ts';
import { PLACEHOLDER } from '../cluster/records/salvage-mark.ts';
import { systemNameOf } from './describe-losses.ts';

export interface Withheld {
  readonly writes: Write[];
  /** The ids of the placeholders, as in `damage.find`. */
  readonly damaged: string[];
  /** Sentences for all doubtful records that no failing request would show. */
  readonly risks: string[];
}

interface Treatment {
  readonly write?: Write | undefined;
  readonly isDamaged?: boolean;
  readonly risk?: string;
}

/**
 * Replaces doubtful records by placeholders, because both an old version and a missing record could allow something. A
 * node can't start with a placeholder for its own records, so the operator has to accept what is left of those.
 */
export function withholdRecords(doubtful: readonly Uint8Array[], store: Store): Withheld {
  const writes: Write[] = [];
  const damaged: string[] = [];
  const counts = new Map<string, number>();
  for (const key of doubtful) {
    const copied = locateInCopy(key);
    const { write, isDamaged, risk } =
      copied === undefined ? treat(key, store) : treatCopied(key, copied, store);
    if (write !== undefined) writes.push(write);
    if (isDamaged === true) damaged.push(Buffer.from(key).toString('base64url'));
    if (risk !== undefined) counts.set(risk, (counts.get(risk) ?? 0) + 1);
  }
  const risks = Array.from(counts, ([risk, count]) =>
    count === 1 ? risk : `${risk} (${count} times)`,
  );
  return { writes, damaged, risks };
}

function treat(key: Uint8Array, state: Pick<Store, 'view'>): Treatment {
  const placeholder: Write = { kind: 'put', key, value: PLACEHOLDER };
  if (key[0] === SEALED_SPACE) return { write: placeholder, isDamaged: true };
  const name = systemNameOf(key);
  if (name === undefined) return { risk: 'A record of an unknown kind may be lost or outdated' };
  if (name.startsWith('join-tokens/'))
    return { write: { kind: 'delete', key }, risk: 'A join token is damaged, and no longer works' };
  const isLost = !hasKey(state, key);
  return {
    // Without any record, the namespace would count as deleted.
    write: isLost && name.startsWith(NAMESPACE_KEY_RECORDS) ? placeholder : undefined,
    risk: `The cluster's record "${name}" may be ${isLost ? 'lost' : 'outdated'}`,
  };
}

function treatCopied(key: Uint8Array, copied: CopiedKey, store: Store): Treatment {
  const copy = new StateCopy(store, copied.slot);
  const risk = 'A replaced state has a damaged record, which take-back and carry-forward will lack';
  // A wrong mark would bring back a revoked credential.
  if (copied.kind === 'ended') return { write: { kind: 'delete', key }, risk };
  // A missing mark would hide a revocation that the restore has undone.
  if (copied.kind === 'lost') return { write: copy.markLost(key.subarray(1)), risk };
  const { write, ...found } = treat(copied.original, copy);
  return {
    ...found,
    write: write?.kind === 'put' ? copy.put({ ...write, revision: 1 as Revision }) : undefined,
    risk: found.risk === undefined ? risk : `${found.risk} in a replaced state`,
  };
}
