/**
 * Adds the system's CAs if NODE_OPTIONS requests them. The executable ignores that variable because it can load code,
 * but these options do no more than NODE_EXTRA_CA_CERTS.
 */
export function trustSystemCas(nodeOptions = ''): void {
  if (!/(?:^|[\s"])--use[-_](?:openssl|system)[-_]ca(?:$|[\s"])/.test(nodeOptions)) return;
  const tls = process.getBuiltinModule('node:tls');
  tls.setDefaultCACertificates([...tls.getCACertificates(), ...tls.getCACertificates('system')]);
}
