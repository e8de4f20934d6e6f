import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/** The certificate and key that a node shows in TLS, and the CAs that it trusts. PEM. */
export interface NodeTls {
  readonly certificatePem: string;
  readonly privateKeyPem: string;
  readonly caPem: string;
}

/**
 * The paths of a node's TLS files: `ca.pem` for clients, `node.pem` with certificate and key, and `temporary.pem` for
 * clients while that certificate has expired.
 */
export function tlsPaths(dataDir: string) {
  const folder = join(dataDir, 'tls');
  return {
    folder,
    ca: join(folder, 'ca.pem'),
    node: join(folder, 'node.pem'),
    temporary: join(folder, 'temporary.pem'),
  } as const;
}

/** The node's TLS files, or undefined if it has none yet. */
export async function loadNodeTls(dataDir: string): Promise<NodeTls | undefined> {
  const paths = tlsPaths(dataDir);
  const both = await Promise.all([readIfThere(paths.node), readIfThere(paths.ca)]);
  const [node, caPem] = both;
  if (node === undefined || caPem === undefined) return undefined;
  const privateKeyPem = block(node, 'PRIVATE KEY');
  const certificatePem = block(node, 'CERTIFICATE');
  if (privateKeyPem === undefined || certificatePem === undefined) return undefined;
  return { certificatePem, privateKeyPem, caPem };
}

async function readIfThere(path: string): Promise<string | undefined> {
  try {
    return await readFile(path, 'utf8');
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

function block(text: string, label: string): string | undefined {
  const match = new RegExp(`-----BEGIN ${label}-----[\\s\\S]*?-----END ${label}-----`).exec(text);
  return match === null ? undefined : `${match[0]}\n`;
}
