import { existsSync } from 'node:fs';
import { connect } from '../../../client/index.ts';
import {
  type Cancellation,
  type Clock,
  caText,
  equalBytes,
  hasCode,
  StrongroomError,
  sleep,
  utf8Bytes,
  withTimeout,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { ResponseOf } from '../../../lib/wire/index.ts';
import { DATA_FORMAT } from '../../../vault/index.ts';
import {
  caAt,
  checkPinnedCa,
  checkRequest,
  fetchPinnedCa,
  JoinKey,
  type KeyedRequest,
  NODE_SERVER_NAME,
  type NodeTls,
  openAddressProof,
  parseJoinToken,
} from '../../cluster/certificates/index.ts';
import type { Identity } from '../../cluster/records/identity.ts';
import { memberSchema } from '../../cluster/records/member.ts';
import { type NodeConfig, readNamedCa, readNamedFile } from '../../config/index.ts';
import { openJoinRequest } from './join-request.ts';

const CALL_MS = 15_000;
const ATTEMPTS_MAX = 60;
const PAUSE_MS = 1_000;
const CONSENT_PAUSE_MS = 5_000;

/**
 * Presents the join token to the cluster, and returns an identity and a certificate. Repeats the request with the same
 * key while the cluster has no leader or cannot be reached, and after a restart. The cluster then repeats a response
 * that was lost.
 *
 * @throws StrongroomError `cluster.join-refused`, `config.unreadable`, `node.address-unavailable`, and other errors that
 * a retry cannot fix.
 */
export async function joinCluster(
  config: NodeConfig,
  addresses: { readonly api: string; readonly peer: string; readonly metrics: string },
  options: {
    readonly version: string;
    readonly clock: Clock;
    readonly log: Logger;
    readonly signal: Cancellation;
  },
): Promise<{ readonly identity: Identity; readonly tls: NodeTls }> {
  const settings = config.join;
  if (settings === undefined) {
    throw new StrongroomError(
      'config.invalid',
      `Cannot start node "${config.name}": its data directory is empty, and the configuration has neither bootstrap nor join`,
    );
  }
  const { name, kind, region = '' } = config;
  const request = await openJoinRequest(config.dataDir, { ...addresses, name, kind, region });
  const { hosts } = settings;
  const trustAt = await trustIn(settings, { name, kind, region, hosts, csrPem: request.csrPem });
  // The leader may connect to these addresses to check them, which works even if a NAT hides where requests come from.
  // A node that can't listen at one of them ends here, before it has used its token and become a member.
  using _answers = await openAddressProof(request.privateKeyPem, [
    ...[config.api, ...config.api.alsoListen].map(({ listen }) => ({
      address: listen,
      purpose: 'API calls',
    })),
    { address: config.peer.listen, purpose: 'other nodes' },
  ]);
  const join = async (address: string) => {
    using signal = withTimeout(options.signal, CALL_MS);
    const { joinToken, trust, check } = await trustAt(address, signal);
    await using client = await connect({ addresses: [address], proxy: false, ...trust });
    const response = await client.call(
      'cluster.join',
      {
        joinToken,
        certificateRequest: request.csrPem,
        name,
        apiAddress: addresses.api,
        peerAddress: addresses.peer,
        metricsAddress: addresses.metrics,
        version: options.version,
        region,
        kind,
        dataFormat: DATA_FORMAT,
        hosts: [...hosts],
      },
      { timeoutMs: CALL_MS },
    );
    check(response);
    return parseResponse(response, request.privateKeyPem, config);
  };
  // Nodes may share one list of addresses. The node's own would let it wait for a timeout.
  const others = settings.addresses.filter((address) => address !== addresses.api);
  return await untilAdmitted(
    join,
    others.length > 0 ? { ...settings, addresses: others } : settings,
    options,
  );
}

async function untilAdmitted<T>(
  join: (address: string) => Promise<T>,
  settings: Join,
  options: Parameters<typeof joinCluster>[2],
): Promise<T> {
  let last: unknown;
  // With a key, nodes are started together, and wait until somebody has initialised the cluster.
  const attemptsMax = settings.keyFile === undefined ? ATTEMPTS_MAX : Number.POSITIVE_INFINITY;
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    options.signal.throwIfAborted();
    const address = settings.addresses[attempt % settings.addresses.length] ?? '';
    try {
      return await join(address);
    } catch (error) {
      if (hasCode(error, 'seal.consent-needed')) {
        const { id } = error.details;
        options.log.warn(
          { id },
          `Waiting to join until enough custodians have run: strongroom operator consent ${String(id)} --identity FILE (or --one-share)`,
        );
        await sleep(options.clock, CONSENT_PAUSE_MS, options.signal);
        continue;
      }
      const isFinal = error instanceof StrongroomError && error.traits.retry === 'never';
      // Dual control may be turned on during a request, as at the founding. The next request then asks the custodians.
      if (isFinal && !hasCode(error, 'seal.uninitialized', 'seal.dual-control')) throw error;
      last = error;
      options.log.info({ address, error: String(error) }, 'Could not join yet, retrying');
      await sleep(options.clock, PAUSE_MS, options.signal);
    }
  }
  throw last;
}

type Answer = ResponseOf<'cluster.join'>;
type Join = NonNullable<NodeConfig['join']>;

/** How a node proves itself to the cluster at an address, and recognizes it. */
interface Trust {
  readonly joinToken: string;
  readonly trust: Omit<Parameters<typeof connect>[0], 'addresses'>;
  /** @throws StrongroomError `cluster.join-refused` if the response is not from the cluster. */
  readonly check: (response: Answer) => void;
}

async function trustIn(
  join: Join,
  own: Pick<KeyedRequest, 'name' | 'kind' | 'region' | 'hosts'> & { readonly csrPem: string },
): Promise<(address: string, signal: Cancellation) => Promise<Trust>> {
  const { keyFile, caFile, insecurePlaintext } = join;
  if (keyFile !== undefined && !existsSync(join.tokenFile)) {
    const key = new JoinKey(await readNamedFile(keyFile, 'the join key'), keyFile);
    const { keyFingerprint } = checkRequest(own.csrPem);
    return async (address, signal) => {
      const { ca, caFingerprint } = await caAt(address, signal);
      const joinToken = key.tokenFor({ ...own, caFingerprint, keyFingerprint });
      return {
        joinToken,
        trust: { ca, serverName: NODE_SERVER_NAME },
        check({ certificate, keyProof }) {
          const wanted = key.answerTo(joinToken, certificate);
          if (!equalBytes(utf8Bytes(keyProof), utf8Bytes(wanted))) throw notWithThisKey(address);
        },
      };
    };
  }
  const joinToken = (await readNamedFile(join.tokenFile, 'the join token')).trim();
  const ca = await readNamedCa(caFile, "the cluster's CA");
  const { caFingerprint } = parseJoinToken(joinToken);
  const check = () => undefined;
  return async (address, signal) => {
    if (insecurePlaintext) {
      return {
        joinToken,
        trust: { insecurePlaintext },
        // Over plain text, only the fingerprint in the token proves that the response is genuine.
        check: ({ caCertificate }) => checkPinnedCa(caCertificate, caFingerprint, address),
      };
    }
    if (ca !== undefined) return { joinToken, trust: { ca: caText(ca) }, check };
    const pinned = await fetchPinnedCa(address, caFingerprint, signal);
    return { joinToken, trust: { ca: pinned, serverName: NODE_SERVER_NAME }, check };
  };
}

function notWithThisKey(address: string): StrongroomError {
  return new StrongroomError(
    'cluster.join-refused',
    `Cannot join through ${address}: the cluster there doesn't have this node's join key`,
  );
}

function parseResponse(
  response: ResponseOf<'cluster.join'>,
  privateKeyPem: string,
  config: NodeConfig,
): { readonly identity: Identity; readonly tls: NodeTls } {
  const contacts = memberSchema.array().parse(
    response.members.map((member) => ({
      node: member.node,
      name: member.name,
      region: member.region,
      kind: member.kind,
      apiAddress: member.apiAddress,
      peerAddress: member.peerAddress,
      metricsAddress: member.metricsAddress,
      version: member.version,
    })),
  );
  return {
    identity: {
      clusterId: response.clusterId,
      node: response.node,
      name: config.name,
      region: response.region,
      kind: response.kind === 'replica' ? 'replica' : 'voter',
      founder: false,
      contacts,
    },
    tls: {
      certificatePem: response.certificate,
      privateKeyPem,
      caPem: response.caCertificate,
    },
  };
}
