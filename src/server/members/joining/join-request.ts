import { mkdir, readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { writeAtomically } from '../../../lib/index.ts';
import {
  type CertificateRequest,
  createCertificateRequest,
  tlsPaths,
} from '../../cluster/certificates/index.ts';

/** The facts that the cluster records about a joining node. If they change, the node needs a new request. */
type JoiningNode = Readonly<Record<string, string>> & { readonly name: string };

const schema = z.strictObject({
  asker: z.record(z.string(), z.string()),
  csrPem: z.string(),
  privateKeyPem: z.string(),
});

const file = (dataDir: string) => join(tlsPaths(dataDir).folder, 'joining.json');

/**
 * The request with which a node joins, stored until it has its response. The cluster recognizes an admitted node by its
 * key. If the node restarted and came with another key, its token would be used up and its name taken.
 */
export async function openJoinRequest(
  dataDir: string,
  joining: JoiningNode,
): Promise<CertificateRequest> {
  const stored = await readStored(dataDir);
  if (stored !== undefined && isDeepStrictEqual(stored.asker, joining)) return stored;
  const request = await createCertificateRequest({ name: joining.name });
  await mkdir(dirname(file(dataDir)), { recursive: true, mode: 0o700 });
  await writeAtomically(
    file(dataDir),
    `${JSON.stringify({ asker: joining, ...request })}\n`,
    0o600,
  );
  return request;
}

/** Deletes the stored join request, once the node has its own TLS files. */
export async function forgetJoinRequest(dataDir: string): Promise<void> {
  await rm(file(dataDir), { force: true });
}

async function readStored(dataDir: string): Promise<z.infer<typeof schema> | undefined> {
  try {
    return schema.parse(JSON.parse(await readFile(file(dataDir), 'utf8')));
  } catch {
    // The file is missing or unusable, so a new request replaces it.
    return undefined;
  }
}
