import { type ApiServer, PortIdentity } from '../../api/index.ts';
import { createPinGuard, MixedRandom, type PinGuard } from '../../hsm/index.ts';
import {
  type Cancellation,
  CancelSource,
  equalBytes,
  invariant,
  StrongroomError,
  utf8Bytes,
} from '../../lib/index.ts';
import { BackgroundJob, runGuarded } from '../../lib/jobs/index.ts';
import type { FileSink } from '../../plugins/audit-sinks/index.ts';
import type { Deliveries, DueNamespaces, Inventory } from '../../plugins/features/index.ts';
import {
  Agreement,
  createSeal,
  proofOfRoot,
  type RegionalPinGuard,
  type Seal,
} from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import { permits, type RunningVault, watchForNode } from '../../vault/index.ts';
import { followDevices, openAuditLog } from '../audit/audit-log.ts';
import { ForeignSeals } from '../backups/snapshots/foreign-seal.ts';
import { NODE_SERVER_NAME, type NodeTls } from '../cluster/certificates/index.ts';
import { ControlKey } from '../cluster/lost-majority/control-key.ts';
import { LastContacts } from '../cluster/peers/last-contacts.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import {
  allowOwnFormat,
  allowsForeignMounts,
  CONSISTENCY,
  ENGINE_FEATURES,
  type Feature,
  IMPORTED,
  KEY_RECORDS,
  LINKS,
  PLUGINS,
  prepareFormat,
} from '../cluster/upgrades/formats-in-use.ts';
import { askVoters } from '../keys/ask-voters.ts';
import { DualControl, ROOT_BY_SHARES } from '../keys/dual-control/dual-control.ts';
import { Hsms } from '../keys/hsms.ts';
import { noteKeyTimes } from '../keys/key-times.ts';
import type { KeyringKeeper } from '../keys/keyring-keeper.ts';
import { Rekey } from '../keys/rekey/rekey.ts';
import { RootAttempt } from '../keys/rekey/root-attempt.ts';
import { ReplicatedSealRecords } from '../keys/seal-records.ts';
import {
  isSealWrapUnused,
  prepareSealWrap,
  requireSealWrapLost,
} from '../keys/seal-wrapped-mounts.ts';
import { slotConfigOf } from '../keys/slots.ts';
import type { Closers } from '../machine/process/closers.ts';
import { openMemberSearch } from '../members/addresses/member-search.ts';
import { AuthorityFollower } from '../members/ca-rotation/authority-follower.ts';
import type { CaRotation } from '../members/ca-rotation/ca-rotation.ts';
import type { Admission } from '../members/joining/admission.ts';
import { forgetCaKey, readCaKey } from '../members/joining/open-identity.ts';
import type { MembershipKeeper } from '../members/membership-keeper.ts';
import { removed, retire } from '../members/removal/removal.ts';
import { retireIfRemoved } from '../members/removal/removal-watch.ts';
import { NodeHealth } from '../monitoring/node-health.ts';
import { collectReports, reportOf } from '../monitoring/reports.ts';
import { openLocalReads } from '../regions/local-reads.ts';
import { openOutageRestarts } from '../regions/outage-restarts.ts';
import { openRegionalPins } from '../regions/regional-pins.ts';
import { clusterAccessOf } from '../serving/forwarding/cluster-access.ts';
import { otherNodes } from '../serving/forwarding/other-nodes.ts';
import { Gate } from '../serving/gate.ts';
import type { Rehearsals } from '../serving/import-rehearsal/rehearsals.ts';
import { openVault, type ProcessDeps } from '../serving/open-vault.ts';
import { createAuditControls } from '../serving/operations/audit-controls.ts';
import { openBackups } from '../serving/operations/backup-controls.ts';
import { createClusterControls } from '../serving/operations/cluster-controls.ts';
import { createExportControls } from '../serving/operations/export-controls.ts';
import { createNodeControls, noteVersion } from '../serving/operations/node-controls.ts';
import { createRecoveryControls } from '../serving/operations/recovery-controls.ts';
import { createSealControls, isLifter } from '../serving/operations/seal-controls.ts';
import { clientCaOf, listenForClients, openApi } from '../serving/ports/api.ts';
import { OwnCertificate } from '../serving/ports/api-certificate.ts';
import { listenForKmip } from '../serving/ports/kmip.ts';
import { Workers } from '../workers/workers.ts';
import { followAuthority, openAdmission, openCaRotation } from './authority.ts';
import { openClockWatch } from './clock-watch.ts';
import { type Exchange, openExchange } from './exchange.ts';
import type { Foundation } from './foundation.ts';
import { openSurvivors } from './survivors.ts';

const API_GRACE_MS = 3_000;
const CERTIFICATE_LOOK_MS = 10_000;
const HSM_RANDOM_MS = 5_000;

/** The services of a node for clients and other nodes: the vault behind its seal. */
export interface Service {
  readonly seal: Seal;
  readonly keyring: KeyringKeeper;
  readonly vault: RunningVault;
  readonly inventory: Inventory;
  readonly dueNamespaces: DueNamespaces;
  /** Which program has got which version of a secret. */
  readonly deliveries: Deliveries;
  /** Changes below a path, for the receivers in this node's configuration. */
  readonly changes: (
    request: Parameters<typeof watchForNode>[2],
  ) => ReturnType<typeof watchForNode>;
  readonly sinks: readonly FileSink[];
  readonly api: ApiServer;
  readonly exchange: Exchange;
  readonly caRotation: CaRotation;
  /** Updates this node's certificate and its trusted CAs. */
  readonly authority: AuthorityFollower;
  /** The report of every node; undefined for one that does not answer. */
  readonly reports: (signal: Cancellation) => Promise<ReadonlyMap<number, NodeReport | undefined>>;
  readonly report: () => NodeReport;
  readonly contacts: LastContacts;
  readonly health: NodeHealth;
  /** Changes the Raft configuration until it matches the member records. Set by the node's background jobs. */
  keeper: MembershipKeeper | undefined;
}

export async function openService(foundation: Foundation, closers: Closers): Promise<Service> {
  const { config, identity, clock, random, log, records, participation } = foundation;
  const late: { service?: Service; exchange?: Exchange; seal?: Seal; workers?: Workers } = {};
  const vaultOf = () => late.service?.vault;
  const keyRandom = new MixedRandom();
  const gate = closers.own(
    'gate',
    new Gate({
      records,
      clusterId: identity.clusterId,
      random,
      keyRandom,
      sealWrapKey(epoch) {
        invariant(late.seal !== undefined, 'The keyring is opened by the seal', {});
        return late.seal.sealWrapKey(epoch);
      },
      prepareKeyRecords: (signal) => allowFormat(KEY_RECORDS, signal),
      log,
    }),
  );
  const { keyring, auditKey } = gate;
  const sealRecords = new ReplicatedSealRecords(records, {
    isLeader: () => participation.isLeader(),
    callLeader: async (request) => void (await late.exchange?.callLeader(request)),
    isLifter: (proof) => isLifter(records, proof),
    isProof: (proof) =>
      keyring.root !== undefined && equalBytes(proofOfRoot(keyring.root.key), proof),
    async catchUp(signal) {
      const index = await participation.readIndex(signal);
      await foundation.store.whenApplied(index as Revision, signal);
    },
  });
  const pinGuard = createPinGuard(random);
  const contacts = new LastContacts(clock, (node, signal) => {
    if (late.exchange === undefined)
      throw new StrongroomError('node.stopping', 'The node is starting');
    return late.exchange.calls.report(node, signal);
  });
  const outageMs = () => keyring.barrier() && vaultOf()?.ageLimits().outageMs;
  const restarts = openOutageRestarts(foundation, keyring, outageMs, closers);
  const { regionalPins, neighbours } = await openRegionalPins(
    foundation,
    contacts,
    outageMs,
    closers,
  );
  const seal = openSeal(
    foundation,
    {
      keyring,
      records: sealRecords,
      pinGuard,
      regionalPins,
      restartObstacle: restarts.obstacle,
      late,
    },
    closers,
  );
  late.seal = seal;
  closers.add('key times', noteKeyTimes(foundation, sealRecords));
  const hsms = closers.own('HSMs', openHsms(foundation, seal));
  keyring.onBarrier((barrier) => foundation.keys.use(barrier));
  const { sinks, devices, targets } = await openAuditLog(foundation, closers);
  const certificate =
    config.api.tls === undefined
      ? undefined
      : await OwnCertificate.open(config.api.tls, foundation);
  foundation.reload.serves({
    sinks,
    seal,
    certificate: certificate && {
      follow: () => runGuarded(foundation, 'api-certificate', () => certificate.follow()),
    },
  });
  const admission = openAdmission(foundation, keyring, vaultOf);
  const isBootstrapped = () => vaultOf()?.isBootstrapped() === true;
  const health = closers.own(
    'health',
    new NodeHealth(foundation, { gate, seal, sinks, isBootstrapped, vault: vaultOf }),
  );
  const report = () =>
    reportOf(foundation, {
      seal,
      regionalPins,
      restarts,
      health,
      vault: vaultOf(),
      isSealing: late.workers?.isSealing === true,
    });
  const exchange = closers.own(
    'exchange',
    openExchange(foundation, {
      admission,
      sealRecords,
      report,
      objectionTo: (slot, envelope) => seal.objectionTo(slot, envelope),
      vault: vaultOf,
      deliveries: () => late.service?.deliveries,
    }),
  );
  late.exchange = exchange;
  closers.own('clock watch', openClockWatch(foundation, exchange.calls));
  // The check is started early, so that the other nodes can answer while the rest of the start runs.
  const removal = retireIfRemoved(foundation, exchange, new CancelSource());
  removal.catch(() => undefined);
  const reports = (signal: Cancellation, timeoutMs?: number) =>
    collectReports(
      foundation,
      report,
      (node, limit) => contacts.query(node, limit),
      signal,
      timeoutMs,
    );
  const allowFormat = (feature: Feature, signal: Cancellation): Promise<void> =>
    prepareFormat({ records, reports }, feature, signal);
  const controlKey = await ControlKey.make(config.dataDir, random);
  const access = clusterAccessOf(
    foundation,
    keyring,
    exchange.calls,
    {
      ...openLocalReads(foundation, { calls: exchange.calls, keyring, vault: vaultOf }, closers),
      prepareConsistency: (signal) => allowFormat(CONSISTENCY, signal),
      prepareSealWrap: (signal) => prepareSealWrap({ records, seal, keyring, reports }, signal),
      requireSealWrapLost: (epoch, signal) => requireSealWrapLost({ seal, reports }, epoch, signal),
    },
    vaultOf,
  );
  const caRotation = openCaRotation(foundation, keyring, exchange);
  const foreignSeals = new ForeignSeals(foundation, keyring, seal, pinGuard);
  const nodeParts = { ...foundation, dataDir: config.dataDir };
  const noteLeading = (leads: boolean) => {
    if (leads) void runGuarded(foundation, 'version-history', () => noteVersion(nodeParts));
  };
  participation.onLeading(noteLeading);
  // A single node already leads before the listener is added.
  noteLeading(participation.isLeader());
  const dualControl = closers.own(
    'dual control',
    new DualControl({
      clusterId: identity.clusterId,
      records,
      sealRecords,
      keyring,
      reports,
      random,
      log,
    }),
  );
  const attempts = {
    dualControl,
    clock,
    random,
    newAgreement: () =>
      Agreement.ofCluster(identity.clusterId, sealRecords, clock, (set) => dualControl.counts(set)),
    isOpenToAll: config.profile !== undefined,
  };
  const exports = createExportControls({ clock, seal, records, reports });
  let rehearsals: Rehearsals | undefined;
  const controls: ProcessDeps = {
    async rehearse(request, from) {
      const { Rehearsals } = await import('../serving/import-rehearsal/rehearsals.ts');
      const sealWrapKey = (epoch: number) => seal.sealWrapKey(epoch);
      rehearsals ??= closers.own(
        'rehearsal',
        new Rehearsals(foundation, { gate, controls, sealWrapKey, reports, facts }),
      );
      return await rehearsals.handle(request, from);
    },
    exports,
    access,
    hsms,
    prepareLinks: (signal) => allowFormat(LINKS, signal),
    prepareImport: (signal) => allowFormat(IMPORTED, signal),
    allowsForeignMounts: () => allowsForeignMounts(records),
    preparePlugins: (signal) => allowFormat(PLUGINS, signal),
    prepareUse: (name, signal) => allowFormat(ENGINE_FEATURES[name], signal),
    custodians: dualControl,
    seal: createSealControls({
      async keys(keyringDueMs) {
        const { clusterKeys } = await import('../keys/cluster-keys.ts');
        return clusterKeys(foundation, {
          keyring,
          keyringDueMs,
          sealRecords,
          trustedPem: admission.trusted(),
          apiCertificate: certificate?.identity.identities.own.certificate,
          reports: await reports(new CancelSource()),
        });
      },
      dualControl,
      askPin: foundation.askPin,
      seal,
      clock,
      keyring,
      records,
      config: () => foundation.live.current,
      node: identity.node,
      version: foundation.version,
      reports,
      caRotation,
      rekey: closers.own('rekey', new Rekey({ ...attempts, seal, records })),
      bootstrap: (beforeToken) => bootstrap(foundation, admission, vault, beforeToken),
      isBootstrapped,
      health,
      members: foundation.members,
      stateAge: () => participation.stateAge(),
      workersSealed: async () => await late.workers?.sealed(),
    }),
    cluster: createClusterControls({
      nodeItself: createNodeControls(nodeParts),
      otherNodes: otherNodes(foundation, exchange),
      self: identity,
      get caPem() {
        return admission.trusted();
      },
      peerAddress: config.peer.advertise ?? config.peer.listen,
      raft: participation.raft,
      keeper: () => late.service?.keeper,
      members: foundation.members,
      records,
      admission,
      contacts,
      leader: () => participation.leader(),
      report,
      reports,
    }),
    audit: createAuditControls({ sinks, targets, devices, key: auditKey, records }),
    recovery: createRecoveryControls({
      dualControl,
      seal,
      records,
      clusterId: identity.clusterId,
      clock,
      random,
      newRootToken: (ttlMs) => vault.makeRootToken(ttlMs),
      agreement: closers.own('agreement', attempts.newAgreement()),
      rootAttempt: closers.own(
        'root attempt',
        new RootAttempt({
          ...attempts,
          isSealed: () => seal.status().sealed,
          onSealed: (callback) => seal.onSealed(callback),
          newRootToken: (text) => permits.run(ROOT_BY_SHARES, () => vault.makeRootToken(0, text)),
        }),
      ),
      controlKey,
      neighbours,
      survivors: openSurvivors(foundation, { key: controlKey, reports }),
    }),
    backups: openBackups(foundation, { keyring, foreignSeals, seal, vault: () => vault }, closers),
    sinks,
    firstRootToken: foundation.firstRootToken,
    random: keyRandom,
  };
  const opened = await openVault(foundation, gate, controls);
  const vault: RunningVault = opened.vault;
  const { backend, engines, deliveries } = opened;
  closers.add('vault', () => vault.stop());
  closers.own('reserved identity', opened.reservation);
  closers.own('plug-ins', opened.external);
  participation.onLeading(() => opened.external.reset());
  closers.own('randomness of HSMs', mixInHsm(foundation, { keyring, hsms, random: keyRandom }));
  const portIdentity = config.api.insecurePlaintext
    ? undefined
    : (certificate?.identity ?? new PortIdentity(apiIdentity(foundation.peers.tls())));
  certificate?.identity.replaceAside(toNodes(foundation.peers.tls()));
  const clientCa = await clientCaOf(config);
  const { api, snapshots, facts } = openApi(foundation, {
    contacts,
    vault,
    gate,
    isControlKey: (text) => controlKey.matches(text),
    foreignSeals,
    prepareFormat: allowFormat,
    health,
    identity: portIdentity,
    clientCa,
    passOn: (...connection) => workers.passOn(...connection),
  });
  const workers = closers.own(
    'workers',
    new Workers(foundation, {
      vault,
      deliveries,
      snapshots,
      seal,
      keyRandom,
      identity: portIdentity,
      clientCa,
      facts: () => ({ facts: facts(), healthy: health.healthy() }),
      onFacts: (listener) => health.onChange(listener),
      api: () => api,
    }),
  );
  late.workers = workers;
  const service: Service = {
    seal,
    keyring,
    vault,
    inventory: opened.features.inventory,
    dueNamespaces: opened.features.due,
    deliveries,
    changes: (request) => watchForNode(backend, engines, request),
    sinks,
    api,
    exchange,
    caRotation,
    authority: new AuthorityFollower({
      ...foundation,
      callLeader: (request) => exchange.callLeader(request),
      onChange(tls) {
        if (certificate === undefined) portIdentity?.replace(apiIdentity(tls));
        else certificate.identity.replaceAside(toNodes(tls));
      },
    }),
    reports,
    report,
    contacts,
    health,
    keeper: undefined,
  };
  late.service = service;
  foundation.peers.complete();
  if (foundation.setUp === undefined) await listenForClients(api, foundation);
  closers.add('api', async () => {
    await Promise.all([api.stop(API_GRACE_MS), workers.stop(API_GRACE_MS)]);
  });
  await listenForKmip(foundation, { vault, keyring, core: opened.features.core }, closers);
  closers.own('member search', openMemberSearch(foundation));
  closers.own('CA', followAuthority(foundation, service));
  if (devices !== undefined) closers.own('audit device watch', followDevices(foundation, devices));
  if (certificate !== undefined)
    closers.own('certificate watch', followCertificate(foundation, certificate));
  vault.start();
  // A node that was off when it was removed can still reach its keys, so it must not unseal.
  const because = await removal;
  if (because !== undefined) throw because;
  seal.start();
  return service;
}

/** The certificate that the API shows to clients. It includes the CA, so that a joining node can pin it. */
export function apiIdentity(tls: NodeTls) {
  return { certificate: `${tls.certificatePem}${tls.caPem}`, privateKey: tls.privateKeyPem };
}

/** Returns the cluster's own certificate for nodes, which look for its CA here even if clients see another one. */
function toNodes(tls: NodeTls) {
  return { serverName: NODE_SERVER_NAME, identity: apiIdentity(tls) };
}

function openSeal(
  foundation: Foundation,
  deps: {
    readonly keyring: KeyringKeeper;
    readonly records: ReplicatedSealRecords;
    readonly pinGuard: PinGuard;
    readonly late: { readonly exchange?: Exchange };
    readonly regionalPins: RegionalPinGuard;
    readonly restartObstacle: () => string | undefined;
  },
  closers: Closers,
): Seal {
  const { keyring, records, pinGuard, regionalPins } = deps;
  const { identity, clock, random, log, metrics } = foundation;
  const config = foundation.live.current;
  const seal = createSeal({
    clusterId: identity.clusterId,
    nodeId: identity.node,
    slots: config.seal.slots.map((slot) => slotConfigOf(slot, config, foundation.askPin)),
    records,
    clock,
    random,
    log: log.child({ part: 'seal' }),
    metrics,
    pinGuard,
    regionalPins,
    restartObstacle: deps.restartObstacle,
    nodeSecret: utf8Bytes(foundation.peers.tls().privateKeyPem),
    retainedRoot: foundation.retainedRoot,
    prestarted: foundation.prestarted,
    askVoters: (slot, envelope) => askVoters(foundation, deps.late.exchange?.calls, slot, envelope),
    isSealWrapUnused: (isEpoch) => isSealWrapUnused(foundation, keyring, isEpoch),
    onWrittenOff() {
      void runGuarded(foundation, 'retirement', () =>
        retire(foundation.config.dataDir, identity.node),
      ).then(() => foundation.end(removed(identity.node)));
    },
  });
  closers.own('seal', seal);
  seal.onUnsealed((key, id) => keyring.open({ key, id }));
  seal.onSealed(() => keyring.close());
  return seal;
}

/** The HSMs whose keys engines use. While the node is sealed, it is not logged in there. */
function openHsms(foundation: Foundation, seal: Seal): Hsms {
  const { config, clock, random, log, metrics, askPin } = foundation;
  const hsms = new Hsms(config.hsms, {
    clock,
    random,
    log: log.child({ part: 'hsms' }),
    metrics,
    askPin,
    isKek: (fingerprint) => seal.status().slots.some((slot) => slot.kekFingerprint === fingerprint),
    guardOf: (hsm) => seal.pinGuardOfHsm(hsm),
  });
  seal.onSealed(() => hsms.rest());
  return hsms;
}

/** Mixes HSM randomness into new keys once the node is unsealed. Before that, it only logs in for its seal. */
function mixInHsm(
  foundation: Foundation,
  {
    keyring,
    hsms,
    random,
  }: {
    readonly keyring: KeyringKeeper;
    readonly hsms: Hsms;
    readonly random: MixedRandom;
  },
): BackgroundJob {
  return new BackgroundJob(foundation, {
    name: 'hsm-randomness',
    everyMs: HSM_RANDOM_MS,
    async run() {
      if (foundation.config.hsms.length === 0) return 'done';
      if (keyring.barrier() === undefined) return 'again';
      random.mixIn(await hsms.randomBytes(MixedRandom.keyBytes));
      return 'done';
    },
  });
}

/** Checks the files regularly, because programs that renew certificates send no signal to this process. */
function followCertificate(foundation: Foundation, certificate: OwnCertificate): BackgroundJob {
  return new BackgroundJob(foundation, {
    name: 'api-certificate',
    everyMs: CERTIFICATE_LOOK_MS,
    async run() {
      await certificate.follow();
    },
  });
}

/** Creates the first token, and stores the CA's key behind the barrier, so that no disk holds it in clear. */
async function bootstrap(
  foundation: Foundation,
  admission: Admission,
  vault: RunningVault,
  beforeToken: () => Promise<void>,
): Promise<{ readonly rootToken: string }> {
  const { dataDir, join } = foundation.config;
  const caKey = await readCaKey(dataDir);
  if (caKey !== undefined) {
    // No node can have joined before the CA's key is stored.
    await allowOwnFormat(foundation.records);
    await admission.storeCaKey(caKey);
    // The founder's certificate already has these hosts. They are recorded for its next one.
    if (join !== undefined && join.hosts.length > 0)
      await admission.allowHosts(foundation.identity.node, join.hosts);
    await forgetCaKey(dataDir);
  }
  await beforeToken();
  return vault.bootstrap();
}
