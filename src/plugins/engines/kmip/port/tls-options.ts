import { constants } from 'node:crypto';
import { isIP } from 'node:net';
import type { TlsOptions } from 'node:tls';
import { type KeyPairType, softwareKey } from '../../../../formats/key-pairs/index.ts';
import { commonNameOf } from '../../../../formats/kmip-clients/index.ts';
import {
  certificatePem,
  extendedKeyUsages,
  noAltNames,
  objectId,
  orderedName,
  sequence,
  toPem,
} from '../../../../formats/x509/index.ts';
import { DAY_MS, type Random } from '../../../../lib/index.ts';
import { certificatesIn, issueCertificate, keyOfCa } from '../certificates.ts';
import type { portSettings } from '../clients.ts';
import type { GeneratedCa } from '../records.ts';

const TTL_MS = 365 * DAY_MS;
/** The certificate is replaced long before it expires, because appliances raise alarms weeks ahead. */
export const RENEWAL_MS = 90 * DAY_MS;
/** For TLS 1.2: forward secrecy and authenticated encryption (RFC 9325 4.2). */
const CIPHERS = 'ECDHE+AESGCM:ECDHE+CHACHA20';

/**
 * Issues this node's certificate for a port. Its key stays in memory, so a renewal needs no leader.
 * @param hosts the node's own names and addresses.
 */
export async function tlsOptions(
  c: { readonly nowMs: number; readonly random: Random },
  { server, tlsMaxVersion, ca, clientCas }: ReturnType<typeof portSettings>,
  hosts: readonly string[],
  pkcs8: Uint8Array,
): Promise<TlsOptions> {
  const names = [
    ...new Set([...server.serverHostnames, ...server.serverIps, ...hosts, '127.0.0.1', '::1']),
  ];
  const { der } = await issueCertificate(c, ca, {
    subject: orderedName(['commonName', commonNameOf(names) ?? 'localhost']),
    publicKey: softwareKey(pkcs8).publicKey,
    ttlMs: TTL_MS,
    serverNames: {
      ...noAltNames,
      dns: names.filter((name) => isIP(name) === 0),
      ips: names.filter(isIP),
    },
  });
  return {
    key: toPem(pkcs8, 'PRIVATE KEY'),
    cert: `${certificatePem(der)}\n${ca.certificate}`,
    ca: clientCas.map(({ certificate }) => asTrustAnchor(certificate)),
    requestCert: true,
    // The port closes unauthorized connections itself, before it reads. Node would discard who the client was.
    rejectUnauthorized: false,
    minVersion: server.tlsMinVersion === 'tls13' ? 'TLSv1.3' : 'TLSv1.2',
    maxVersion: tlsMaxVersion === 'tls12' ? 'TLSv1.2' : 'TLSv1.3',
    ciphers: CIPHERS,
    // Without tickets no session is resumed, so each connection proves its key.
    secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
  };
}

export function serverKeyType(ca: GeneratedCa): KeyPairType {
  const { type } = keyOfCa(ca);
  return type.startsWith('rsa') ? type : 'ecdsa-p256';
}

/** Marks a CA as trusted for clients, like `openssl x509 -addtrust`. Otherwise an intermediate would need its root. */
function asTrustAnchor(pem: string): string {
  const trust = sequence(sequence(objectId(extendedKeyUsages.ClientAuth)));
  return toPem(Buffer.concat([certificatesIn(pem)[0].der, trust]), 'TRUSTED CERTIFICATE');
}
