import { CancelSource } from '../../lib/index.ts';
import { runGuarded } from '../../lib/jobs/index.ts';
import { permits } from '../../vault/index.ts';
import { eraseReplacedState, replacedControls } from '../backups/replaced/replaced-controls.ts';
import { restoreSources } from '../backups/restore-sources.ts';
import type { ControlKey } from '../cluster/lost-majority/control-key.ts';
import { forgetCaKey, readCaKey } from '../cluster/records/ca-key.ts';
import { onEveryNode, scrubCluster } from '../cluster/scrub/on-every-node.ts';
import { prepareFormat } from '../cluster/upgrades/formats-in-use.ts';
import { DualControl, ROOT_BY_SHARES } from '../keys/dual-control/dual-control.ts';
import { Rekey } from '../keys/rekey/rekey.ts';
import { RootAttempt } from '../keys/rekey/root-attempt.ts';
import { requireSealWrapLost } from '../keys/seal-wrapped-mounts.ts';
import { openLocalReads } from '../regions/local-reads.ts';
import { clusterAccessOf } from '../serving/forwarding/cluster-access.ts';
import { otherNodes } from '../serving/forwarding/other-nodes.ts';
import type { Rehearsals } from '../serving/import-rehearsal/rehearsals.ts';
import type { ClusterAccess, ProcessDeps } from '../serving/open-vault.ts';
import { createAuditControls } from '../serving/operations/audit-controls.ts';
import { backupControls } from '../serving/operations/backup-controls.ts';
import {
  type ClusterControlsDeps,
  createClusterControls,
} from '../serving/operations/cluster-controls.ts';
import { createExportControls } from '../serving/operations/export-controls.ts';
import { createNodeControls, noteVersion } from '../serving/operations/node-controls.ts';
import { createRecoveryControls } from '../serving/operations/recovery-controls.ts';
import { createSealControls } from '../serving/operations/seal-controls.ts';
import type { Core } from './open-core.ts';
import { openSurvivors } from './survivors.ts';

type Custody = ReturnType<typeof openCustody>;

/** Builds what the vault of the main process calls: its access to the cluster, and the system operations. */
export function openControls(core: Core, controlKey: ControlKey): ProcessDeps {
  const { gate, closers, late } = core;
  const access = openAccess(core);
  noteLeadingVersions(core);
  const custody = openCustody(core);
  let rehearsals: Rehearsals | undefined;
  const controls: ProcessDeps = {
    async rehearse(request, from) {
      const { Rehearsals } = await import('../serving/import-rehearsal/rehearsals.ts');
      const sealWrapKey = (epoch: number) => core.seal.sealWrapKey(epoch);
      const deps = { ...core, controls, sealWrapKey, facts: late.apiFacts.get() };
      rehearsals ??= closers.own('rehearsal', new Rehearsals(core, deps));
      return await rehearsals.handle(request, from);
    },
    exports: createExportControls(core),
    access: { ...access, eraseReplacedState: (id) => eraseReplacedState(core, id) },
    restoreSources: restoreSources(core),
    hsms: core.hsms,
    prepareUse: (name, signal) => prepareFormat(core, name, signal),
    custodians: custody.dualControl,
    seal: openSealControls(core, custody, controlKey),
    cluster: createClusterControls(clusterControlsDeps(core)),
    audit: createAuditControls({ ...core, key: gate.auditKey }),
    recovery: openRecoveryControls(core, custody, controlKey),
    backups: {
      ...backupControls(core, core.seal),
      replaced: closers.own(
        'comparisons',
        replacedControls(core, () => late.vault.get()),
      ),
    },
    sinks: core.sinks,
    firstRootToken: core.firstRootToken,
    random: core.keyRandom,
  };
  return controls;
}

function openAccess(core: Core): ClusterAccess {
  const { keyring, closers, late } = core;
  const { calls } = core.exchange;
  return clusterAccessOf(core, keyring, calls, late.vault, {
    ...openLocalReads(core, { calls, keyring, vault: () => late.vault.ifSet() }, closers),
    whenChecked: (signal) => core.integrity.checks.whenChecked(signal),
    prepareConsistency: (signal) => prepareFormat(core, 'consistency', signal),
    prepareSealWrap: () => core.seal.prepareSealWrap(keyring.epochs.at(-1) ?? 0),
    requireSealWrapLost: (epoch, signal) => requireSealWrapLost(core, epoch, signal),
  });
}

function noteLeadingVersions(core: Core): void {
  const parts = { ...core, dataDir: core.config.dataDir };
  const note = (leads: boolean) => {
    if (leads) void runGuarded(core, 'version-history', () => noteVersion(parts));
  };
  core.participation.onLeading(note);
  // A single node already leads before the listener is added.
  note(core.participation.isLeader());
}

/** Dual control, and what else is needed to collect the shares of custodians. */
function openCustody(core: Core) {
  const { seal, clock, random, config, closers } = core;
  const { clusterId } = core.identity;
  const dualControl = closers.own('dual control', new DualControl({ ...core, clusterId }));
  const newAgreement = () => seal.newAgreement((set) => dualControl.counts(set));
  return { dualControl, clock, random, newAgreement, isOpenToAll: config.profile !== undefined };
}

function openSealControls(core: Core, custody: Custody, controlKey: ControlKey) {
  const { seal, records, closers, late } = core;
  return createSealControls({
    ...core,
    async keys(keyringDueMs) {
      const { clusterKeys } = await import('../keys/cluster-keys.ts');
      return clusterKeys(core, {
        ...core,
        keyringDueMs,
        trustedPem: core.issuer.trusted(),
        apiCertificate: core.certificate?.identity.identities.own.certificate,
        reports: await core.reports(new CancelSource()),
      });
    },
    controlKey,
    dualControl: custody.dualControl,
    config: () => core.live.current,
    node: core.identity.node,
    rekey: closers.own('rekey', new Rekey({ ...custody, seal, records })),
    bootstrap: (beforeToken) => bootstrap(core, beforeToken),
    stateAge: () => core.participation.stateAge(),
    workersSealed: () => late.workers.get().sealed(),
  });
}

export function clusterControlsDeps(core: Core): ClusterControlsDeps {
  return {
    ...core,
    nodeItself: createNodeControls({
      ...core,
      kmipStates: () => core.late.kmipStates.ifSet(),
      dataDir: core.config.dataDir,
    }),
    otherNodes: otherNodes(core, core.exchange),
    scrub: ({ signal }, { upTo }) => scrubCluster(core, upTo, signal),
    verify: async ({ signal }, { progressOnly }) => ({
      nodes: await onEveryNode(core, { kind: 'verify', start: !progressOnly }, signal),
    }),
    self: core.identity,
    peerAddress: core.addresses.peer,
    raft: core.participation.raft,
    keeper: () => core.late.keeper.ifSet(),
    leader: () => core.participation.leader(),
  };
}

function openRecoveryControls(core: Core, custody: Custody, controlKey: ControlKey) {
  const { seal, reports, closers, late } = core;
  const agreement = closers.own('agreement', custody.newAgreement());
  const rootAttempt = new RootAttempt({
    ...custody,
    isSealed: () => seal.status().sealed,
    onSealed: (callback) => seal.onSealed(callback),
    newRootToken: (text) =>
      permits.run(ROOT_BY_SHARES, () => late.vault.get().makeRootToken(0, text)),
  });
  return createRecoveryControls({
    ...core,
    dualControl: custody.dualControl,
    clusterId: core.identity.clusterId,
    newRootToken: (ttlMs) => late.vault.get().makeRootToken(ttlMs),
    agreement,
    rootAttempt: closers.own('root attempt', rootAttempt),
    controlKey,
    survivors: openSurvivors(core, { key: controlKey, reports }),
  });
}

/** Creates the first token, and stores the CA's key behind the barrier, so that no disk holds it in clear. */
async function bootstrap(core: Core, beforeToken: () => Promise<void>) {
  const { dataDir, join } = core.config;
  const caKey = await readCaKey(dataDir);
  if (caKey !== undefined) {
    await core.issuer.storeCaKey(caKey);
    // The founder's certificate already has these hosts. They are recorded for its next one.
    if (join !== undefined && join.hosts.length > 0)
      await core.hostGrants.allow(core.identity.node, join.hosts);
    await forgetCaKey(dataDir);
  }
  await beforeToken();
  return core.late.vault.get().bootstrap();
}
