import {
  dnsName,
  extensionIds,
  extensions,
  ipName,
  orderedName,
  sequence,
  signCertificate,
} from '../../../formats/x509/index.ts';
import { DAY_MS, hex, SystemRandom } from '../../../lib/index.ts';
import { readClusterKey, signature } from './cluster-key.ts';
import { namesForHosts } from './names.ts';
import { pemText } from './pem-text.ts';

const SERIAL_BYTES = 16;

/** A certificate that no CA has signed, for a node without a usable one. The other side must know it or its key. */
export async function selfSigned(
  privateKeyPem: string,
  commonName: string,
  hosts: readonly string[] = [],
): Promise<string> {
  const key = readClusterKey(privateKeyPem);
  const name = orderedName(['commonName', commonName]);
  const { dnsNames, ips } = namesForHosts(hosts);
  const altNames = sequence(...dnsNames.map(dnsName), ...ips.map(ipName));
  const nowMs = Date.now();
  const certificate = await signCertificate(
    {
      serial: hex(new SystemRandom().bytes(SERIAL_BYTES)),
      subject: name,
      publicKey: key.publicKey,
      notBeforeMs: nowMs - DAY_MS,
      notAfterMs: nowMs + 365 * DAY_MS,
      extensions: hosts.length === 0 ? [] : [extensions.extension(extensionIds.altNames, altNames)],
    },
    { name, key, signature },
  );
  return pemText(certificate, 'CERTIFICATE');
}
