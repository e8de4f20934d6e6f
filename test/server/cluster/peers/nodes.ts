import { onTestFinished } from 'vitest';
import { ConnectionGate } from '../../../../src/api/index.ts';
import {
  SecretBytes,
  SystemRandom,
  systemClock,
  utf8Bytes,
  utf8Text,
} from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import type { NodeId } from '../../../../src/raft/index.ts';
import {
  createCertificateRequest,
  createClusterCa,
  hostNamesOf,
  issueNodeCertificate,
  type NodeTls,
} from '../../../../src/server/cluster/certificates/index.ts';
import { handleNodes } from '../../../../src/server/cluster/peers/handle-nodes.ts';
import { KeyProof } from '../../../../src/server/cluster/peers/key-proof.ts';
import { peerChannelCredentials } from '../../../../src/server/cluster/peers/peer-credentials.ts';
import {
  PeerCalls,
  type PeerHandlers,
} from '../../../../src/server/cluster/peers/peer-exchange.ts';
import type { PeerGate } from '../../../../src/server/cluster/peers/peer-gate.ts';
import {
  PeerLinks,
  type PeerLinksOptions,
} from '../../../../src/server/cluster/peers/peer-links.ts';
import { PeerPort } from '../../../../src/server/cluster/peers/peer-port.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';
import type { Vault, VaultRequest } from '../../../../src/vault/index.ts';

export const clusterId = '0123456789abcdef0123456789abcdef';
const tools = { clock: systemClock, random: new SystemRandom() };
export const ca = await createClusterCa({ clusterId, ...tools });
/** Simulates `peer.routes`: the certificate is for another host than the called address. */
const hosts = hostNamesOf(['vault-1.example.org:8201']);

export async function tlsOf(node: number, ageDays = 0): Promise<NodeTls> {
  const { csrPem, privateKeyPem } = await createCertificateRequest({ name: `node-${node}` });
  const certificatePem = await issueNodeCertificate(ca, {
    csrPem,
    clusterId,
    node,
    ...hosts,
    ...tools,
    clock: { wallMs: () => Date.now() - ageDays * 86_400_000 },
  });
  return { certificatePem, privateKeyPem, caPem: ca.certificatePem };
}

export const [one, two] = [await tlsOf(1), await tlsOf(2)];

/** Listens on a free port of loopback until the test is over. */
export async function listen(port: PeerPort): Promise<string> {
  onTestFinished(() => port[Symbol.dispose]());
  const bounds = { connectionsMax: 99, addressConnectionsMax: 99, greetingMsMax: 30_000 };
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  return port.listen('127.0.0.1:0', new ConnectionGate('peer', bounds, parts));
}

/** An unsealed node with this keyring in its memory. */
export function unsealed(keyring = 1): KeyProof {
  const keys = new KeyProof();
  keys.use({ deriveSecret: () => SecretBytes.take(new Uint8Array(32).fill(keyring)) });
  return keys;
}

/**
 * Node 1, unsealed, with a vault that the test controls.
 * @returns its address.
 */
export async function answeringNode(parts: {
  readonly handle?: Vault['handle'];
  readonly handlers?: Partial<PeerHandlers>;
  readonly kind?: Member['kind'];
  readonly isMember?: () => boolean;
  readonly members?: PeerGate;
}): Promise<string> {
  const port = new PeerPort({ tls: one, clock: systemClock });
  const { handle = () => Promise.reject(new Error('It has no vault')), isMember } = parts;
  const { kind = 'voter' } = parts;
  handleNodes(port, {
    self: { clusterId, node: 1 as NodeId, incarnation: 1 },
    vault: () => ({ handle }),
    handlers: parts.handlers as PeerHandlers,
    members: {
      get: () => (isMember?.() === false ? undefined : ({ kind, region: 'west' } as Member)),
    },
    keys: unsealed(),
    clock: systemClock,
    log: quietLogger,
  });
  return listen(port);
}

/** The connections from node 2 to node 1. Node 2 is sealed, unless `more` changes that. */
export function linksTo(
  address: string,
  more: Partial<PeerLinksOptions> = {},
  from = 2,
): PeerLinks {
  const links = new PeerLinks({
    self: { clusterId, node: from as NodeId, incarnation: 1 },
    credentials: () => peerChannelCredentials(two, { clusterId, node: 1 }),
    clock: systemClock,
    log: quietLogger,
    addressOf: (node) => (node === 1 ? address : undefined),
    connectTimeoutMs: 2_000,
    ...more,
  });
  onTestFinished(() => links[Symbol.asyncDispose]());
  return links;
}

/** A client's request for the secret at a path. */
export function anyRequest(
  path: string,
  signal: AbortSignal = new AbortController().signal,
): VaultRequest {
  return {
    operation: 'kv.get',
    payload: { mount: 'secret', path },
    token: 'any',
    namespace: '',
    consistency: undefined,
    requestId: undefined,
    correlationId: 'one',
    remoteAddress: '192.0.2.1:5',
    signal,
  };
}

/** Requests a secret from node 1. Its path is the question, and its data the answer. */
export async function ask(
  links: PeerLinks,
  question: string,
  signal?: AbortSignal,
  node = 1,
): Promise<string> {
  const { payload } = await new PeerCalls(links).forward(node, anyRequest(question, signal));
  return utf8Text(payload['data'] as Uint8Array);
}

/** A vault that answers the requests of `ask`. */
export function answering(
  answer: (question: string, signal: Parameters<Vault['handle']>[0]['signal']) => Promise<string>,
): Vault['handle'] {
  return async ({ payload, signal }) => ({
    payload: { data: utf8Bytes(await answer(String(payload['path']), signal)) },
  });
}
