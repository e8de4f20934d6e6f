/**
 * One attempt to restore a staged state. After its marker has closed the fence, it
 *
 * 1. compares the present state with the staged one, and carries the differences into that, unless the caller declines;
 * 2. copies the present state, and records that the copy is complete;
 * 3. replaces the present state.
 *
 * Nothing is erased before step 3. So a repeat, on any leader, finds either the whole present state or its whole copy,
 * and carries the same. No request or job ever sees a state in which a carried revocation is undone.
 */

import { StrongroomError } from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import { SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import {
  clusterHold,
  type Difference,
  Exceptions,
  type KeptToken,
  keepToken,
  REHEARSAL_RECORD,
  RELEASE_CLUSTER,
  RestoreReport,
  releaseClusterHold,
  reportRemainder,
  setClusterHold,
} from '../../../vault/index.ts';
import { systemWrites } from '../../cluster/records/system-records.ts';
import { copiedRecords, supersededStates } from '../replaced/keep-state.ts';
import { digestsOf, type ReplacedState, type SourceState } from '../replaced/replaced-states.ts';
import {
  compareAuditDevices,
  isInterruption,
  isRecoverable,
  reportTokens,
  tryToCarry,
} from './compare-states.ts';
import { earlierRevocations } from './earlier-revocations.ts';
import { extendedLineage, LINEAGE_RECORD, lineageOf } from './lineage.ts';
import { beginRestore, planRestore, type RestorePlan, refusalOf } from './plan-restore.ts';
import type { Put } from './restore-batches.ts';
import type { RestoreDeps, RestoreRequest } from './restore-request.ts';
import type { RestoreSource } from './restore-source.ts';
import { RestoredState } from './restored-state.ts';
import type { StateReplacement } from './state-replacement.ts';

const WRITE_MS = 60_000;
const REVIVED_MAX = 20;
const TOKEN_STAYS =
  'Your token stays valid, although it is newer than the snapshot, but only with the policies that a new login would get. After the restore, check that you can log in before it expires';
const ON_HOLD = `The cluster is on hold: it serves, but rotates no password, renews no public certificate, revokes no restored lease and syncs no secret, because the snapshot's cluster may still do so. If that cluster is gone, run "${RELEASE_CLUSTER}"`;
const UNLISTED =
  'Cannot list the people who were disabled and the certificates that were revoked since the snapshot: they are valid again, so look for them in the audit log. Newer keys and passwords are not listed either';

/** A difference that is not carried. `earlier` is the kept state that has it, unless the present one does. */
type Loss = Difference & { readonly earlier?: ReplacedState };

export class RestoreAttempt {
  readonly #deps: RestoreDeps;
  readonly #source: RestoreSource;
  readonly #request: RestoreRequest;
  readonly #plan: RestorePlan;
  readonly #report: RestoreReport;
  #losses: ReplacedState['losses'] = 'none';
  readonly #exceptions: Exceptions;
  #mayLoseKeys = false;
  #keptToken: KeptToken = { whyNot: 'the two states cannot be compared' };
  readonly #revived: Pick<Difference, 'namespace' | 'path' | 'what'>[] = [];
  /** The ids of earlier states whose revocations this restore undoes. */
  readonly #undone = new Set<string>();

  private constructor(
    deps: RestoreDeps,
    source: RestoreSource,
    request: RestoreRequest,
    plan: RestorePlan,
  ) {
    this.#deps = deps;
    this.#source = source;
    this.#request = request;
    this.#plan = plan;
    this.#exceptions = new Exceptions(plan.except);
    this.#report = new RestoreReport(request.sight);
  }

  /** @returns the revision afterwards. */
  static async run(deps: RestoreDeps, source: RestoreSource, request: RestoreRequest) {
    // What a restore retains or carries forward comes from this node's state, and goes to all others.
    if (request.dryRun !== true) await deps.store.verify(request.signal);
    const plan = await planRestore(deps, source, request);
    const attempt = new RestoreAttempt(deps, source, request, plan);
    return await (request.dryRun === true ? attempt.#dryRun() : attempt.#restore());
  }

  /** Changes only the staged state. It really carries there, so that it reports only what works. */
  async #dryRun(): Promise<number> {
    const source = this.#source;
    using restored = await RestoredState.open(this.#deps, source.store, await source.takeOver());
    using replaced = await this.#openReplaced();
    for await (const _ of this.#compare(replaced, restored)) {
      if (this.#request.signal.aborted) throw this.#request.signal.reason;
    }
    const refusal = refusalOf(this.#deps, source, this.#request, this.#plan) ?? this.#lateRefusal();
    if (refusal !== undefined) this.#warn(`The restore would be refused. ${refusal}`);
    this.#sendReport('');
    return this.#deps.store.revision;
  }

  async #restore(): Promise<number> {
    const { survival, clock, log } = this.#deps;
    const source = this.#source;
    const { replacement, taken } = await beginRestore(
      this.#deps,
      source,
      this.#request,
      this.#plan,
    );
    log.warn({ revision: source.origin.from }, 'Restoring a snapshot');
    using restored = await RestoredState.open(this.#deps, source.store, taken);
    const { states, counters } = await this.#prepare(replacement, restored);
    const revision = await this.#replace(replacement, restored, states);
    log.warn({ revision }, 'Restored the snapshot');
    if (replacement.unreadable > 0) {
      this.#warn(
        `Tokens and other credentials that were not restored, because their present records could not be decrypted: ${replacement.unreadable}. Issue new ones, or restore again with --revive-tokens`,
      );
    }
    // These are new tasks, because they are meant to work on the restored state.
    await runTask(() =>
      survival.continueCounters(counters, clock.wallMs(), AbortSignal.timeout(WRITE_MS)),
    ).catch(
      this.#warning(
        'The numbers of revocation lists may have gone back, so clients may ignore new lists until their own copy expires',
      ),
    );
    await runTask(() => this.#checkPasswords()).catch(
      this.#warning(
        'Cannot try the stored passwords: run "strongroom operator snapshot check-passwords"',
      ),
    );
    for (const warning of this.#report.warnings()) this.#warn(warning);
    this.#logLosses();
    const own = states.find(({ phase }) => phase !== 'kept');
    this.#sendReport(own?.id ?? '');
    return revision;
  }

  /** Steps 1 and 2. @returns the states that are kept after this restore, and the counters of the replaced one. */
  async #prepare(replacement: StateReplacement, restored: RestoredState) {
    const { survival, restores, replaced: all } = this.#deps;
    const { copy, isIntact } = this.#plan;
    using replaced = await this.#openReplaced();
    await replacement.fill(this.#marks(this.#compare(replaced, restored)));
    const refusal = this.#lateRefusal();
    if (refusal !== undefined) {
      if (isIntact)
        await replacement.abandon(all.saving(all.list().filter(({ phase }) => phase === 'kept')));
      throw new StrongroomError('cluster.change-refused', refusal);
    }
    if (copy?.phase === 'copying') await this.#copy(replacement, copy);
    const isKept = isIntact && (copy?.waitingMs ?? 0) > 0;
    const dropped = isKept ? await supersededStates(this.#deps) : [];
    const states = all
      .list()
      .filter(
        ({ id, waitingMs }) => waitingMs > 0 && (this.#undone.has(id) || !dropped.includes(id)),
      )
      .filter(({ id }) => id !== this.#request.replacedState)
      .map(
        (one): ReplacedState =>
          this.#undone.has(one.id) && one.losses === 'none'
            ? { ...one, losses: 'revocations' }
            : one,
      );
    await restored
      .transact((storage) => restores.listStates(replaced?.view, storage, states))
      .catch(this.#warning('Cannot update the list of deleted items, because it is damaged'));
    await this.#hold(replaced, restored);
    // The state may be damaged, or half replaced by an interrupted restore.
    const counters = await survival
      .counters(replaced?.view)
      .catch(() => new Map<string, Uint8Array>());
    return { states, counters };
  }

  /** Another cluster's snapshot starts on hold, or the restore fails. The cluster's own neither begins nor ends a hold. */
  async #hold(replaced: SourceState | undefined, restored: RestoredState): Promise<void> {
    const { origin, takenAtMs } = this.#source;
    const { storage } = restored.opened;
    using staged = storage.view();
    // The later of the two clocks counts, so that no lease of the snapshot passes for one of this cluster.
    const sinceMs = Math.max(this.#deps.clock.wallMs(), takenAtMs);
    // If an interrupted attempt has erased the present state, only the snapshot can tell.
    const hold =
      origin.ofCluster === undefined ? clusterHold(replaced?.view ?? staged) : { sinceMs };
    if (hold !== undefined && hold.isEnding !== true) {
      await restored.transact((tx) => setClusterHold(tx, hold));
      this.#warn(ON_HOLD);
    } else if (clusterHold(staged) !== undefined)
      await releaseClusterHold(storage, restored.transact).catch(
        this.#warning(`Some jobs still wait for the snapshot's hold: run "${RELEASE_CLUSTER}"`),
      );
  }

  async #copy(replacement: StateReplacement, state: ReplacedState): Promise<void> {
    const { replaced, store } = this.#deps;
    await replacement.fill(copiedRecords(this.#deps, state));
    const copied: ReplacedState = { ...state, phase: 'copied', revision: store.revision };
    await replacement.write(
      replaced.saving(replaced.list().map((one) => (one.id === state.id ? copied : one))),
    );
  }

  /** Step 3. */
  async #replace(
    replacement: StateReplacement,
    restored: RestoredState,
    states: readonly ReplacedState[],
  ): Promise<number> {
    const { replaced, store, log } = this.#deps;
    const { origin, store: staged } = this.#source;
    const began = store.revision;
    const spared = await replacement.spare(this.#keptToken.key);
    await restored
      .endLeasesWithoutToken((key) => replacement.isLeftOut(key))
      .catch(this.#warning('Some leases whose tokens are gone last until they expire'));
    await replacement.clear(spared);
    log.info({}, 'Erased the replaced state');
    await replacement.fill(replacement.restored());
    for (const state of states) await replacement.fill(replaced.copyOf(state).outdatedMarks());
    const ended = store.revision;
    const done = { phase: 'kept', losses: this.#losses, restoredRevision: ended } as const;
    const kept = states.map((state) =>
      state.phase === 'kept'
        ? state
        : { ...state, ...done, except: undefined, revived: this.#revived },
    );
    const records = new Map<string, Uint8Array | undefined>(restored.last)
      .set(LINEAGE_RECORD, extendedLineage(lineageOf(staged), { ...origin, began, ended }))
      .set(REHEARSAL_RECORD, this.#request.rehearsal === true ? Uint8Array.of(1) : undefined);
    return await replacement.finish([
      ...systemWrites(records),
      ...replaced.saving(kept, restored.opened.barrier),
      ...replaced.sealWrapFor(kept, restored.last.get(SEAL_WRAP_RECORD)),
    ]);
  }

  /** The state before the restore; undefined if an interrupted attempt has erased it without a copy. */
  async #openReplaced(): Promise<SourceState | undefined> {
    const { replaced } = this.#deps;
    const { isIntact, copy } = this.#plan;
    return isIntact ? await replaced.present() : copy && (await replaced.open(copy));
  }

  /** Reports and carries the differences. It yields those that are lost. Damage must not prevent a restore. */
  async *#compare(
    replaced: SourceState | undefined,
    restored: RestoredState,
  ): AsyncGenerator<Loss> {
    if (replaced === undefined) {
      this.#warn(UNLISTED);
      return;
    }
    try {
      yield* this.#differences(replaced, restored);
      const stores = { replaced: replaced.store, staged: this.#source.store };
      compareAuditDevices(
        this.#report,
        stores,
        this.#plan.carriesForward ? restored.last : undefined,
      );
      yield* this.#earlierRevocations(restored);
      await this.#keepToken(replaced, restored);
      await this.#reportTokens();
      for (const warning of this.#exceptions.warnings(true)) this.#warn(warning);
    } catch (error) {
      if (isInterruption(error)) throw error;
      this.#warning(UNLISTED)(error);
      this.#losses = 'unknown';
      this.#mayLoseKeys = true;
    }
    await this.#reportRemainder(replaced, restored);
  }

  async #reportRemainder({ view: source }: SourceState, restored: RestoredState): Promise<void> {
    using target = restored.opened.storage.view();
    try {
      await reportRemainder(
        this.#deps.goingBack,
        this.#report,
        { source, target },
        this.#options(),
      );
    } catch (error) {
      if (isInterruption(error)) throw error;
      this.#warning('Cannot list all settings and secrets that go back')(error);
    }
  }

  #options() {
    return {
      nowMs: this.#deps.clock.wallMs(),
      sourceKnows: (revision: number) => this.#source.isShared(this.#source.revisionOf(revision)),
      deletesNamespaces: this.#plan.carriesForward,
      ...this.#source.hints,
    };
  }

  async *#differences(replaced: SourceState, restored: RestoredState): AsyncGenerator<Difference> {
    const { goingBack, log } = this.#deps;
    const { carriesForward, revivesTokens } = this.#plan;
    using target = restored.opened.storage.view();
    const into = {
      transact: restored.transact,
      addNamespaceKey: (uuid: Uint8Array) => restored.adoptNamespace(replaced, uuid),
    };
    const options = this.#options();
    for await (const one of goingBack.differences(replaced.view, target, options)) {
      if (await this.#isExcepted(one, restored)) continue;
      const isSpent = one.isAutomatic && one.meaning === 'revocation';
      const isCarried =
        carriesForward && !(isSpent && revivesTokens) && (await tryToCarry(one, into, log));
      if (isSpent) this.#report.add(revivesTokens ? one : { ...one, meaning: 'credential' });
      if (one.isAutomatic) continue;
      this.#report.add(one, isCarried);
      const { meaning, namespace, path, what, awaitsHsm = false } = one;
      if (meaning === 'revocation' && !isRecoverable(one) && this.#revived.length < REVIVED_MAX)
        this.#revived.push({ namespace, path, what });
      if (isCarried || !isRecoverable(one)) continue;
      if (awaitsHsm) this.#losses = 'unknown';
      else if (this.#losses === 'none') this.#losses = 'marked';
      this.#mayLoseKeys ||= awaitsHsm || meaning === 'key' || one.obstacle !== undefined;
      yield one;
    }
  }

  async *#earlierRevocations(restored: RestoredState): AsyncGenerator<Loss> {
    const { carriesForward, revivesTokens } = this.#plan;
    for await (const one of earlierRevocations(this.#deps, this.#source, restored, this.#plan)) {
      if (await this.#isExcepted(one, restored)) continue;
      const isWanted = one.isAutomatic ? !revivesTokens : carriesForward;
      const isCarried = isWanted && (await tryToCarry(one, restored, this.#deps.log));
      if (one.isAutomatic) continue;
      this.#report.add(one, isCarried);
      if (isCarried || !isRecoverable(one)) continue;
      this.#undone.add(one.earlier.id);
      yield one;
    }
  }

  /** Reports a difference that the operator lets go back. It is no loss, so nothing advises to carry it later. */
  async #isExcepted(one: Difference, restored: RestoredState): Promise<boolean> {
    if (!(await this.#exceptions.covers(one, restored))) return false;
    this.#report.add({ ...one, meaning: 'excepted' });
    return true;
  }

  async *#marks(losses: AsyncIterable<Loss>): AsyncGenerator<Put> {
    for await (const loss of losses) {
      const state = loss.earlier ?? this.#plan.copy;
      if (state === undefined) continue;
      const copy = this.#deps.replaced.copyOf(state);
      for (const digest of digestsOf(state, loss)) yield copy.markLost(digest);
    }
  }

  async #keepToken({ view }: SourceState, { opened, transact }: RestoredState): Promise<void> {
    const hash = this.#plan.copy?.keptToken;
    if (hash === undefined) return;
    const staged = { store: this.#source.store, barrier: opened.barrier, transact };
    this.#keptToken = await keepToken(this.#deps, hash, view, staged);
    const { whyNot } = this.#keptToken;
    if (whyNot === undefined) this.#warn(TOKEN_STAYS);
    else if (!this.#plan.isIntact)
      this.#warn(`The token that began the restore is gone, because ${whyNot}`);
  }

  async #reportTokens(): Promise<void> {
    const { store: present, survival, clock } = this.#deps;
    const { store: staged, origin, isReturning } = this.#source;
    if (!this.#plan.isIntact || origin.ofCluster !== undefined) return;
    const nowMs = clock.wallMs();
    const survives = (key: Uint8Array) =>
      isReturning(key) || survival.survives(key, undefined, nowMs) === true;
    const revives = this.#plan.revivesTokens;
    await reportTokens(this.#report, { present, staged }, { nowMs, revives, survives });
  }

  /** Why a restore that has begun cannot go on. The fence then opens again, unless something may be erased. */
  #lateRefusal(): string | undefined {
    const { isIntact, copy, lacksSpace } = this.#plan;
    const { whyNot } = this.#keptToken;
    if (isIntact && copy?.keptToken !== undefined && whyNot !== undefined)
      return `Cannot restore: your token would not work afterwards, because ${whyNot}. Nothing was changed. Let an administrator of that time restore, or use a token from "strongroom operator generate-root"`;
    if (!lacksSpace) return this.#refusalForKeys();
    return 'A voter has no space left for the copy of the replaced state. That cancels the interrupted restore, which has changed nothing. Then restore again: without more space, no state is kept';
  }

  /** Carrying forward promises that no key is lost, so a key or password that cannot be carried has to stay in the replaced state. */
  #refusalForKeys(): string | undefined {
    const { carriesForward, isIntact, copy } = this.#plan;
    if (!carriesForward || !this.#mayLoseKeys || copy?.waitingMs !== 0) return undefined;
    if (!isIntact)
      return 'Cannot carry every key forward, so the restore stays interrupted and keeps its copy of them. Check that the HSMs work, and repeat it with the snapshot that it began with';
    return 'Cannot carry every key forward (see --dry-run), and this cluster keeps no replaced state. Nothing was changed. Finish the upgrade and set a waiting time for deleted items, or accept the loss with --no-carry-forward';
  }

  /** A new cluster knows no newer passwords, so only their servers can tell which ones are outdated. */
  async #checkPasswords(): Promise<void> {
    const { rehearsal = false, signal } = this.#request;
    if (this.#source.origin.ofCluster === undefined || rehearsal) return;
    const { next } = await this.#deps.restores.checkPasswords(this.#report, { signal, skip: 0 });
    if (next > 0)
      this.#warn(
        `Only ${next} stored passwords were tried in time. To try all, run "strongroom operator snapshot check-passwords"`,
      );
  }

  /** Vault's clients get no report, so their operators find it here. */
  #logLosses(): void {
    const { log } = this.#deps;
    for (const { meaning, isCarried, title, total, items } of this.#report.groups()) {
      if (isCarried || meaning === 'count') continue;
      if (meaning === 'revocation' || meaning === 'excepted') {
        const ended = items.map(({ what }) => what);
        log.warn({ ended, total }, 'The restore undoes revocations made since the snapshot');
      } else log.warn({ total }, title);
    }
  }

  #sendReport(replacedState: string): void {
    const { copy, whyNoCopy } = this.#plan;
    const kept = this.#deps.replaced.list().filter(({ phase }) => phase === 'kept');
    this.#request.onReport?.({
      isDryRun: this.#request.dryRun === true,
      groups: this.#report.groups(),
      replacedState,
      keptForMs: copy?.waitingMs ?? 0,
      whyNotKept: whyNoCopy,
      statesToCarry: kept.filter(({ losses }) => losses !== 'none').map(({ id }) => id),
    });
  }

  /** Handles the failure of a step without which the restore still succeeds. */
  #warning(warning: string): (error: unknown) => void {
    return (error) => {
      this.#deps.log.warn({ error: String(error) }, warning);
      this.#warn(warning);
    };
  }

  #warn(warning: string): void {
    this.#request.onWarning?.(warning);
  }
}
