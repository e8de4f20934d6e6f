import { X509Certificate } from 'node:crypto';
import {
  type ApiServer,
  type ApiServerOptions,
  createApiServer,
  type PortIdentity,
  type SnapshotControls,
  type StreamCaller,
} from '../../../api/index.ts';
import { type Cancellation, deferred, StrongroomError } from '../../../lib/index.ts';
import { runTask } from '../../../lib/jobs/index.ts';
import { type RunningVault, withEnd } from '../../../vault/index.ts';
import type { ForeignSeals } from '../../backups/snapshots/foreign-seal.ts';
import { restorePermit } from '../../backups/snapshots/restore-permit.ts';
import { archived } from '../../backups/snapshots/snapshot-archive.ts';
import { failureOfFile } from '../../backups/snapshots/snapshot-file.ts';
import { type RestoreFacts, SnapshotKeeper } from '../../backups/snapshots/snapshot-keeper.ts';
import { type LastContacts, lastReportedLeader } from '../../cluster/peers/last-contacts.ts';
import type { Feature } from '../../cluster/upgrades/formats-in-use.ts';
import { type NodeConfig, readNamedFile } from '../../config/index.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import { portGate } from '../../machine/process/port-gate.ts';
import type { Foundation } from '../../node/foundation.ts';
import { OutageGuard } from '../../regions/outage-guard.ts';
import type { Gate } from '../gate.ts';
import { apiSettings, fixedProcesses } from './api-settings.ts';

const SET_UP_GRACE_MS = 1_000;

/** Opens the clients' ports. @throws StrongroomError `node.address-unavailable` */
export async function listenForClients(api: ApiServer, foundation: Foundation): Promise<void> {
  const { config, log } = foundation;
  const { listen, insecurePlaintext, alsoListen } = config.api;
  const gate = portGate('api', config.limits, foundation);
  for (const listener of [{ listen, insecurePlaintext }, ...alsoListen]) {
    if (listener.insecurePlaintext)
      log.warn(
        { listen: listener.listen },
        'Clients connect to this node without TLS: for development only',
      );
    await api.listen(listener.listen, gate, listener.insecurePlaintext);
  }
}

/** Lets `setUp` unseal the vault at a separate port, before any client can connect. */
export async function setUpAlone(
  { api, keyring }: { readonly api: ApiServer; readonly keyring: KeyringKeeper },
  foundation: Foundation,
  setUp: (address: string) => Promise<void>,
): Promise<void> {
  const { listen } = foundation.config.api;
  const host = listen.slice(0, listen.lastIndexOf(':'));
  const own = host.replace(/^0\.0\.0\.0$/, '127.0.0.1').replace(/^\[[:0]+\]$/, '[::1]');
  const gate = portGate('api', foundation.config.limits, foundation);
  const isOpen = deferred<void>();
  const stop = keyring.onBarrier((barrier) => {
    if (barrier !== undefined) isOpen.resolve();
  });
  const address = await api.listen(`${own}:0`, gate);
  try {
    await setUp(address);
    await isOpen.promise;
  } finally {
    stop();
    await api.leave(address, SET_UP_GRACE_MS);
    foundation.gates.delete(gate);
  }
}

/** Reads the CAs of clients' certificates. @throws StrongroomError `config.unreadable`, `config.invalid` */
export async function clientCaOf({ api }: NodeConfig): Promise<string | undefined> {
  if (api.clientCaFile === undefined) return undefined;
  const text = await readNamedFile(api.clientCaFile, 'the CA of clients');
  try {
    // If the text had no certificate, TLS would accept clients of the system's authorities.
    new X509Certificate(text);
    return text;
  } catch (cause) {
    const message = `Cannot use the CA of clients in ${api.clientCaFile}: it has no certificate in PEM`;
    throw new StrongroomError('config.invalid', message, { cause });
  }
}

/** Creates the API's server, which does not listen yet. */
export function openApi(
  foundation: Foundation,
  deps: {
    readonly vault: RunningVault;
    readonly gate: Gate;
    readonly contacts: LastContacts;
    readonly isControlKey: (text: string) => boolean;
    readonly foreignSeals: ForeignSeals;
    readonly prepareFormat: (feature: Feature, signal: Cancellation) => Promise<void>;
    readonly health: ApiServerOptions['health'];
    /** The port's certificate; undefined for plain text, which is for development. */
    readonly identity: PortIdentity | undefined;
    /** The CAs of clients' certificates, in PEM. */
    readonly clientCa: string | undefined;
    readonly passOn: NonNullable<ApiServerOptions['passOn']>;
  },
) {
  const { config, identity, store, participation, clock, random, log, metrics } = foundation;
  const { vault, gate } = deps;
  const keeper = new SnapshotKeeper({
    store,
    admit: () => participation.admitRestore(),
    clusterId: identity.clusterId,
    folder: config.dataDir,
    survival: {
      keyOf: (token, nowMs) => gate.duringRestore(() => vault.survival.keyOf(token, nowMs)),
      endedSince: (ms) => gate.duringRestore(() => vault.survival.endedSince(ms)),
      survives: (key, type, nowMs) =>
        gate.duringRestore(() => vault.survival.survives(key, type, nowMs)),
      spendable: () => vault.survival.spendable(),
      counters: () => gate.duringRestore(() => vault.survival.counters()),
      continueCounters: (...parts) => vault.survival.continueCounters(...parts),
    },
    requireSpace: (snapshotBytes) => foundation.space.requireForRestore(snapshotBytes),
    takeOver: (foreign, shares) => deps.foreignSeals.takeOver(foreign, shares),
    resealer: (staged, taken) => deps.foreignSeals.resealer(staged, taken),
    prepareFormat: deps.prepareFormat,
    isControlKey: deps.isControlKey,
    clock,
    log,
  });
  let leadsSinceMs = participation.isLeader() ? clock.wallMs() : 0;
  participation.onLeading((leads) => {
    leadsSinceMs = leads ? clock.wallMs() : 0;
  });
  const guard = new OutageGuard(foundation, () => vault);
  const catchUp = async (signal: Cancellation) => {
    // A sealed node refuses at once, even without a leader.
    if (gate.keyring.barrier() !== undefined) await guard.freshen({ kind: 'linearizable' }, signal);
  };
  const snapshots: SnapshotControls = {
    async *save(caller, form) {
      // Vault's clients expect the leader's state, from whichever node they ask.
      if (form === 'archive') await catchUp(caller.signal);
      const ended = await vault.authorise('cluster.saveSnapshot', caller);
      const file = keeper.save();
      yield* withEnd(form === 'archive' ? archived(file) : file, ended);
    },
    restore: (caller: StreamCaller, chunks, options) =>
      runTask(async () => {
        if (!participation.isLeader()) {
          throw new StrongroomError(
            'raft.not-leader',
            'Cannot restore a snapshot here: only the leader can, so send the request to it directly',
            { details: { leader: participation.leader() } },
          );
        }
        const { token, signal } = caller;
        let consent: string | undefined;
        const permit = vault.consents.isDualControlOn
          ? (file: RestoreFacts) =>
              restorePermit(
                { records: foundation.records, keyring: gate.keyring },
                file,
                async (action) => {
                  const granted = await vault.permitForRestore(caller, action);
                  consent = granted.consent;
                  return granted;
                },
              )
          : undefined;
        const restored = () =>
          keeper.restore(chunks, { ...options, token, signal, permit }).catch((error: unknown) => {
            throw failureOfFile(error);
          });
        // While half of a state is here, no token can be looked up.
        const isRepeat = keeper.mayContinue(token, options);
        if (isRepeat) {
          log.warn(
            { byControlKey: deps.isControlKey(token ?? '') },
            'Repeating an interrupted restore',
          );
        }
        const { onWarning: _, ...request } = options;
        const ended = await (isRepeat
          ? vault.auditRepeatedRestore(caller, request)
          : vault.authorise('cluster.restoreSnapshot', caller, request));
        try {
          const revision = await restored();
          await ended(undefined, consent);
          return revision;
        } catch (error) {
          await ended(error, consent);
          throw error;
        }
      }),
  };
  const facts = () => {
    const members = foundation.members.all();
    const isReplica = participation.raft === undefined;
    const leading =
      isReplica && !participation.stateAge().inOutage
        ? lastReportedLeader(deps.contacts, members)
        : participation.leader();
    const leader = members.find(({ node }) => node === leading);
    const self = members.find(({ node }) => node === identity.node);
    const { commit, applied } = participation.position();
    const scheme = deps.identity === undefined ? 'http' : 'https';
    const leaderAddress = leader && `${scheme}://${leader.apiAddress}`;
    const others = members.filter((member) => member !== self).map(({ apiAddress }) => apiAddress);
    return {
      clusterId: identity.clusterId,
      isLeader: participation.isLeader(),
      isReplica,
      isLoneLearner: !isReplica && leader === undefined && participation.isNonVoter(),
      isAlone: config.standalone,
      leaderAddress: isReplica ? undefined : leaderAddress,
      reportedLeaderAddress: leaderAddress,
      leaderPeerAddress: leader === undefined ? undefined : `https://${leader.peerAddress}`,
      leadsSinceMs,
      committed: commit,
      applied,
      ...(self === undefined
        ? {}
        : { clientAddresses: { scheme, own: self.apiAddress, others } as const }),
    };
  };
  const api = createApiServer({
    vault,
    snapshots,
    facts,
    revision: () => store.revision,
    catchUp,
    health: deps.health,
    identity: deps.identity,
    ...apiSettings(config, deps.clientCa, log, fixedProcesses(config)),
    passOn: deps.passOn,
    clock,
    random,
    log: log.child({ part: 'api' }),
    metrics,
  });
  return { api, snapshots, facts };
}
