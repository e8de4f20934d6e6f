import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Cancellation,
  type Clock,
  errorMessage,
  type Random,
  StrongroomError,
  writeAtomically,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import {
  checkCertificate,
  createCertificateRequest,
  createClusterCa,
  hostOf,
  issueNodeCertificate,
  loadNodeTls,
  type NodeTls,
  namesForHosts,
} from '../../cluster/certificates/index.ts';
import { requireEmptySidecar } from '../../cluster/consensus/sidecar.ts';
import { caKeyFile } from '../../cluster/records/ca-key.ts';
import { readContacts } from '../../cluster/records/contacts.ts';
import {
  DEFAULT_REGION,
  type Identity,
  newClusterId,
  readIdentity,
  writeIdentity,
} from '../../cluster/records/identity.ts';
import { saveNodeTls } from '../../cluster/records/save-node-tls.ts';
import type { NodeConfig } from '../../config/index.ts';
import { founds } from './found-or-join.ts';
import { joinCluster } from './join-cluster.ts';
import { forgetJoinRequest } from './join-request.ts';

export interface NodeAddresses {
  readonly api: string;
  readonly peer: string;
  readonly metrics: string;
}

const FOUNDER = 1;

/**
 * Finds this node's identity: in its data directory, as the founder of a new cluster, or from the cluster that it
 * joins.
 *
 * @throws StrongroomError `cluster.identity-invalid`, `cluster.join-refused`, `config.invalid`,
 * `cluster.certificate-invalid`
 */
export async function openIdentity(
  config: NodeConfig,
  addresses: NodeAddresses,
  options: {
    readonly version: string;
    readonly clock: Clock;
    readonly random: Random;
    readonly log: Logger;
    readonly signal: Cancellation;
  },
): Promise<{ readonly identity: Identity; readonly tls: NodeTls }> {
  const identity = await readIdentity(config.dataDir);
  if (identity !== undefined) {
    const tls = await loadNodeTls(config.dataDir);
    refuseOther(identity, tls, config);
    const members = (await readContacts(config.dataDir)) ?? identity.contacts;
    const isSoleVoter = members.every(
      ({ node, kind }) => (kind === 'voter') === (node === identity.node),
    );
    checkCertificate(tls, options.clock.wallMs(), isSoleVoter);
    if (config.kind !== identity.kind) {
      options.log.warn(
        { kind: identity.kind, configured: config.kind },
        'Ignored the configured kind, because this node has another one in the cluster: change it with strongroom operator members',
      );
    }
    if (config.region !== undefined && config.region !== identity.region) {
      options.log.warn(
        { region: identity.region, configured: config.region },
        'Ignored the configured region, because this node joined with another one: to move it, remove the node and join it again',
      );
    }
    if (identity.founder && config.join !== undefined && !config.bootstrap) {
      options.log.warn(
        { clusterId: identity.clusterId, dataDir: config.dataDir },
        'This node bootstrapped its own cluster and joins no other: to make it join, empty its data directory',
      );
    }
    return { identity, tls };
  }
  await requireEmptySidecar(config);
  const made = (await founds(config, options))
    ? await foundCluster(config, addresses, options)
    : await joinCluster(config, addresses, options);
  await saveNodeTls(config.dataDir, made.tls);
  // The identity is written last, because it marks the node as complete. Without it, the next start begins again.
  await writeIdentity(config.dataDir, made.identity);
  // The token is spent, so it may stay in a folder that is read-only, as /etc is under systemd.
  if (config.join !== undefined)
    await rm(config.join.tokenFile, { force: true }).catch((error: unknown) =>
      options.log.info({ error: errorMessage(error) }, 'Could not delete the used join token'),
    );
  await forgetJoinRequest(config.dataDir);
  return made;
}

async function foundCluster(
  config: NodeConfig,
  addresses: NodeAddresses,
  options: { readonly version: string; readonly clock: Clock; readonly random: Random },
): Promise<{ readonly identity: Identity; readonly tls: NodeTls }> {
  const clusterId = newClusterId();
  const region = config.region ?? DEFAULT_REGION;
  const [ca, request] = await Promise.all([
    createClusterCa({ clusterId, ...options }),
    createCertificateRequest({ name: config.name }),
  ]);
  const certificatePem = await issueNodeCertificate(ca, {
    clusterId,
    node: FOUNDER,
    role: 'voter',
    ...namesForHosts([addresses.api, addresses.peer].map(hostOf).concat(config.join?.hosts ?? [])),
    csrPem: request.csrPem,
    clock: options.clock,
    random: options.random,
  });
  await mkdir(join(config.dataDir, 'tls'), { recursive: true, mode: 0o700 });
  await writeAtomically(caKeyFile(config.dataDir), ca.privateKeyPem, 0o600);
  return {
    identity: {
      clusterId,
      node: FOUNDER,
      name: config.name,
      region,
      kind: 'voter',
      founder: true,
      contacts: [
        {
          node: FOUNDER,
          name: config.name,
          region,
          kind: 'voter',
          apiAddress: addresses.api,
          peerAddress: addresses.peer,
          metricsAddress: addresses.metrics,
          version: options.version,
        },
      ],
    },
    tls: { certificatePem, privateKeyPem: request.privateKeyPem, caPem: ca.certificatePem },
  };
}

function refuseOther(
  identity: Identity,
  tls: NodeTls | undefined,
  config: NodeConfig,
): asserts tls is NodeTls {
  const why =
    identity.name !== config.name
      ? `it belongs to node "${identity.name}", the configuration is for "${config.name}"`
      : tls === undefined
        ? 'its certificate is missing'
        : undefined;
  if (why === undefined) return;
  throw new StrongroomError(
    'cluster.identity-invalid',
    `Cannot start from data directory "${config.dataDir}": ${why}`,
  );
}
