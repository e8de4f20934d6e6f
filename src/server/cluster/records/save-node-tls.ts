import { mkdir } from 'node:fs/promises';
import { writeWithSpare } from '../../machine/data-directory/spare-files.ts';
import { type NodeTls, tlsPaths } from '../certificates/index.ts';

/**
 * Saves the node's TLS files so that they survive a power cut. Certificate and key are in one file, so that an
 * interrupted renewal never leaves one without the other.
 */
export async function saveNodeTls(dataDir: string, tls: NodeTls): Promise<void> {
  const paths = tlsPaths(dataDir);
  await mkdir(paths.folder, { recursive: true, mode: 0o700 });
  await writeWithSpare(dataDir, 'tls/ca.pem', tls.caPem);
  const node = `${tls.privateKeyPem.trim()}\n${tls.certificatePem.trim()}\n`;
  await writeWithSpare(dataDir, 'tls/node.pem', node);
}
