import type { Cancellation, Payload } from '../lib/index.ts';
import { runTask } from '../lib/jobs/index.ts';
import type { AgeLimits } from '../replication/regions/index.ts';
import type { DutyWorker } from './background-jobs/duty-worker.ts';
import type { Consents } from './consents/consents.ts';
import type { AuditRecord } from './contract/audit-sink.ts';
import type { Vault, VaultRequest } from './contract/vault.ts';
import { bootstrapVault, isBootstrapped, makeRootToken } from './core-operations/bootstrap.ts';
import type { Traffic } from './core-operations/traffic/traffic.ts';
import { type GoingBack } from './going-back/going-back.ts';
import type { Survival } from './going-back/survival.ts';
import { storeLifeTimes } from './mounts/life-times.ts';
import type { Operation } from './plugin/operations/define-operation.ts';
import type { GuardedAction, Permit } from './plugin/operations/guarded-action.ts';
import type { UsedRule } from './policy-store/rule-uses.ts';
import { storeUses } from './policy-store/stored-uses.ts';
import { ROOT_NAMESPACE } from './records/record-areas.ts';
import type { AuditedCall } from './request/audit-records/auditor.ts';
import {
  auditWithoutCaller,
  authoriseStream,
  type StreamEnd,
} from './request/authorisation/authorise-stream.ts';
import { permitForRestore } from './request/authorisation/consented.ts';
import { lookups } from './request/lookups.ts';
import type { Requests } from './request/requests.ts';
import { handleHereOrAtLeader } from './request/routing/handle-here-or-at-leader.ts';
import { untilChanged } from './request/watches/records-changed.ts';
import { watchSecrets } from './request/watches/watching.ts';
import { Restores } from './restores.ts';
import { unlessUnreadable } from './storage/unreadable.ts';
import type { LoginReports } from './tokens/local/login-reports.ts';
import type { VaultCore, VaultFeatures } from './vault-features.ts';
import type { VaultOptions } from './vault-options.ts';

export interface RunningVault extends Vault {
  readonly operations: ReadonlyMap<string, Operation>;
  /** Starts the leader's background jobs, such as removing expired tokens. They are idle on other nodes. */
  start(): void;
  stop(): Promise<void>;
  /** Continues the unfinished work of the previous leader. Call it when this node becomes the leader. */
  lead(): void;
  /**
   * Creates the contents of a new vault: the key for token hashes, the default policy, the mount `secret/` and a root
   * token. Call it once, on the unsealed leader.
   * @throws StrongroomError `seal.already-initialized`
   */
  bootstrap(): Promise<{ readonly rootToken: string }>;
  isBootstrapped(): boolean;
  /** Creates a root token for a holder of the root key, on the unsealed leader. @param ttlMs 0: no expiry */
  makeRootToken(
    ttlMs: number,
    text?: string,
  ): Promise<{ readonly rootToken: string; readonly revision: number }>;
  /** Clears everything that was decrypted through the barrier. Call it when the node is sealed. */
  forget(): void;
  /**
   * Authorises a stream that isn't in the operation table, such as a snapshot. It is checked and audited like any
   * operation.
   * @param payload the request's fields, apart from the stream.
   * @returns a function that reports once how the stream ended.
   * @throws StrongroomError
   */
  authorise(
    operation: string,
    request: Omit<VaultRequest, 'operation' | 'payload'>,
    payload?: Payload,
  ): Promise<StreamEnd>;
  /** For requests that no operation declares: restores, and those of nodes with the join key. */
  readonly consents: Pick<Consents, 'require' | 'isDualControlOn'>;
  /** @throws StrongroomError `seal.consent-needed` */
  permitForRestore(
    request: Omit<VaultRequest, 'operation' | 'payload'>,
    action: GuardedAction,
  ): Promise<Permit>;
  auditWithoutCaller(operation: string, request: AuditedCall, payload: Payload): Promise<StreamEnd>;
  readonly deletedItems: Pick<VaultCore['deletedItems'], 'waitingMs'>;
  /** Checks which records may survive when an older state replaces this one. */
  readonly survival: Survival;
  readonly goingBack: GoingBack;
  readonly restores: Restores;
  /** Writes a record that another process of this node has made. @throws StrongroomError `audit.sink-failed` */
  appendAudit(record: AuditRecord): Promise<void>;
  /** The requests to this process, for another one that reports them. */
  readonly traffic: Pick<Traffic, 'take' | 'join' | 'total'>;
  /** This node's ability to serve requests that specify no consistency. */
  serves(): 'all' | 'allowed-mounts' | 'nothing';
  /** How much longer some mount is served if the node gets no proof that it is current. */
  outageLeftMs(): number;
  /** The greatest limits of the consistency setting; 0 without a rule, and while sealed. */
  ageLimits(): AgeLimits;
  /** Whether quotas or profiles limit the rate of requests, so that one process has to count all of them. */
  hasRateQuotas(): boolean;
  /** The same for the number and the rate of tenants' watches. */
  hasWatchLimits(): boolean;
  /** Whether responses say what is left of a rate quota, which only the process that counts knows. */
  reportsAllowances(): boolean;
  readonly loginReports: Pick<LoginReports, 'link' | 'addCut' | 'flush' | 'store' | 'storeCut'>;
  /** Records which policy rules have allowed a request. */
  readonly ruleUses: {
    /** Returns the rule uses that this node has recorded since the last call. */
    take(): readonly UsedRule[];
    /** Puts back uses that couldn't be stored, so that the next `take` includes them. */
    restore(uses: readonly UsedRule[]): void;
    /** Stores the uses that a node has recorded. Call it on the leader. @throws StrongroomError */
    store(uses: readonly UsedRule[], signal: Cancellation): Promise<void>;
  };
}

/** The vault with what `VaultOptions.features` has built. */
export interface FullVault<Features extends VaultFeatures> extends RunningVault {
  readonly features: Features;
}

interface VaultParts<Features extends VaultFeatures> {
  readonly core: VaultCore;
  readonly features: Features;
  readonly worker: DutyWorker;
  readonly survival: Survival;
  readonly goingBack: GoingBack;
  readonly requests: Requests;
}

/** Passes each call of the node and the API to the part that handles it. */
export function runningVault<Features extends VaultFeatures>(
  options: VaultOptions,
  { core, features, worker, survival, goingBack, requests }: VaultParts<Features>,
): FullVault<Features> {
  const { records, authenticator, acls, freshness } = core;
  const { deps, quotas } = requests;
  const here = (request: VaultRequest) => requests.handle(request);
  const stopping = new AbortController();
  return {
    ...lookups(deps),
    ...rootTokens(options, core, stopping.signal),
    operations: deps.operations,
    plugins: core.plugins(),
    features,
    survival,
    goingBack,
    restores: new Restores(core, goingBack),
    deletedItems: core.deletedItems,
    consents: core.consents,
    loginReports: authenticator.local.reports,
    traffic: requests.traffic,
    handle: (request) => runTask(() => handleHereOrAtLeader(request, core.backend, here)),
    refused: (request, why) => requests.refused(request, why),
    watch: (request) => watchSecrets(deps, core.engines, request),
    untilChanged: (response) => untilChanged(deps, core.plugins(), response),
    authorise: (operation, request, payload = {}) =>
      runTask(() => authoriseStream(deps, operation, request, payload)),
    permitForRestore: (request, action) => permitForRestore(deps, request, action),
    auditWithoutCaller: (operation, request, payload) =>
      auditWithoutCaller(deps, operation, request, payload),
    appendAudit: (record) => deps.auditor.append(record),
    cors: () => unlessUnreadable(() => features.browsers.cors()),
    pageHeaders: () => unlessUnreadable(() => features.browsers.pageHeaders()),
    allowanceOf: (signal) => quotas.allowanceOf(signal),
    hasRateQuotas: () =>
      core.tenants.requests.inUse?.rates === true ||
      unlessUnreadable(() => quotas.hasRates) === true,
    hasWatchLimits: () =>
      core.tenants.requests.inUse?.watches === true || core.tenants.requests.inUse?.rates === true,
    reportsAllowances: () => unlessUnreadable(() => quotas.reportsAllowances) === true,
    serves: () => (unlessUnreadable(() => records.barrier()) ? freshness.serves() : 'nothing'),
    outageLeftMs: () => freshness.outageLeftMs(),
    ageLimits: () => freshness.widest(),
    ruleUses: {
      take: () => acls.uses.take(),
      restore: (uses) => acls.uses.restore(uses),
      store: (uses, signal) => storeUses(core, uses, signal),
    },
    forget() {
      authenticator.forget();
      features.forget();
      records.clear();
    },
    start() {
      worker.start();
      features.start();
    },
    lead: () => worker.wake(),
    async stop() {
      stopping.abort();
      features.stop();
      await worker.stop();
      await deps.auditor.close();
      records[Symbol.dispose]();
      core.tenants.sizes[Symbol.dispose]();
    },
  };
}

function rootTokens(options: VaultOptions, core: VaultCore, signal: Cancellation) {
  const newToken = () => core.authenticator.newToken(core.random, { uuid: ROOT_NAMESPACE });
  return {
    async bootstrap() {
      const { emptyAtFirst: isEmpty = false, firstRootToken: rootToken = newToken() } = options;
      const created = await bootstrapVault({ ...core, isEmpty, rootToken, signal });
      await storeLifeTimes(core.cluster.nodeItself.lifeTimes, core.storage, core.runner);
      return created;
    },
    isBootstrapped: () => isBootstrapped(core.storage),
    makeRootToken: (ttlMs: number, text = newToken()) =>
      makeRootToken({ ...core, signal, ttlMs, text }),
  };
}
