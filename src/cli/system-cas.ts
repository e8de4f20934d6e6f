/**
 * Trusts the system's CAs if NODE_OPTIONS requests them. The executable ignores that variable because it can load code,
 * but these options only choose CAs. As in Node, `--use-openssl-ca` replaces the bundled ones, and `--use-system-ca`
 * adds to them.
 */
export function trustSystemCas(nodeOptions = ''): void {
  const options = nodeOptions.replaceAll('_', '-').split(/[\s"]+/);
  const replaces = options.includes('--use-openssl-ca');
  if (!replaces && !options.includes('--use-system-ca')) return;
  const tls = process.getBuiltinModule('node:tls');
  const kept = tls.getCACertificates(replaces ? 'extra' : 'default');
  tls.setDefaultCACertificates([...kept, ...tls.getCACertificates('system')]);
}
