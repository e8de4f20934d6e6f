/**
 * An orchestrator, such as Kubernetes with our chart, starts and stops numbered nodes without knowing about Raft. A file
 * tells the nodes how many it wants. docs/design/orchestrators.md explains why acting on that file is safe.
 */
import * as z from 'zod';
import { jsonObjectIn, StrongroomError } from '../../lib/index.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import type { Member } from '../cluster/records/member.ts';
import { readNamedFile } from '../config/index.ts';

/** The wanted number of nodes by their peer address, in which "*" stands for a node's number, from 0. */
const countsSchema = z.record(z.string().regex(/^[^*]+\*[^*]+$/), z.int().min(0));

/** It is named by a variable, because older releases would reject an unknown setting from the same chart. */
export const wantedMembersFile = (): string | undefined =>
  process.env['STRONGROOM_MEMBERS_FILE'] || undefined;

/**
 * Returns the members whose number is too high. Members with other addresses belong to somebody else.
 * @throws StrongroomError `config.unreadable`, `config.invalid`
 */
export async function surplusOf(members: readonly Member[], file: string): Promise<Member[]> {
  const text = await readNamedFile(file, 'the wanted members');
  const { data: counts } = countsSchema.safeParse(jsonObjectIn(text));
  if (counts === undefined)
    throw new StrongroomError(
      'config.invalid',
      `Cannot use the wanted members in ${file}: write a JSON object such as {"vault-*.example.org:8201": 3}`,
    );
  return members.filter(({ peerAddress }) =>
    Object.entries(counts).some(([pattern, count]) => numberIn(peerAddress, pattern) >= count),
  );
}

/** @returns -1 if the address does not match. */
function numberIn(address: string, pattern: string): number {
  const [before = '', after = ''] = pattern.split('*');
  const digits = address.slice(before.length, -after.length);
  return /^\d+$/.test(digits) && address === before + digits + after ? Number(digits) : -1;
}

/** Whether others can count on a voter. */
export const supportsMajority = (report: NodeReport | undefined): boolean =>
  isCurrentVoter(report) && report?.details.stopPhase !== 'leaving';

/** Whether a voter helps to commit entries now. A sealed one does, too. */
export function isCurrentVoter(report: NodeReport | undefined): boolean {
  if (report === undefined) return false;
  const { role, leader, lagMs, details } = report;
  const isCurrent = leader !== 0 && lagMs === 0 && details.completeAtMs !== 0;
  return isCurrent && (role === 'leader' || role === 'follower');
}

export const isMajority = (some: readonly unknown[], all: readonly unknown[]): boolean =>
  2 * some.length > all.length;
