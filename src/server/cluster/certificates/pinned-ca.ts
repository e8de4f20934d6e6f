import { X509Certificate } from 'node:crypto';
import { connect, type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import {
  type Cancellation,
  errorMessage,
  StrongroomError,
  splitAddress,
} from '../../../lib/index.ts';
import { NODE_SERVER_NAME } from './names.ts';

const CHAIN_MAX = 4;

/**
 * Fetches a cluster's CA certificate from one of its nodes, and trusts only the fingerprint in the join token. It sends
 * nothing secret, and closes the connection after the handshake.
 *
 * @param address `host:port` of a TLS listener that sends its CA in the chain.
 * @returns the CA, PEM.
 * @throws StrongroomError `cluster.join-refused` if the node has another CA, or none; `client.unreachable` if there is
 * no connection, which may change in a moment.
 */
export async function fetchPinnedCa(
  address: string,
  caFingerprint: string,
  signal: Cancellation,
): Promise<string> {
  const chain = await chainOf(address, signal);
  const ca = chain.find((certificate) => fingerprintOf(certificate) === caFingerprint);
  const leaf = chain[0];
  if (
    ca === undefined ||
    leaf === undefined ||
    !leaf.checkIssued(ca) ||
    !leaf.verify(ca.publicKey)
  ) {
    throw notThatCluster(address);
  }
  return ca.toString();
}

/**
 * The CA of the node at an address, which is not verified. The caller must not believe the node without other proof.
 * @throws StrongroomError `client.unreachable`
 */
export async function caAt(
  address: string,
  signal: Cancellation,
): Promise<{ readonly ca: string; readonly caFingerprint: string }> {
  const chain = await chainOf(address, signal);
  const ca = chain.find((certificate) => certificate.ca && certificate.checkIssued(certificate));
  if (ca !== undefined) return { ca: ca.toString(), caFingerprint: fingerprintOf(ca) };
  throw new StrongroomError(
    'client.unreachable',
    `Cannot join through ${address} yet: the node there belongs to no cluster`,
    { details: { isSent: false } },
  );
}

/**
 * Checks a CA that did not come from a TLS handshake.
 *
 * @throws StrongroomError `cluster.join-refused` if it is not the one that the join token names.
 */
export function checkPinnedCa(caPem: string, caFingerprint: string, address: string): void {
  if (fingerprintOf(new X509Certificate(caPem)) !== caFingerprint) throw notThatCluster(address);
}

function notThatCluster(address: string): StrongroomError {
  return new StrongroomError(
    'cluster.join-refused',
    `Cannot join through ${address}: its certificate is not from the cluster that issued the join token`,
  );
}

/**
 * A TLS listener's certificates, its own first. The caller verifies them.
 * @throws StrongroomError `client.unreachable`
 */
export async function chainOf(
  address: string,
  signal: Cancellation,
): Promise<readonly X509Certificate[]> {
  signal.throwIfAborted();
  const { host, port } = splitAddress(address);
  const socket = connect({
    host,
    port,
    minVersion: 'TLSv1.3',
    ALPNProtocols: ['h2'],
    servername: NODE_SERVER_NAME,
    // The caller verifies the chain.
    rejectUnauthorized: false,
  });
  const abort = () => socket.destroy(new Error('Cancelled'));
  signal.addEventListener('abort', abort, { once: true });
  try {
    await new Promise<void>((resolve, reject) => {
      socket.once('secureConnect', resolve);
      socket.once('error', reject);
      socket.once('close', () => reject(new Error('closed')));
    });
    return certificatesOf(socket);
  } catch (error) {
    throw new StrongroomError(
      'client.unreachable',
      `Cannot reach ${host}:${port} with TLS to join: ${errorMessage(error)}`,
      { details: { isSent: false }, cause: error },
    );
  } finally {
    signal.removeEventListener('abort', abort);
    socket.on('error', () => undefined);
    socket.destroy();
  }
}

function certificatesOf(socket: TLSSocket): X509Certificate[] {
  const chain: X509Certificate[] = [];
  let at: DetailedPeerCertificate | undefined = socket.getPeerCertificate(true);
  while (at?.raw !== undefined && chain.length < CHAIN_MAX) {
    chain.push(new X509Certificate(at.raw));
    const next: DetailedPeerCertificate | undefined = at.issuerCertificate;
    // A self-signed certificate names itself as its issuer.
    at = next === at ? undefined : next;
  }
  return chain;
}

function fingerprintOf(certificate: X509Certificate): string {
  return certificate.fingerprint256.replaceAll(':', '').toLowerCase();
}
