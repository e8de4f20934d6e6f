import { createSecureContext } from 'node:tls';
import { ChannelCredentials } from '@grpc/grpc-js';
import {
  identityInAltNames,
  type NodeIdentity,
  type NodeTls,
  nodeUri,
} from '../certificates/index.ts';

const minVersion = 'TLSv1.3';

/**
 * The credentials for calls to another node. The certificate there must name that node, or any node of the cluster if
 * none is specified. The address does not matter, because it may be a route (`peer.routes`) or a tunnel, or may have
 * changed.
 */
export function peerChannelCredentials(tls: NodeTls, peer: Called): ChannelCredentials {
  const made = channelCredentials.get(tls) ?? new Map<string, ChannelCredentials>();
  channelCredentials.set(tls, made);
  const peerKey = `${peer.clusterId}/${peer.node ?? 'any'}`;
  const known = made.get(peerKey) ?? makeChannelCredentials(tls, peer);
  made.set(peerKey, known);
  return known;
}

/** The node to call; any node of the cluster if undefined. */
type Called = Pick<NodeIdentity, 'clusterId'> & { readonly node?: number };

/** Credentials, cached by this node's TLS files and the called node. Each renewal creates a new `NodeTls`. */
const channelCredentials = new WeakMap<NodeTls, Map<string, ChannelCredentials>>();

function makeChannelCredentials(tls: NodeTls, peer: Called): ChannelCredentials {
  return ChannelCredentials.createFromSecureContext(createSecureContext(peerContext(tls)), {
    checkServerIdentity(_, { subjectaltname }) {
      const found = identityInAltNames(subjectaltname);
      const node = peer.node ?? found?.node;
      if (found?.clusterId === peer.clusterId && found.node === node) return undefined;
      const wanted = node === undefined ? 'this cluster' : nodeUri({ ...peer, node });
      return new Error(`The peer's certificate does not belong to ${wanted}`);
    },
  });
}

/** TLS 1.3 and nothing older, with this node's certificate and its trusted CAs. Both ends use the same settings. */
export function peerContext(tls: NodeTls) {
  return {
    minVersion,
    maxVersion: minVersion,
    ca: tls.caPem,
    // The CA is included, so that a joining node can find the one that its token names.
    cert: `${tls.certificatePem}${tls.caPem}`,
    key: tls.privateKeyPem,
  } as const;
}
