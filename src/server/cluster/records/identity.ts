import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import * as z from 'zod';
import { hex, StrongroomError } from '../../../lib/index.ts';
import { readWithSpare, writeWithSpare } from '../../machine/data-directory/spare-files.ts';
import { memberSchema } from './member.ts';

const identitySchema = z.strictObject({
  clusterId: z.string().regex(/^[0-9a-f]{32}$/),
  node: z.number().int().positive(),
  name: z.string(),
  region: z.string(),
  kind: z.enum(['voter', 'replica']),
  /** True on the node that founded the cluster. Its first start also creates the first Raft configuration. */
  founder: z.boolean(),
  /** The members when this node joined, through which it finds the cluster before it has any state. */
  contacts: z.array(memberSchema),
  /** The storage format as in `format.json`, unless it is 1. Older releases skip that file, but reject this field. */
  dataFormat: z.number().int().optional(),
});

/** The region of a founder, and of a join token without a region. */
export const DEFAULT_REGION = 'local';

/** A node's identity, which lasts as long as its data directory. */
export type Identity = z.infer<typeof identitySchema>;

const file = (dataDir: string) => join(dataDir, 'identity.json');

/** @throws StrongroomError `cluster.identity-invalid` */
export async function readIdentity(dataDir: string): Promise<Identity | undefined> {
  const refuse = (why: string, cause?: unknown, cure = 'restore the file from a copy') =>
    new StrongroomError(
      'cluster.identity-invalid',
      `Cannot read the identity in "${file(dataDir)}": ${why}; ${cure}`,
      { cause },
    );
  let text: string;
  try {
    text = await readWithSpare(dataDir, 'identity.json');
  } catch (error) {
    // Only a node without this file may found a cluster or join one.
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw refuse(
      String((error as Error).message),
      error,
      "make the node's user the owner of the file",
    );
  }
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw refuse('it is not JSON', error);
  }
  const result = identitySchema.safeParse(parsed);
  if (!result.success) throw refuse(result.error.issues[0]?.message ?? 'it is malformed');
  return result.data;
}

/** Writes the node's identity atomically, so a crash leaves either none or a whole one. */
export async function writeIdentity(dataDir: string, identity: Identity): Promise<void> {
  await writeWithSpare(dataDir, 'identity.json', `${JSON.stringify(identity, undefined, 2)}\n`);
}

export function newClusterId(): string {
  return hex(randomBytes(16));
}
