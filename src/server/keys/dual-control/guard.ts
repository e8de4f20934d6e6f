/**
 * The guard of dual control. Every proposal of a node passes here, so an operation that forgets to ask the custodians is
 * refused. A transaction with an effect needs a permit for it, and uses up its consent in the same entry. So a consent
 * works once, and an action that fails earlier, for example at the HSM, does not waste it.
 *
 * Whether dual control is on is the format of the keyring, which only the root key can change. This is safe with
 *
 * - a replaced leader, and with turning it on at the same moment, because each entry with an effect expects the keyring
 *   that it was judged by, also while dual control is off. If that has changed, it is judged again.
 * - a lost disk, because the keyring and the consents are replicated.
 * - a restore in progress, because a restore retains the custodians, and the keyring is readable throughout.
 * - a wrong clock, because no time is used here.
 * - mixed releases, because turning it on needs a data format that keeps older releases out.
 */
import { hasCustodians, systemKey } from '../../../barrier/index.ts';
import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import type { Read, Store, Transaction, TransactionResult } from '../../../store/index.ts';
import { KEYRING_RECORD, permits } from '../../../vault/index.ts';
import type { RestoreFenceDeps } from '../../cluster/consensus/participation.ts';
import { unchanged } from '../../cluster/records/system-records.ts';
import { effectsOf, mayHaveEffect } from './effects.ts';

type Propose = RestoreFenceDeps['propose'];

/** Wraps the function that appends to the log. It then throws `seal.dual-control`, with nothing written. */
export function guardedByDualControl(store: Store, propose: Propose): Propose {
  const judged: Propose = async (transaction, signal) => {
    const added = conditionsOf(store, transaction);
    if (added === undefined) return await propose(transaction, signal);
    const reads = [...transaction.reads, added.keyring, ...added.reads];
    const writes = [...transaction.writes, ...added.writes];
    const proposed = await propose({ ...transaction, reads, writes }, signal);
    const result = proposed.result as TransactionResult;
    const isConflictOf = ({ key }: Read) =>
      result.kind === 'conflict' && equalBytes(key, result.key);
    if (transaction.reads.some(isConflictOf)) return proposed;
    if (isConflictOf(added.keyring)) return await judged(transaction, signal);
    if (added.reads.some(isConflictOf))
      throw refused('its consent was just used or withdrawn, or the cluster has changed');
    return proposed;
  };
  return (transaction, signal) =>
    transaction.effects !== undefined || transaction.writes.some(mayHaveEffect)
      ? judged(transaction, signal)
      : propose(transaction, signal);
}

/** What is added to a transaction; undefined if it has no effect. */
function conditionsOf(store: Store, { writes, effects: declared = [] }: Transaction) {
  using view = store.view();
  const read = (name: string) => view.get(systemKey(name))?.value;
  const effects = [...declared, ...effectsOf(writes, read)];
  if (effects.length === 0) return undefined;
  const permit = permits.current();
  const isPermitted = (effect: string) =>
    permit?.effects.some((one) => effect === one || effect.startsWith(`${one}:`)) === true;
  const missing = effects.filter((effect) => !isPermitted(effect));
  if (missing.length > 0 && (hasCustodians(read(KEYRING_RECORD)) || effects.includes('switch')))
    throw refused(`the custodians have not consented to it (${missing.join(', ')})`);
  return {
    keyring: unchanged(store, KEYRING_RECORD),
    ...(permit?.along ?? { reads: [], writes: [] }),
  };
}

function refused(why: string): StrongroomError {
  return new StrongroomError(
    'seal.dual-control',
    `Cannot make this change under dual control: ${why}; repeat the request to ask them`,
  );
}
