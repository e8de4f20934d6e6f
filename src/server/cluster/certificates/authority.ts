import {
  dnsName,
  extendedKeyUsages,
  extensionIds,
  extensions,
  ipName,
  keyIdOf,
  orderedName,
  readCertificate,
  sequence,
  signCertificate,
  signRootCertificate,
  uriName,
} from '../../../formats/x509/index.ts';
import {
  type Clock,
  DAY_MS,
  earliestMs,
  hex,
  latestMs,
  type Random,
  StrongroomError,
} from '../../../lib/index.ts';
import { newClusterKey, readClusterKey, signature } from './cluster-key.ts';
import {
  type CertifiedRole,
  checkHostNames,
  type HostNames,
  type NodeIdentity,
  nodeUri,
} from './names.ts';
import { derOfPem, pemText } from './pem-text.ts';
import { checkRequest } from './request.ts';

const CA_DAYS = 3650;
const NODE_DAYS = 90;
/** Certificates begin in the past, so that a node whose clock is a little slow accepts them. */
const CLOCK_SKEW_MS = 5 * 60 * 1000;

/** The cluster's own certificate authority. */
export interface ClusterCa {
  readonly certificatePem: string;
  /** The CA's key. Store it only behind the barrier, because with it anybody can pose as any node. */
  readonly privateKeyPem: string;
}

/**
 * Creates a cluster's certificate authority: self-signed, ECDSA P-256, valid for ten years.
 * @param options.rotation how many CAs it replaces. The number is part of the name, so that nobody confuses two CAs.
 */
export async function createClusterCa(options: {
  readonly clusterId: string;
  readonly rotation?: number;
  readonly clock: Clock;
  readonly random: Random;
}): Promise<ClusterCa> {
  const { key, privateKeyPem } = await newClusterKey();
  const number = options.rotation === undefined ? '' : ` ${options.rotation + 1}`;
  const name = orderedName(['commonName', `Strongroom CA ${options.clusterId}${number}`]);
  const certificate = await signRootCertificate(
    {
      serial: serialNumber(options.random),
      notBeforeMs: earliestMs(options.clock) - CLOCK_SKEW_MS,
      notAfterMs: latestMs(options.clock) + CA_DAYS * DAY_MS,
    },
    { name, key, signature },
  );
  return { certificatePem: pemText(certificate, 'CERTIFICATE'), privateKeyPem };
}

/**
 * Signs a node's certificate, which is valid for servers and clients and for the names in `options`. Only the public
 * key of the request is used, because the names in it are not trusted.
 *
 * @param options.role missing only in certificates of earlier versions.
 * @param options.days how long it is valid, 90 by default; never beyond the end of the CA.
 * @param options.previousEndMs the end of the certificate that it replaces.
 * @throws StrongroomError `cluster.certificate-invalid` for a bad request or name, or if the CA has expired.
 */
export async function issueNodeCertificate(
  ca: ClusterCa,
  options: NodeIdentity &
    HostNames & {
      readonly role?: CertifiedRole;
      readonly csrPem: string;
      readonly days?: number;
      readonly previousEndMs?: number | undefined;
      readonly clock: Pick<Clock, 'wallMs' | 'jump'>;
      readonly random: Random;
    },
): Promise<string> {
  checkHostNames(options);
  const { publicKey } = checkRequest(options.csrPem);
  const { issuer, key } = readCa(ca);
  const { role } = options;
  const certificate = await signCertificate(
    {
      serial: serialNumber(options.random),
      subject: orderedName(
        ['commonName', `node-${options.node}`],
        ...(role === undefined ? [] : [['ou', role] as const]),
      ),
      publicKey,
      ...validityOf(options, issuer.notAfterMs),
      extensions: extensions.present([
        extensions.ofNoAuthority(),
        extensions.keyUsage(['DigitalSignature']),
        extensions.extendedKeyUsage([extendedKeyUsages.ServerAuth, extendedKeyUsages.ClientAuth]),
        extensions.extension(
          extensionIds.altNames,
          sequence(
            uriName(nodeUri(options)),
            ...options.dnsNames.map(dnsName),
            ...options.ips.map(ipName),
          ),
        ),
        extensions.subjectKeyId(keyIdOf(publicKey)),
        extensions.authorityKeyId(keyIdOf(issuer.publicKey)),
      ]),
    },
    { name: issuer.subject, key, signature },
  );
  return pemText(certificate, 'CERTIFICATE');
}

/**
 * A certificate must still be valid if the clock that dated it turns out to be wrong, because nodes without one cannot
 * reach each other to get another. So it covers both sides of a doubtful jump, begins when its predecessor was issued,
 * and does not end before it.
 */
function validityOf(
  options: {
    readonly clock: Pick<Clock, 'wallMs' | 'jump'>;
    readonly days?: number;
    readonly previousEndMs?: number | undefined;
  },
  caEndMs: number,
): { readonly notBeforeMs: number; readonly notAfterMs: number } {
  const { clock, days = NODE_DAYS, previousEndMs } = options;
  if (clock.wallMs() >= caEndMs) {
    throw new StrongroomError(
      'cluster.certificate-invalid',
      `Cannot sign a certificate: the cluster's CA expired at ${new Date(caEndMs).toISOString()}, if the clock is right`,
    );
  }
  const endMs = latestMs(clock) + days * DAY_MS;
  // Near the CA's end, a certificate that began long ago would be due for renewal at once.
  const previousMs =
    endMs > caEndMs || previousEndMs === undefined ? endMs : previousEndMs - days * DAY_MS;
  return {
    notBeforeMs: Math.min(earliestMs(clock), previousMs) - CLOCK_SKEW_MS,
    notAfterMs: Math.min(Math.max(endMs, previousEndMs ?? 0), caEndMs),
  };
}

function readCa(ca: ClusterCa) {
  try {
    return {
      issuer: readCertificate(derOfPem(ca.certificatePem, 'CERTIFICATE')),
      key: readClusterKey(ca.privateKeyPem),
    };
  } catch {
    // The cause is left out, because parsers quote the text that they cannot read.
    throw new StrongroomError(
      'cluster.certificate-invalid',
      'Cannot sign a certificate: the certificate or private key of the cluster CA is not readable',
    );
  }
}

/** Returns a serial number of 127 random bits: positive, unguessable, unique (RFC 5280 4.1.2.2). */
function serialNumber(random: Random): string {
  const bytes = random.bytes(16);
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return hex(bytes);
}
