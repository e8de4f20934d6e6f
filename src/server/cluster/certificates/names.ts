import { isIP } from 'node:net';
import { canonicalAddress, isLoopback, StrongroomError, splitAddress } from '../../../lib/index.ts';

/**
 * The server name that nodes send in TLS on the API port, because clients may see another certificate there. It is not
 * in the DNS. A port that does not know the name shows its usual certificate.
 */
export const NODE_SERVER_NAME = 'node.strongroom.internal';

export interface NodeIdentity {
  /** The cluster's id, as 32 hex digits. */
  readonly clusterId: string;
  /** The node's id, counted from 1. */
  readonly node: number;
}

/** The URI that identifies a node in its certificate's SAN. */
export function nodeUri({ clusterId, node }: NodeIdentity): string {
  return `strongroom://${clusterId}/node/${node}`;
}

/**
 * A node's permanent role, in the subject of its certificate (`OU`): a voter, which may be a learner for a while, or a
 * read replica. Certificates of earlier versions have none.
 */
export type CertifiedRole = 'voter' | 'replica';

/** The identity in a SAN URI, or undefined if the URI does not name a node. */
export function parseNodeUri(uri: string): NodeIdentity | undefined {
  const match = /^strongroom:\/\/([0-9a-f]{32})\/node\/([1-9]\d{0,14})$/.exec(uri);
  const [, clusterId, node] = match ?? [];
  return clusterId === undefined || node === undefined
    ? undefined
    : { clusterId, node: Number(node) };
}

/**
 * Finds the node identity in the text form of a SAN that Node's TLS sockets return
 * (`getPeerCertificate().subjectaltname`: "DNS:a, URI:strongroom://...").
 *
 * @returns undefined if there is none, or more than one.
 */
export function identityInAltNames(altNames: string | undefined): NodeIdentity | undefined {
  // Quoted entries (names with commas or quotes inside, CVE-2021-44532) are never ours.
  if (altNames === undefined || altNames.includes('"')) return undefined;
  const uris = altNames
    .split(', ')
    .filter((entry) => entry.startsWith('URI:'))
    .map((entry) => parseNodeUri(entry.slice('URI:'.length)));
  return uris.length === 1 ? uris[0] : undefined;
}

/** Names and addresses under which a node is reached. */
export interface HostNames {
  readonly dnsNames: readonly string[];
  readonly ips: readonly string[];
}

const HOST_NAMES_MAX = 32;
const dnsName =
  /^(?=.{1,253}$)(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)*[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/i;

/** @throws StrongroomError `cluster.certificate-invalid` for an invalid name, or for too many names. */
export function checkHostNames({ dnsNames, ips }: HostNames): void {
  if (dnsNames.length + ips.length > HOST_NAMES_MAX) {
    throw new StrongroomError(
      'cluster.certificate-invalid',
      `Cannot create a certificate for ${dnsNames.length + ips.length} names, at most ${HOST_NAMES_MAX} are allowed`,
    );
  }
  const bad = [
    ...dnsNames.filter((name) => !dnsName.test(name)),
    ...ips.filter((ip) => isIP(ip) === 0),
  ];
  if (bad.length > 0) {
    throw new StrongroomError(
      'cluster.certificate-invalid',
      `Cannot create a certificate for ${JSON.stringify(bad[0])}: it is not a DNS name or IP address (wildcards are not accepted)`,
    );
  }
}

/** The host in `host:port`. An IPv6 address is returned without its brackets. */
export function hostOf(address: string): string {
  return splitAddress(address).host.toLowerCase();
}

const LOOPBACK = ['localhost', '127.0.0.1', '::1'] as const;

/** The names for a certificate that is used at these addresses (`host:port`). */
export function hostNamesOf(addresses: readonly string[]): HostNames {
  return namesForHosts(addresses.map(hostOf));
}

/** Sorts hosts into DNS names and IP addresses. If one of them is a loopback name, all loopback names are added. */
export function namesForHosts(hosts: readonly string[]): HostNames {
  const all = new Set(hosts);
  if ([...all].some(isLoopback)) for (const host of LOOPBACK) all.add(host);
  return {
    dnsNames: [...all].filter((host) => isIP(host) === 0),
    ips: [...all].filter((host) => isIP(host) !== 0),
  };
}

/** The DNS names and IP addresses in the text form of a SAN, see {@link identityInAltNames}. */
export function hostsInAltNames(altNames: string | undefined): readonly string[] {
  if (altNames === undefined || altNames.includes('"')) return [];
  return altNames.split(', ').flatMap((entry) => {
    const [, kind, host = ''] = /^(DNS|IP Address):(.*)$/.exec(entry) ?? [];
    if (kind === undefined) return [];
    return [kind === 'DNS' ? host.toLowerCase() : canonicalAddress(host)];
  });
}
