import {
  ANY_CODE,
  type Cancellation,
  type Clock,
  fromHex,
  hasCode,
  type Payload,
  type Random,
  rethrowUnless,
  StrongroomError,
} from '../lib/index.ts';
import { runTask } from '../lib/jobs/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import { type AgeLimits, LeaseDeferral } from '../replication/regions/index.ts';
import { Consents, type Custodians } from './consents/consents.ts';
import type { AuditRecord, AuditSink } from './contract/audit-sink.ts';
import type { SignedTokenVerifier } from './contract/signed-token-verifier.ts';
import type { Vault, VaultRequest } from './contract/vault.ts';
import type { VaultBackend } from './contract/vault-backend.ts';
import type { ApprovalDeps } from './core-operations/approvals/approval-deps.ts';
import {
  readByApprovers,
  withSafeAddresses,
} from './core-operations/approvals/read-by-approvers.ts';
import { nobodyListens, type StepListener } from './core-operations/approvals/step-events.ts';
import type { AuditControls } from './core-operations/audit-api/audit-controls.ts';
import { auditedHeadersOf } from './core-operations/audit-api/header-record.ts';
import { bootstrapVault, isBootstrapped, makeRootToken } from './core-operations/bootstrap.ts';
import type { BackupControls } from './core-operations/cluster/backup-operations.ts';
import type { ClusterControls } from './core-operations/cluster/cluster-controls.ts';
import type { Rehearse } from './core-operations/import/import-plugin.ts';
import { operationsOf, ownPlugins } from './core-operations/own-plugins.ts';
import type { RecoveryControls } from './core-operations/recovery/recovery-operations.ts';
import type { SealControls } from './core-operations/seal/seal-controls.ts';
import type { Traffic } from './core-operations/traffic/traffic.ts';
import { WrappingKey } from './core-operations/wrapping/wrapping-key.ts';
import type { WrappingDeps } from './core-operations/wrapping/wrapping-operations.ts';
import { DutyWorker } from './duties/duty-worker.ts';
import { Survival } from './duties/survival.ts';
import { IdentitySource } from './identity/identity-source.ts';
import { OAuthProfiles } from './identity/oauth-profiles.ts';
import { LeaseEnder } from './leases/lease-ender.ts';
import { storeLifeTimes } from './mounts/life-times.ts';
import { MountTable } from './mounts/mount-table.ts';
import { OperationPaths } from './mounts/operation-paths.ts';
import { withoutWritesToLeaving } from './namespaces/moved-namespaces.ts';
import { NamespaceDeletion } from './namespaces/namespace-deletion.ts';
import { resolvePath } from './namespaces/namespace-in-path.ts';
import { NamespaceRegistry } from './namespaces/namespace-registry.ts';
import type { Operation } from './plugin/define-operation.ts';
import type { GuardedAction, Permit } from './plugin/guarded-action.ts';
import { neededRule } from './plugin/needed-rule.ts';
import type { Plugin } from './plugin/plugin.ts';
import { learnErrors } from './plugin/plugin-errors.ts';
import { AclSource } from './policy-store/acl-source.ts';
import type { UsedRule } from './policy-store/rule-uses.ts';
import { byPolicy, POLICIES_AT_ONCE, storeUses } from './policy-store/stored-uses.ts';
import { ROOT_NAMESPACE } from './records/record-areas.ts';
import { hashedJson } from './request/audit-records/audit-hash.ts';
import { Auditor } from './request/audit-records/auditor.ts';
import { authoriseStream, type StreamEnd } from './request/authorise-stream.ts';
import { auditRepeatedRestore, permitForRestore } from './request/consented.ts';
import { FreshnessRules } from './request/freshness-rules.ts';
import { handleHereOrAtLeader } from './request/handle-here-or-at-leader.ts';
import { untilChanged } from './request/records-changed.ts';
import type { RequestDeps } from './request/request-deps.ts';
import { Requests } from './request/requests.ts';
import { authoriseOnBehalf, requestOnBehalf } from './request/requests-on-behalf.ts';
import { watchSecrets } from './request/watching.ts';
import { damagedNames } from './storage/damaged-names.ts';
import { RecordCache } from './storage/record-cache.ts';
import { storageAccess } from './storage/storage-access.ts';
import { TransactionRunner } from './storage/transaction-runner.ts';
import { UNREADABLE, unlessUnreadable } from './storage/unreadable.ts';
import { Authenticator } from './tokens/authenticator.ts';
import { LocalTokens } from './tokens/local/local-tokens.ts';
import { LoginReports } from './tokens/local/login-reports.ts';
import { RemovedTokens } from './tokens/removed-tokens.ts';
import { SignedCallers } from './tokens/signed/signed-callers.ts';
import { SignedTokens } from './tokens/signed/signed-tokens.ts';
import type { TokenForm } from './tokens/token-name.ts';
import { TokenSurvival } from './tokens/token-survival.ts';
import type { VaultCore, VaultFeatures } from './vault-features.ts';

export interface VaultOptions<Features extends VaultFeatures = VaultFeatures> {
  readonly backend: VaultBackend;
  readonly seal: SealControls;
  readonly cluster: ClusterControls;
  readonly audit: AuditControls;
  readonly recovery: RecoveryControls;
  /** The holders of key shares. Without them, there is no dual control. */
  readonly custodians?: Custodians;
  /** Controls the node's backups. Without it, there are none. */
  readonly backups?: BackupControls;
  /** The audit sinks. The list is read for each record, because it can change while the vault runs. */
  readonly sinks: readonly AuditSink[];
  /** Wraps the writing of each record, so that its duration can be traced. */
  readonly traceAudit?: (write: () => Promise<void>) => Promise<void>;
  readonly engines: readonly Plugin[];
  /** Builds everything above the core. For the core alone, pass `noFeatures`. */
  readonly features: (core: VaultCore) => Features;
  /** Checks that all nodes can read what the import of a snapshot stores. Default: there are no other nodes. */
  readonly prepareImport?: (signal: Cancellation) => Promise<void>;
  /** Whether an import may store mounts of external plug-ins, and accessors of other types. Default: yes. */
  readonly allowsForeignMounts?: () => boolean;
  /** Runs requests of an import against a copy of the state. Without it, imports cannot be checked. */
  readonly rehearse?: Rehearse;
  /** Verifies signed tokens of OAuth issuers. Without it, they aren't accepted. */
  readonly signedTokens?: SignedTokenVerifier;
  /** Receives notifications about requests that need approval. */
  readonly approvalOutlet?: StepListener;
  /** Limit on namespaces below each top-level namespace, at all depths. If absent, there is none. */
  readonly namespacesBelowMax?: number;
  /** Creates a new vault without the engine `secret/`. */
  readonly emptyAtFirst?: boolean;
  /** The first token of a new vault, for development only. By default, it is random. */
  readonly firstRootToken?: string | undefined;
  /** The prefix of new tokens. */
  readonly tokenForm?: TokenForm;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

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
  auditRepeatedRestore(
    request: Omit<VaultRequest, 'operation' | 'payload'>,
    payload: Payload,
  ): Promise<StreamEnd>;
  /** Checks which records may survive when an older state replaces this one. */
  readonly survival: Survival;
  /** Writes a record that another process of this node has made. @throws StrongroomError `audit.sink-failed` */
  appendAudit(record: AuditRecord): Promise<void>;
  /** The requests to this process, for another one that reports them. */
  readonly traffic: Pick<Traffic, 'take' | 'join' | 'total'>;
  /** What this node serves to clients that name no consistency. */
  serves(): 'all' | 'allowed-mounts' | 'nothing';
  /** How much longer some mount is served if the node gets no proof that it is current. */
  outageLeftMs(): number;
  /** The greatest limits of the consistency setting; 0 without a rule, and while sealed. */
  ageLimits(): AgeLimits;
  /** Whether quotas limit the rate of requests, so that one process has to count all of them. */
  hasRateQuotas(): boolean;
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

const noBackups: BackupControls = {
  status: () => ({}),
  make() {
    throw new StrongroomError('request.unknown-operation', 'This node cannot create backups');
  },
  restoreSecrets() {
    throw new StrongroomError('request.unknown-operation', 'Cannot read snapshots here');
  },
};

/** Applies the cluster-wide settings in the leader's configuration. */
function configured(storeLifetimes: () => Promise<void>): Plugin {
  return {
    kind: 'system',
    type: 'configured',
    about: "Cluster-wide settings from the leader's configuration.",
    operations: [],
    duties: [{ name: 'lifetimes', run: storeLifetimes }],
  };
}

export function createVault<Features extends VaultFeatures>(
  options: VaultOptions<Features>,
): FullVault<Features> {
  const { clock, random, log, metrics, engines } = options;
  const backend: VaultBackend = withoutWritesToLeaving(options.backend, () => namespaces);
  const records = new RecordCache(backend.store, () => backend.barrier());
  const storage = storageAccess(backend.store, records, damagedNames(log, metrics));
  const runner = new TransactionRunner(storage, (tx, signal) => backend.commit(tx, signal));
  const namespaces = new NamespaceRegistry(records);
  const acls = new AclSource(records);
  const mounts = new MountTable(records, engines);
  const freshness = new FreshnessRules({ backend, records, storage, namespaces, mounts, clock });
  const identities = new IdentitySource(records);
  const profiles = new OAuthProfiles(records);
  const callers = new SignedCallers({ profiles, identities, acls });
  const { signedTokens: verifier } = options;
  const loginReports = new LoginReports({ backend, records, runner, namespaces, mounts, random });
  const localTokens = new LocalTokens({
    backend,
    records,
    storage,
    mounts,
    random,
    freshness,
  });
  const authenticator = new Authenticator(
    records,
    namespaces,
    acls,
    mounts,
    identities,
    clock,
    {
      tokens: localTokens,
      reports: loginReports,
      removed: new RemovedTokens(backend.store, records),
    },
    options.tokenForm,
    { callers, tokens: verifier && new SignedTokens({ profiles, callers, verifier, log }) },
  );
  const deletion = new NamespaceDeletion(backend, storage, runner);
  const paths = new OperationPaths(() => operations.values());
  const consents = new Consents({
    custodians: options.custodians,
    storage,
    runner,
    barrier: () => records.barrier(),
    clock,
    log,
  });
  const features = options.features({
    consents,
    freshness,
    backend,
    records,
    storage,
    runner,
    namespaces,
    authenticator,
    acls,
    identities,
    paths,
    engines,
    plugins: () => plugins,
    cluster: options.cluster,
    hash: (value) => options.audit.hashOf(value),
    wake: () => worker.wake(),
    clock,
    random,
    log,
    metrics,
  });
  const deferral = new LeaseDeferral(freshness, backend);
  const own = {
    leases: {
      ender: new LeaseEnder(engines, deferral),
      deferral,
      storage,
      authenticator,
      clock,
      overdue: metrics.gauge({
        name: 'strongroom_lease_overdue',
        help: 'Expired leases that have not been revoked yet, so their credentials may still work',
      }),
      wake: () => worker.wake(),
    },
    tokens: {
      authenticator,
      paths,
      revoked: () => worker.wake(),
      ended: metrics.counter({
        name: 'strongroom_token_ended_total',
        help: 'Tokens whose records were removed after they expired',
      }),
    },
    wrapping: {
      runner,
      newToken: (uuid) => authenticator.newToken(random, { uuid }),
      barrier: () => records.barrier(),
    } satisfies WrappingDeps,
    approvals: {
      plugins: () => plugins,
      operations: () => operations,
      namespaces,
      authenticator,
      identities,
      storage,
      runner,
      outlet: options.approvalOutlet ?? nobodyListens,
      detailsOf: ({ request }, payload) => {
        // Each digest has its own salt, which is discarded, so equal values can't be recognised.
        const digestOf = (value: string | Uint8Array) =>
          options.audit.hashOf(Buffer.concat([random.bytes(32), Buffer.from(value)]));
        return hashedJson(readByApprovers(request), withSafeAddresses(payload, digestOf), digestOf);
      },
      judge: (request, nowMs) => authoriseOnBehalf(deps, request, nowMs),
      run: async (request, by) => (await requests.handle(requestOnBehalf(request, by))).payload,
    } satisfies ApprovalDeps,
    imports: {
      plugins: () => plugins,
      prepare: options.prepareImport,
      allowsForeignMounts: options.allowsForeignMounts,
      rehearse: options.rehearse,
      wake: () => worker.wake(),
    },
    damage: { backend, records, storage, namespaces, plugins: () => plugins },
    consistency: { backend, namespaces, mounts, storage, engines },
    factors: { runner, authenticator, namespaces, mounts, random },
    backend,
    deletion,
    consents,
    namespacesBelowMax: options.namespacesBelowMax ?? Number.POSITIVE_INFINITY,
    seal: options.seal,
    cluster: options.cluster,
    audit: options.audit,
    recovery: options.recovery,
    backups: options.backups ?? noBackups,
    clock,
    namespaceEnds: features.namespaceEnds,
    auditNames: features.auditNames,
    signedTokens: verifier,
  };
  const ensureLifetimes = async () => {
    const { lifeTimes } = options.cluster.nodeItself;
    if (lifeTimes !== undefined) await storeLifeTimes(lifeTimes, storage, runner);
  };
  const plugins: readonly Plugin[] = [
    ...ownPlugins(own, engines),
    ...features.plugins,
    configured(ensureLifetimes),
    ...engines,
  ];
  learnErrors(plugins);
  const operations: ReadonlyMap<string, Operation> = operationsOf(plugins);
  const worker: DutyWorker = new DutyWorker({
    backend,
    storage,
    runner,
    plugins,
    namespaces,
    clock,
    log,
    metrics,
  });
  const mountOf: RunningVault['mountOf'] = (path, at) => {
    try {
      const namespace = namespaces.find(path);
      return namespace.isAbsent === true ? undefined : mounts.mountOf(namespace, at);
    } catch (error) {
      // A sealed node can't read its mounts.
      rethrowUnless(error, [...UNREADABLE, 'request.invalid']);
      return undefined;
    }
  };
  const deps: RequestDeps = {
    operations,
    backend,
    storage,
    records,
    namespaces,
    mounts,
    authenticator,
    acls,
    freshness,
    auditor: new Auditor(options.sinks, (...of) => options.audit.hashOf(...of), {
      clock,
      log,
      metrics,
      mountOf,
      ...(options.traceAudit === undefined ? {} : { trace: options.traceAudit }),
    }),
    consents,
    refusals: features.refusals,
    clock,
    random,
    log,
    metrics,
  };
  const requests: Requests = new Requests(deps);
  const newRootToken = () => authenticator.newToken(random, { uuid: ROOT_NAMESPACE });
  const leading = new AbortController();
  return {
    operations,
    features,
    handle: (request) =>
      runTask(() =>
        // The wish for the leader is checked here, because it is rare and the general path costs each request a promise.
        request.consistency?.toLeader === undefined
          ? requests.handle(request)
          : handleHereOrAtLeader(request, backend, (vaultRequest) => requests.handle(vaultRequest)),
      ),
    ruleFor(name, request) {
      const operation = operations.get(name);
      return operation && neededRule(operation, request);
    },
    locationOf(namespace, path) {
      try {
        return resolvePath({ namespaces, mounts }, namespace, path);
      } catch (error) {
        rethrowUnless(error, [...UNREADABLE, 'request.invalid']);
        const isClosed = hasCode(error, 'seal.sealed', 'cluster.restoring');
        return { namespace, path, mounted: undefined, ...(isClosed ? { closedBy: error } : {}) };
      }
    },
    markOf: (text) => unlessUnreadable(() => authenticator.markOf(text), 'auth.permission-denied'),
    signWrapped: (claims) => unlessUnreadable(() => WrappingKey.of(records.barrier()).sign(claims)),
    cors: () => unlessUnreadable(() => features.browsers.cors()),
    pageHeaders: () => unlessUnreadable(() => features.browsers.pageHeaders()),
    allowanceOf: (signal) => requests.quotas.allowanceOf(signal),
    auditedHeaders: (valueOf) =>
      unlessUnreadable(() => auditedHeadersOf(records, deps.auditor.hash, valueOf)),
    refused: (request, why) => requests.refused(request, why),
    mountOf,
    knows(token) {
      try {
        return authenticator.find(token, clock.wallMs()) !== undefined;
      } catch (error) {
        // The caller is not authenticated, so they must not learn why their token cannot be checked.
        rethrowUnless(error, ANY_CODE);
        return false;
      }
    },
    async learnsOf(token, signal, namespace) {
      if (backend.barrier() === undefined) return false;
      if (freshness.isSet) {
        // A signed token is unknown until it is verified, which needs no other node.
        await authenticator.prepare(token, namespaces.find(namespace), clock.wallMs());
        if (this.knows(token)) return true;
        if (backend.stateAge().isCutOff === true) return false;
      }
      await backend.freshen({ kind: 'linearizable' }, signal);
      await authenticator.prepare(token, namespaces.find(namespace), clock.wallMs());
      return this.knows(token);
    },
    watch: (request) => watchSecrets(deps, engines, request),
    untilChanged: (response) => untilChanged(deps, plugins, response),
    ruleUses: {
      take: () => acls.uses.take(),
      restore: (uses) => acls.uses.restore(uses),
      async store(uses, signal) {
        // A leaving namespace refuses writes, which would also fail those of the others in the same transaction.
        const policies = byPolicy(
          uses.filter((use) => !namespaces.leavingState(fromHex(use.namespace))),
        );
        for (let at = 0; at === 0 || at < policies.length; at += POLICIES_AT_ONCE) {
          const some = policies.slice(at, at + POLICIES_AT_ONCE);
          await runner.run((tx) => storeUses(tx, some, clock.wallMs()), { signal });
        }
      },
    },
    loginReports,
    traffic: requests.traffic,
    appendAudit: (record) => deps.auditor.append(record),
    serves() {
      if (unlessUnreadable(() => records.barrier()) === undefined) return 'nothing';
      return freshness.serves();
    },
    outageLeftMs: () => freshness.outageLeftMs(),
    ageLimits: () => freshness.widest(),
    hasRateQuotas: () => unlessUnreadable(() => requests.quotas.hasRates) === true,
    reportsAllowances: () => unlessUnreadable(() => requests.quotas.reportsAllowances) === true,
    survival: new Survival(
      new TokenSurvival(records, namespaces, authenticator),
      storage,
      plugins,
      runner,
    ),
    authorise: (operation, request, payload = {}) =>
      runTask(() => authoriseStream(deps, operation, request, payload)),
    consents,
    permitForRestore: (request, action) => permitForRestore(deps, request, action),
    auditRepeatedRestore: (request, payload) => auditRepeatedRestore(deps, request, payload),
    async bootstrap() {
      const created = await bootstrapVault({
        backend,
        runner,
        engines,
        isEmpty: options.emptyAtFirst === true,
        rootToken: options.firstRootToken ?? newRootToken(),
        clock,
        random,
        signal: leading.signal,
      });
      await ensureLifetimes();
      return created;
    },
    isBootstrapped: () => isBootstrapped(storage),
    makeRootToken: (ttlMs, text) =>
      makeRootToken({
        runner,
        clock,
        random,
        signal: leading.signal,
        ttlMs,
        text: text ?? newRootToken(),
      }),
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
      leading.abort();
      features.stop();
      await worker.stop();
      await deps.auditor.close();
      records[Symbol.dispose]();
    },
  };
}
