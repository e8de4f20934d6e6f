import { type Cancellation, StrongroomError } from '../../../lib/index.ts';
import type { Transaction } from '../../../store/index.ts';
import {
  type CallContext,
  type Difference,
  isRehearsal,
  type ReplacedControls,
  RestoreReport,
  type RunningVault,
} from '../../../vault/index.ts';
import type { SystemCommit } from '../../cluster/records/system-records.ts';
import { tryToCarry } from '../restore/compare-states.ts';
import { batchesOf } from '../restore/restore-batches.ts';
import type { KeyDeps, ReplacedStates } from './replaced-states.ts';

const WRITE_MS = 30_000;
const REWRITTEN = 'but written again after the restore, so check it by hand';

interface Deps extends Pick<KeyDeps, 'store' | 'keyring'> {
  readonly replaced: ReplacedStates;
  readonly participation: { readonly commit: SystemCommit };
}

/** Implements the API's operations on what restores have left behind. */
export function replacedControls(deps: Deps, vault: () => RunningVault): ReplacedControls {
  const { replaced, store } = deps;
  return {
    async list({ token, nowMs, signal }) {
      const { goingBack, restores } = vault();
      const states = [];
      for (const state of replaced.list()) {
        const report = new RestoreReport(restores.sightOf(token), 'brief');
        for await (const loss of replaced.losses(state, { goingBack, nowMs })) {
          if (signal.aborted) throw signal.reason;
          report.add(loss);
        }
        states.push({ id: state.id, replacedAtMs: state.replacedAtMs, groups: report.groups() });
      }
      return { states, isRehearsal: isRehearsal(store) };
    },
    carryForward: (context, id) => carryForward(deps, vault(), context, id),
    async checkPasswords({ token, signal }, skip) {
      const { restores } = vault();
      const report = new RestoreReport(restores.sightOf(token));
      const tried = await restores.checkPasswords(report, { signal, skip });
      return { ...tried, groups: report.groups() };
    },
  };
}

/** Erases a state, if it exists. The list of deleted items has decided that. */
export async function eraseReplacedState(deps: Deps, id: string): Promise<void> {
  const { replaced } = deps;
  const others = replaced.list().filter((state) => state.id !== id);
  const writes = [...replaced.saving(others), ...replaced.sealWrapFor(others)];
  await commit(deps, { reads: replaced.conditions(), writes }, AbortSignal.timeout(WRITE_MS));
}

async function carryForward(
  deps: Deps,
  { goingBack, restores }: RunningVault,
  { token, nowMs, signal, log }: CallContext,
  id: string,
) {
  const { replaced, keyring } = deps;
  const state = replaced.require(id);
  const report = new RestoreReport(restores.sightOf(token));
  const into = {
    transact: restores.transact(signal),
    addNamespaceKey: (uuid: Uint8Array) => keyring.namespaceKeys.create(uuid),
  };
  const failed = new Set<string>();
  const idOf = ({ namespace, path }: Difference) => `${namespace} ${path}`;
  for await (const loss of replaced.losses(state, { goingBack, nowMs }, 'carriable')) {
    const isCarried = await tryToCarry(loss, into, log);
    report.add(loss, isCarried);
    if (!isCarried) failed.add(idOf(loss));
  }
  // These count as done once they are reported, because the later write may well be the operator's repair.
  for await (const loss of replaced.losses(state, { goingBack, nowMs }, 'revocations'))
    if (!failed.has(idOf(loss))) report.add({ ...loss, what: `${loss.what}, ${REWRITTEN}` });
  const isWhole = failed.size === 0;
  for (const one of replaced.list())
    for await (const writes of batchesOf(replaced.copyOf(one).outdatedMarks()))
      await commit(deps, { reads: [], writes }, signal);
  const states = replaced
    .list()
    .map((one) => (one.id === id && isWhole ? { ...one, losses: 'none' as const } : one));
  // The consent is used up last, so that it also covers the repeat after an interruption.
  const last = { reads: replaced.conditions(), writes: replaced.saving(states) };
  const revision = await commit(deps, { ...last, effects: ['restore'] }, signal);
  return { revision, groups: report.groups() };
}

async function commit({ participation }: Deps, transaction: Transaction, signal: Cancellation) {
  const result = await participation.commit(transaction, signal);
  if (result.kind === 'committed') return result.revision;
  throw new StrongroomError(
    'store.conflict',
    'Cannot change the list of replaced states: it was changed meanwhile; retry',
  );
}
