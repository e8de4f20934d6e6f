import { Late } from '../lib/index.ts';
import { LeaseDeferral } from '../replication/regions/index.ts';
import { DutyWorker } from './background-jobs/duty-worker.ts';
import { Consents } from './consents/consents.ts';
import { nobodyListens } from './core-operations/approvals/step-events.ts';
import { type OwnParts, operationsOf, ownPlugins } from './core-operations/own-plugins.ts';
import { DeletedItems } from './deleted-items/deleted-items.ts';
import { KeyWatch } from './deleted-items/key-watch.ts';
import { EgressSource } from './egress/egress.ts';
import { GoingBack } from './going-back/going-back.ts';
import { Survival } from './going-back/survival.ts';
import { TokenSurvival } from './going-back/token-survival.ts';
import { IdentitySource } from './identity/identity-source.ts';
import { OAuthProfiles } from './identity/oauth-profiles.ts';
import { LeaseEnder } from './leases/lease-ender.ts';
import { storeLifeTimes } from './mounts/life-times.ts';
import { MountTable } from './mounts/mount-table.ts';
import { OperationPaths } from './mounts/operation-paths.ts';
import { withoutWritesToLeaving } from './namespaces/moved-namespaces.ts';
import { NamespaceDeletion } from './namespaces/namespace-deletion.ts';
import { mountsForPolicies } from './namespaces/namespace-in-path.ts';
import { NamespaceRegistry } from './namespaces/namespace-registry.ts';
import type { Delivery } from './plugin/hooks/outlet.ts';
import type { Operation } from './plugin/operations/define-operation.ts';
import type { Plugin } from './plugin/plugin.ts';
import { learnErrors } from './plugin/plugin-errors.ts';
import { settingKinds } from './plugin/settings/setting-kinds.ts';
import { AclSource } from './policy-store/acl-source.ts';
import { Auditor } from './request/audit-records/auditor.ts';
import { NamespaceIds } from './request/audit-records/namespace-ids.ts';
import { recordDelivery } from './request/audit-records/record-delivery.ts';
import {
  authoriseOnBehalf,
  detailsForApprovers,
  readingContext,
  requestOnBehalf,
} from './request/authorisation/requests-on-behalf.ts';
import { RevokedCertificates } from './request/logins/revoked-certificates.ts';
import { mountOf } from './request/lookups.ts';
import { Requests } from './request/requests.ts';
import { FreshnessRules } from './request/routing/freshness-rules.ts';
import { type FullVault, runningVault } from './running-vault.ts';
import { damagedNames } from './storage/damaged-names.ts';
import { RecordCache } from './storage/record-cache.ts';
import { storageAccess } from './storage/storage-access.ts';
import { TransactionRunner } from './storage/transaction-runner.ts';
import { createTenants } from './tenants/tenants.ts';
import { Authenticator } from './tokens/authenticator.ts';
import { LocalTokens } from './tokens/local/local-tokens.ts';
import { LoginReports } from './tokens/local/login-reports.ts';
import { SignedCallers } from './tokens/oauth/signed-callers.ts';
import { SignedTokens } from './tokens/oauth/signed-tokens.ts';
import { RemovedTokens } from './tokens/removed-tokens.ts';
import type { VaultCore, VaultFeatures } from './vault-features.ts';
import type { VaultOptions } from './vault-options.ts';

/** Builds a vault from the ground up. Each part gets the ones before it. */
export function createVault<Features extends VaultFeatures>(
  options: VaultOptions<Features>,
): FullVault<Features> {
  const late = lateParts();
  const state = createState(options, late);
  const core = createCore(options, state, late);
  const features = options.features(core);
  const plugins = late.plugins.set(createPlugins(options, { core, features, late }));
  const goingBack = late.goingBack.set(new GoingBack(plugins));
  learnErrors(plugins);
  const operations = late.operations.set(operationsOf(plugins));
  const worker = late.worker.set(
    new DutyWorker({ ...state, plugins, recordDelivery: core.recordDelivery }),
  );
  const { refusals } = features;
  const settings = settingKinds(operations);
  const requests = late.requests.set(new Requests({ ...core, operations, settings, refusals }));
  const survival = createSurvival(core, plugins);
  return runningVault(options, { core, features, worker, survival, goingBack, requests });
}

type LateParts = ReturnType<typeof lateParts>;
type State = ReturnType<typeof createState>;
type Core = ReturnType<typeof createCore>;

/** These are built from the plug-ins, which in turn call them while they serve. */
function lateParts() {
  return {
    plugins: new Late<readonly Plugin[]>('plug-ins'),
    operations: new Late<ReadonlyMap<string, Operation>>('operations'),
    goingBack: new Late<GoingBack>('declarations of records'),
    worker: new Late<DutyWorker>('background jobs'),
    requests: new Late<Requests>('request handler'),
  };
}

/** The decrypted state, and the caches of the vault's own records. */
function createState(options: VaultOptions, late: LateParts) {
  const { backend: node, engines, clock, random, log, metrics } = options;
  const deletedItems = new DeletedItems(options);
  const records = new RecordCache(node.store, () => node.barrier());
  const namespaces = new NamespaceRegistry(records);
  const backend = withoutWritesToLeaving(node, namespaces);
  const keyWatch = new KeyWatch(deletedItems, options, () => late.goingBack.get());
  const storage = storageAccess(node.store, records, damagedNames(log, metrics), keyWatch);
  const egress = new EgressSource(namespaces, options.allowAddresses);
  const mounts = new MountTable(records, engines, egress);
  const base = { backend, records, storage, namespaces, mounts, clock, random, log, metrics };
  return {
    ...base,
    egress,
    deletedItems,
    barrier: () => records.barrier(),
    runner: new TransactionRunner(storage, (tx, signal) => backend.commit(tx, signal)),
    acls: new AclSource(records, mountsForPolicies({ namespaces, mounts })),
    identities: new IdentitySource(records),
    freshness: new FreshnessRules(base),
    revoked: new RevokedCertificates({ storage, records, engines }),
  };
}

function createCore(options: VaultOptions, state: State, late: LateParts) {
  const auditor = createAuditor(options, state);
  const authenticator = createAuthenticator(options, state);
  const settingReads: VaultCore['settingReads'] = {
    kinds: () => late.requests.get().deps.settings,
    asReader: (c, { kind, target }) =>
      readingContext(late.requests.get().deps, c, kind.get, target),
  };
  return {
    ...state,
    auditor,
    settingReads,
    recordDelivery: (delivery: Delivery) => recordDelivery({ ...state, auditor }, delivery),
    authenticator,
    tenants: createTenants({ ...state, authenticator, engines: options.engines }),
    consents: new Consents({ ...state, custodians: options.custodians }),
    paths: new OperationPaths(() => late.operations.get().values()),
    engines: options.engines,
    cluster: options.cluster,
    namespacesBelowMax: options.namespacesBelowMax ?? Number.POSITIVE_INFINITY,
    plugins: () => late.plugins.get(),
    hash: (value: string) => options.audit.hashOf(value),
    wake: () => late.worker.get().wake(),
  };
}

function createAuthenticator({ signedTokens: verifier, tokenForm }: VaultOptions, state: State) {
  const profiles = new OAuthProfiles(state.records);
  const callers = new SignedCallers({ ...state, profiles });
  const tokens = verifier && new SignedTokens({ ...state, profiles, callers, verifier });
  const local = {
    tokens: new LocalTokens(state),
    reports: new LoginReports(state),
    removed: new RemovedTokens(state.backend.store, state.records),
  };
  return new Authenticator({ ...state, form: tokenForm, local, signed: { callers, tokens } });
}

function createPlugins(
  options: VaultOptions,
  { core, features, late }: { core: Core; features: VaultFeatures; late: LateParts },
): readonly Plugin[] {
  const { engines, rehearse } = options;
  const leases = leaseDeps(core);
  const deletion = new NamespaceDeletion(core.backend, core.storage, core.runner);
  const own: OwnParts = {
    ...options,
    ...core,
    leases,
    tokens: tokenDeps(core),
    wrapping: { ...core, newToken: (uuid) => core.authenticator.newToken(core.random, { uuid }) },
    approvals: approvalDeps(options, core, late),
    imports: { ...core, rehearse },
    damage: core,
    history: { ...core, ...core.settingReads },
    consistency: core,
    factors: core,
    deletion,
    deleted: {
      ...core,
      leases,
      deletion,
      kinds: core.settingReads.kinds,
      namespacesBelowMax: options.namespacesBelowMax,
      goingBack: () => late.goingBack.get(),
      recordsReturn: features.recordsReturn,
    },
    namespaceEnds: features.namespaceEnds,
    auditNames: features.auditNames,
  };
  return [...ownPlugins(own, engines), ...features.plugins, configuredPlugin(core), ...engines];
}

function leaseDeps(core: Core): OwnParts['leases'] {
  const deferral = new LeaseDeferral(core.freshness, core.backend);
  const overdue = core.metrics.gauge({
    name: 'strongroom_lease_overdue',
    help: 'Expired leases that have not been revoked yet, so their credentials may still work',
  });
  return { ...core, deferral, overdue, ender: new LeaseEnder(core.engines, deferral, core.egress) };
}

function tokenDeps({ authenticator, paths, wake, metrics }: Core): OwnParts['tokens'] {
  const ended = metrics.counter({
    name: 'strongroom_token_ended_total',
    help: 'Tokens whose records were removed after they expired',
  });
  return { authenticator, paths, ended, revoked: wake };
}

function approvalDeps(options: VaultOptions, core: Core, late: LateParts): OwnParts['approvals'] {
  const { operations, requests } = late;
  return {
    ...core,
    operations: () => operations.get(),
    outlet: options.approvalOutlet ?? nobodyListens,
    detailsOf: (operation, payload) => detailsForApprovers(requests.get().deps, operation, payload),
    judge: (request, nowMs) => authoriseOnBehalf(requests.get().deps, request, nowMs),
    run: async (request, by) => (await requests.get().handle(requestOnBehalf(request, by))).payload,
  };
}

function configuredPlugin(core: Core): Plugin {
  const run = () => storeLifeTimes(core.cluster.nodeItself.lifeTimes, core.storage, core.runner);
  return {
    kind: 'system',
    type: 'configured',
    about: "Cluster-wide settings from the leader's configuration.",
    operations: [],
    duties: [{ name: 'lifetimes', run }],
  };
}

function createAuditor({ sinks, audit, traceAudit }: VaultOptions, state: State): Auditor {
  return new Auditor(sinks, (value, isName) => audit.hashOf(value, isName), {
    ...state,
    mountOf: (namespace, path) => mountOf(state, namespace, path),
    namespaceIds: new NamespaceIds(state.namespaces),
    ...(traceAudit && { trace: traceAudit }),
  });
}

function createSurvival(core: Core, plugins: readonly Plugin[]): Survival {
  const tokens = new TokenSurvival(core.records, core.namespaces, core.authenticator);
  return new Survival(tokens, core.storage, plugins, core.runner);
}
