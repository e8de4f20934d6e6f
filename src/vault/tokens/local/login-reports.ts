import { type Cancellation, hasCode, type Random, StrongroomError } from '../../../lib/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';
import { storeCarried } from '../../identity/carried-identity.ts';
import { aliasMountOf } from '../../identity/identity-records.ts';
import type { MountTable } from '../../mounts/mount-table.ts';
import type { NamespaceRegistry } from '../../namespaces/namespace-registry.ts';
import type { Caller } from '../../records/caller.ts';
import type { RecordCache } from '../../storage/record-cache.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import { openBatchToken, sealBatchToken } from '../batch-token.ts';
import { clientIdOf, countClient, monthOf } from '../client-records.ts';
import { issuingMount } from './local-tokens.ts';
import { joinCuts, storeCut, type UnnoticedCut } from './unnoticed-cuts.ts';

const QUEUED_MAX = 10_000;

type Login = Pick<Caller, 'namespace' | 'record'>;

interface LoginReportDeps {
  readonly backend: Pick<VaultBackend, 'isLeader' | 'freshen'>;
  readonly records: RecordCache;
  readonly runner: TransactionRunner;
  readonly namespaces: NamespaceRegistry;
  readonly mounts: MountTable;
  readonly random: Random;
}

interface LeaderLink {
  /** Has the leader `store` these reports, and `storeCut` the cut. */
  send(reports: string[], cut?: UnnoticedCut): Promise<unknown>;
  /** Requests a `flush`. */
  wake(): void;
}

/**
 * Has the leader store and count the callers whose logins it didn't see. A report is an expired copy of the token, so
 * it is encrypted, authentic and grants nothing. Repeating one is harmless. So is losing one, except for the client
 * count, because the next use of a token without a stored entity queues it again.
 */
export class LoginReports {
  readonly #deps: LoginReportDeps;
  readonly #queued = new Map<string, { readonly report: string; readonly atMs: number }>();
  #cut: UnnoticedCut | undefined;
  /** Only the main process of a node has one. */
  link: LeaderLink | undefined;

  constructor(deps: LoginReportDeps) {
    this.#deps = deps;
  }

  add(login: Login): void {
    if (this.link === undefined) return;
    const { record } = login;
    const key = `${record.issuer?.mount} ${clientIdOf(record)} ${monthOf(record.createdAtMs)}`;
    const { size } = this.#queued;
    const queued = this.#queued.get(key);
    // As at the leader, the latest login decides a new entity's groups.
    if (queued === undefined ? size >= QUEUED_MAX : queued.atMs >= record.createdAtMs) return;
    this.#queued.set(key, { report: this.#reportOf(login), atMs: record.createdAtMs });
    if (size === 0) this.link.wake();
  }

  /** Has the tokens that this node issued before it noticed an outage checked like those from the outage. */
  addCut(cut: UnnoticedCut): void {
    this.#cut = joinCuts(this.#cut ?? cut, cut);
    this.link?.wake();
  }

  /** Sends the oldest reports. They stay queued if that fails. @returns whether more are queued. */
  async flush(reportsMax: number): Promise<boolean> {
    const oldest = [...this.#queued].slice(0, reportsMax);
    const reports = oldest.map(([, { report }]) => report);
    const cut = this.#cut;
    if (reports.length > 0 || cut !== undefined) await this.link?.send(reports, cut);
    if (this.#cut === cut) this.#cut = undefined;
    for (const [key] of oldest) this.#queued.delete(key);
    return this.#queued.size > 0 || this.#cut !== undefined;
  }

  /** Reports one login, and waits until this node has the result. @throws StrongroomError */
  async storeNow(login: Login, signal: Cancellation): Promise<void> {
    const { backend } = this.#deps;
    const report = this.#reportOf(login);
    if (backend.isLeader()) return await this.#storeOne(report, signal);
    if (this.link === undefined)
      throw new StrongroomError('raft.not-leader', "Cannot store the caller's entity here");
    await this.link.send([report]);
    await backend.freshen({ kind: 'linearizable' }, signal);
  }

  /** Stores reports, on the leader. @throws StrongroomError if they should be sent again. */
  async store(reports: readonly string[], signal: Cancellation): Promise<void> {
    const storing = reports.map((report) =>
      this.#storeOne(report, signal).catch((error: unknown) => throwIfTemporary(error, signal)),
    );
    await Promise.all(storing);
  }

  /** Stores the cut that a node reports, on the leader. @throws StrongroomError if it should be sent again. */
  async storeCut(node: number, cut: UnnoticedCut, signal: Cancellation): Promise<void> {
    await this.#deps.runner
      .run((storage) => storeCut(storage, node, cut), { signal })
      .catch((error: unknown) => throwIfTemporary(error, signal));
  }

  async #storeOne(report: string, signal: Cancellation): Promise<void> {
    const { records, runner, namespaces, mounts, random } = this.#deps;
    const opened = openBatchToken(records.barrier(), report);
    if (opened === undefined || namespaces.leavingState(opened.namespace)) return;
    const { namespace, record } = opened;
    const home = namespaces.byUuid(namespace);
    const mount = home && issuingMount(mounts, home, record);
    if (mount === undefined) return;
    const { entityId, carried, createdAtMs: nowMs } = record;
    const scope = { namespace, mount: aliasMountOf(mount), random, nowMs };
    await runner.run(
      (storage) => {
        if (entityId !== undefined && carried !== undefined)
          storeCarried(storage, scope, entityId, carried);
        countClient(storage, namespace, record, nowMs);
      },
      { signal },
    );
  }

  #reportOf({ namespace, record }: Login): string {
    const { records, random } = this.#deps;
    return sealBatchToken(records.barrier(), random, namespace.uuid, { ...record, expiresAtMs: 1 });
  }
}

/** A damaged record must not hold up the reports of other callers. */
function throwIfTemporary(error: unknown, signal: Cancellation): void {
  const isFinal = error instanceof StrongroomError && error.traits.retry === 'never';
  if (signal.aborted || !(isFinal || hasCode(error, 'barrier.tampered'))) throw error;
}
