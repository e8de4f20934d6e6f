import { existsSync, readFileSync } from 'node:fs';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import {
  type Cancellation,
  StrongroomError,
  withTimeout,
  writeAtomically,
} from '../../../lib/index.ts';
import { tlsPaths } from '../../cluster/certificates/index.ts';
import { NOTICE_HEADER } from '../../cluster/records/end-notice.ts';
import type { Member } from '../../cluster/records/member.ts';
import { removed } from '../../cluster/records/members.ts';
import { auditSeedFile } from '../../machine/data-directory/audit-seed-file.ts';

const QUERY_MS = 1_000;

export const removalNoteFile = (dataDir: string) => join(dataDir, 'removed.json');

/** Whether a request failed because the other node refused this one as removed. */
const isRefusedAsRemoved = (error: unknown) =>
  headerOf(error, 'strongroom-code') === 'cluster.removed';

/** Reads a metadata header from another node's refusal. */
function headerOf(error: unknown, name: string): unknown {
  const cause = error instanceof StrongroomError ? error.cause : undefined;
  const { metadata } = (cause ?? {}) as { readonly metadata?: { get(name: string): unknown[] } };
  return metadata?.get(name)[0];
}

/**
 * Asks the other voters whether this node was removed. More than half of them must confirm it, so that one node that
 * lies cannot shut down the others. If any voter still accepts this node, it was not removed.
 */
export async function confirmRemoval(
  self: number,
  members: readonly Member[],
  query: (node: number, signal: Cancellation) => Promise<unknown>,
  signal: Cancellation,
): Promise<boolean> {
  const voters = members.filter(({ node, kind }) => node !== self && kind === 'voter');
  using limit = withTimeout(signal, QUERY_MS);
  let answered = 0;
  const queries = voters.map(async ({ node }) => {
    try {
      await query(node, limit);
    } catch (error) {
      if (isRefusedAsRemoved(error)) answered += 1;
      throw error;
    }
  });
  const isMember = await Promise.any(queries).then(
    () => true,
    () => false,
  );
  return !isMember && answered > voters.length / 2;
}

/**
 * Asks the other members whether this node was written off. One proof is enough, no matter what the others say, because
 * nodes that were lost together do not know about it. A voter also asks read replicas, because one of them may lead now.
 *
 * @param isProof whether a notice is signed by this cluster's CA and about this node.
 */
export async function confirmWriteOff(
  self: number,
  members: readonly Member[],
  query: (node: number, signal: Cancellation) => Promise<unknown>,
  isProof: (notice: string) => boolean,
  signal: Cancellation,
): Promise<boolean> {
  using limit = withTimeout(signal, QUERY_MS);
  const isVoter = members.some(({ node, kind }) => node === self && kind === 'voter');
  const queries = members
    .filter(({ node, kind }) => node !== self && (isVoter || kind === 'voter'))
    .map(async ({ node }) => {
      const refusal = await query(node, limit).then(
        () => undefined,
        (error: unknown) => error,
      );
      const notice = headerOf(refusal, NOTICE_HEADER);
      if (typeof notice !== 'string' || !isProof(notice)) throw refusal;
    });
  return Promise.any(queries).then(
    () => true,
    () => false,
  );
}

/**
 * Retires a removed node for good. Its keys are deleted, so that it cannot act for itself or the cluster, and it can
 * neither start nor unseal again. Its state stays as ciphertext, for later investigation.
 */
export async function retire(dataDir: string, node: number): Promise<void> {
  const note = removalNoteFile(dataDir);
  await writeAtomically(note, `${JSON.stringify({ node })}\n`, 0o600).catch((error: unknown) => {
    // Two parts of a node may notice the removal at the same moment, and either's note is good.
    if (!existsSync(note)) throw error;
  });
  const { folder, ca } = tlsPaths(dataDir);
  const others = await readdir(folder).catch(() => []);
  const seed = auditSeedFile(dataDir);
  // An interrupted write leaves a file next to the one that it should replace. It contains a key, too.
  for (const file of [...others.map((name) => join(folder, name)), seed, `${seed}.new`]) {
    if (file !== ca) await rm(file, { recursive: true, force: true });
  }
}

/** @throws StrongroomError `cluster.removed` for the data directory of a node that was retired. */
export function refuseRetired(dataDir: string): void {
  if (!existsSync(removalNoteFile(dataDir))) return;
  const { node } = JSON.parse(readFileSync(removalNoteFile(dataDir), 'utf8')) as {
    readonly node: number;
  };
  throw removed(node);
}
