import { type ApiServer, type ForwardTo, PortIdentity } from '../../api/index.ts';
import { CancelSource } from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { followDevices } from '../audit/audit-log.ts';
import { NODE_SERVER_NAME, type NodeTls } from '../cluster/certificates/index.ts';
import { ControlKey } from '../cluster/lost-majority/control-key.ts';
import { prepareFormat } from '../cluster/upgrades/formats-in-use.ts';
import { isStateFailure } from '../machine/data-directory/rebuild-note.ts';
import { openMemberSearch } from '../members/addresses/member-search.ts';
import { AuthorityFollower } from '../members/ca-rotation/authority-follower.ts';
import { retireIfRemoved } from '../members/removal/removal-watch.ts';
import { openVault } from '../serving/open-vault.ts';
import { clientCaOf, listenForClients, openApi } from '../serving/ports/api.ts';
import type { OwnCertificate } from '../serving/ports/api-certificate.ts';
import { listenForKmip } from '../serving/ports/kmip.ts';
import { Workers } from '../workers/workers.ts';
import { followAuthority } from './authority.ts';
import type { Foundation } from './foundation.ts';
import { openControls } from './open-controls.ts';
import { type Core, openCore } from './open-core.ts';
import { mixInHsm } from './open-keys.ts';
import { openSelfRenewal } from './self-renewal.ts';

const API_GRACE_MS = 3_000;
const CERTIFICATE_LOOK_MS = 10_000;

/** A node that serves clients and other nodes: the vault behind its seal. */
export type Service = Awaited<ReturnType<typeof openService>>;
type OpenedVault = Awaited<ReturnType<typeof openVault>>;

export async function openService(foundation: Foundation) {
  const core = await openCore(foundation);
  const { config, keyring, caRotation, devices, certificate, closers, late } = core;
  // The check is started early, so that the other nodes can answer while the rest of the start runs.
  const removal = retireIfRemoved(core, new CancelSource());
  removal.catch(() => undefined);
  const controlKey = await ControlKey.make(config.dataDir, core.random);
  const opened = await openMainVault(core, controlKey);
  closers.own('randomness of HSMs', mixInHsm(foundation, core));
  const { identity, authority, show } = openPortIdentity(core);
  const api = await openApiAndWorkers(core, opened, controlKey, identity);

  const vault = late.vault.set(opened.vault);
  late.deliveries.set(opened.deliveries);
  core.peers.complete();
  await openSelfRenewal(core, authority, show);
  if (core.setUp === undefined) await listenForClients(api, core);
  const kmip = { vault, keyring, core: opened.features.core };
  late.kmipStates.set(await listenForKmip(core, kmip, closers));
  closers.own('member search', openMemberSearch(core));
  closers.own('CA', followAuthority(core, { authority, caRotation }));
  if (devices !== undefined) closers.own('audit device watch', followDevices(core, devices));
  if (certificate !== undefined)
    closers.own('certificate watch', followCertificate(core, certificate));
  vault.start();
  // A node that was off when it was removed can still reach its keys, so it must not unseal.
  const because = await removal;
  if (because !== undefined) throw because;
  core.seal.start();
  return { ...core, ...opened, api, authority };
}

async function openMainVault(core: Core, controlKey: ControlKey): Promise<OpenedVault> {
  const opened = await openVault(core, core.gate, openControls(core, controlKey));
  core.closers.add('vault', () => opened.vault.stop());
  core.closers.own('reserved identity', opened.reservation);
  core.closers.own('plug-ins', opened.external);
  core.participation.onLeading(() => opened.external.reset());
  return opened;
}

/** The certificates of the clients' port, which follow the renewals of the node's own. */
function openPortIdentity(core: Core) {
  const { config, certificate, peers } = core;
  const identity = config.api.insecurePlaintext
    ? undefined
    : (certificate?.identity ?? new PortIdentity(apiIdentity(peers.tls())));
  certificate?.identity.replaceAside(toNodes(peers.tls()));
  const show = (tls: NodeTls) => {
    if (certificate === undefined) identity?.replace(apiIdentity(tls));
    else certificate.identity.replaceAside(toNodes(tls));
  };
  const authority = new AuthorityFollower({
    ...core,
    callLeader: (request) => core.exchange.callLeader(request),
    onChange: show,
  });
  return { identity, authority, show };
}

async function openApiAndWorkers(
  core: Core,
  { vault, deliveries }: OpenedVault,
  controlKey: ControlKey,
  identity: PortIdentity | undefined,
): Promise<ApiServer> {
  const { health, closers, late } = core;
  const forwardTo: ForwardTo = (node, request) => core.exchange.calls.forwardTo(node, request);
  const shared = {
    ...core,
    forwardTo,
    vault,
    deliveries,
    identity,
    clientCa: await clientCaOf(core.config),
  };
  const { api, snapshots, facts } = openApi(core, {
    ...shared,
    isControlKey: (text) => controlKey.matches(text),
    prepareFormat: (feature, signal) => prepareFormat(core, feature, signal),
    passOn: (...connection) => late.workers.get().passOn(...connection),
  });
  late.apiFacts.set(facts);
  const workers = new Workers(core, {
    ...shared,
    snapshots,
    facts: () => ({ facts: facts(), healthy: health.healthy() }),
    onFacts: (listener) => health.onChange(listener),
    api: () => api,
  });
  closers.own('workers', late.workers.set(workers));
  let stopping: Promise<unknown> | undefined;
  const stop = () =>
    (stopping ??= Promise.all([api.stop(API_GRACE_MS), workers.stop(API_GRACE_MS)]));
  closers.add('api', async () => void (await stop()));
  // Jobs are closed first, which may take seconds. A state that is known to be wrong must not serve that long.
  core.stopped.then(({ because }) => isStateFailure(because) && stop()).catch(() => undefined);
  return api;
}

/** The certificate that the API shows to clients. It includes the CA, so that a joining node can pin it. */
function apiIdentity(tls: NodeTls) {
  return { certificate: `${tls.certificatePem}${tls.caPem}`, privateKey: tls.privateKeyPem };
}

/** Returns the cluster's own certificate for nodes, which look for its CA here even if clients see another one. */
function toNodes(tls: NodeTls) {
  return { serverName: NODE_SERVER_NAME, identity: apiIdentity(tls) };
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
