import { NAMESPACE_KEY_RECORDS, SEALED_SPACE } from '../../barrier/index.ts';
import type { Write } from '../../store/index.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import { systemNameOf } from './describe-losses.ts';

/** No ciphertext is this short, so every request that needs the record fails with `barrier.tampered`. */
const PLACEHOLDER = Uint8Array.of(0);

export interface Withheld {
  readonly writes: Write[];
  /** The ids of the placeholders, as in `damage.find`. */
  readonly damaged: string[];
  /** A sentence for each of the cluster's own records. */
  readonly risks: string[];
}

/**
 * Replaces doubtful records by placeholders, because both an old version and a missing record could allow something. A
 * node can't start with a placeholder for its own records, so the operator has to accept what is left of those.
 */
export function withholdRecords(
  doubtful: readonly Uint8Array[],
  records: Pick<SystemRecords, 'get'>,
): Withheld {
  const { writes, damaged, risks }: Withheld = { writes: [], damaged: [], risks: [] };
  for (const key of doubtful) {
    const name = systemNameOf(key);
    if (key[0] === SEALED_SPACE) {
      writes.push({ kind: 'put', key, value: PLACEHOLDER });
      damaged.push(Buffer.from(key).toString('base64url'));
    } else if (name?.startsWith('join-tokens/') === true) {
      writes.push({ kind: 'delete', key });
      risks.push('A join token is damaged, and no longer works');
    } else if (name !== undefined) {
      const isLost = records.get(name) === undefined;
      // Without any record, the namespace would count as deleted.
      if (isLost && name.startsWith(NAMESPACE_KEY_RECORDS))
        writes.push({ kind: 'put', key, value: PLACEHOLDER });
      risks.push(`The cluster's record "${name}" may be ${isLost ? 'lost' : 'outdated'}`);
    }
  }
  return { writes, damaged, risks };
}
