import { X509Certificate } from 'node:crypto';
import {
  type ApiServer,
  type ApiServerOptions,
  createApiServer,
  type ForwardTo,
  type PortIdentity,
} from '../../../api/index.ts';
import { type Cancellation, deferred, StrongroomError } from '../../../lib/index.ts';
import { OutageGuard } from '../../../replication/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { type LastContacts, lastReportedLeader } from '../../cluster/peers/last-contacts.ts';
import { type NodeConfig, readNamedFile } from '../../config/index.ts';
import type { KeyringKeeper } from '../../keys/keyring-keeper.ts';
import { portGate } from '../../machine/process/port-gate.ts';
import { type SnapshotDeps, snapshotControls } from '../operations/snapshot-controls.ts';
import { apiConfig, fixedProcesses } from './api-config.ts';

const SET_UP_GRACE_MS = 1_000;

/** Opens the clients' ports. @throws StrongroomError `node.address-unavailable` */
export async function listenForClients(api: ApiServer, parts: Needs<'gates'>): Promise<void> {
  const { config, log } = parts;
  const { listen, insecurePlaintext, alsoListen } = config.api;
  const gate = portGate('api', config.limits, parts);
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
  parts: Needs<'gates'>,
  setUp: (address: string) => Promise<void>,
): Promise<void> {
  const { listen } = parts.config.api;
  const host = listen.slice(0, listen.lastIndexOf(':'));
  const own = host.replace(/^0\.0\.0\.0$/, '127.0.0.1').replace(/^\[[:0]+\]$/, '[::1]');
  const gate = portGate('api', parts.config.limits, parts);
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
    parts.gates.delete(gate);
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

interface ApiDeps extends SnapshotDeps {
  readonly forwardTo: ForwardTo;
  readonly contacts: LastContacts;
  readonly health: ApiServerOptions['health'];
  /** The port's certificate; undefined for plain text, which is for development. */
  readonly identity: PortIdentity | undefined;
  /** The CAs of clients' certificates, in PEM. */
  readonly clientCa: string | undefined;
  readonly passOn: NonNullable<ApiServerOptions['passOn']>;
}

/** Creates the API's server, which does not listen yet. */
export function openApi(
  parts: Needs<'space' | 'store' | 'records' | 'members' | 'participation'>,
  deps: ApiDeps,
) {
  const { config, store, clock, random, log, metrics } = parts;
  const { vault, gate } = deps;
  const guard = new OutageGuard(parts, () => vault);
  const catchUp = async (signal: Cancellation) => {
    // A sealed node refuses at once, even without a leader.
    if (gate.keyring.barrier() !== undefined) await guard.freshen({ kind: 'linearizable' }, signal);
  };
  const snapshots = snapshotControls(parts, deps, catchUp);
  const facts = factsOf(parts, deps);
  const api = createApiServer({
    vault,
    snapshots,
    facts,
    revision: () => store.revision,
    catchUp,
    forwardTo: deps.forwardTo,
    health: deps.health,
    identity: deps.identity,
    ...apiConfig(config, deps.clientCa, fixedProcesses(config)),
    passOn: deps.passOn,
    clock,
    random,
    log: log.child({ part: 'api' }),
    metrics,
  });
  return { api, snapshots, facts };
}

/** What the API shows about the leader and this node's place in the cluster. */
function factsOf(parts: Needs<'members' | 'participation'>, deps: ApiDeps) {
  const { config, identity, participation, clock } = parts;
  let leadsSinceMs = participation.isLeader() ? clock.wallMs() : 0;
  participation.onLeading((leads) => {
    leadsSinceMs = leads ? clock.wallMs() : 0;
  });
  return () => {
    const members = parts.members.all();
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
}
