/**
 * An orchestrator, such as Kubernetes with our chart, starts and stops numbered nodes without knowing about Raft. A file
 * tells the nodes how many it wants. docs/design/orchestrators.md explains why acting on that file is safe.
 */
import { lookup } from 'node:dns/promises';
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import * as z from 'zod';
import { jsonObjectIn, StrongroomError } from '../../lib/index.ts';
import { hostOf } from '../cluster/certificates/index.ts';
import type { NodeReport } from '../cluster/peers/peer-request.ts';
import type { Member } from '../cluster/records/member.ts';
import { readNamedFile } from '../config/index.ts';

/** How many numbers beyond each count may still have a node that waits to stop. */
const UNLISTED_MAX = 4;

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
  const counts = await readCounts(file);
  return members.filter(({ peerAddress }) =>
    counts.some(([pattern, count]) => numberIn(peerAddress, pattern) >= count),
  );
}

/** The hosts with the next numbers after the wanted ones. There are none without a file, as after a rollback. */
export async function unlistedHosts(): Promise<string[]> {
  const file = wantedMembersFile();
  if (file === undefined || !existsSync(file)) return [];
  return (await readCounts(file)).flatMap(([pattern, count]) =>
    Array.from({ length: UNLISTED_MAX }, (_, at) => hostOf(pattern.replace('*', `${count + at}`))),
  );
}

/** Whether a host is a name that resolves, as that of a pod does while the pod exists. An IP address proves nothing. */
export async function isResolvable(host: string): Promise<boolean> {
  return isIP(host) === 0 && (await lookup(host).catch(() => undefined)) !== undefined;
}

async function readCounts(file: string): Promise<[pattern: string, count: number][]> {
  const text = await readNamedFile(file, 'the wanted members');
  const { data: counts } = countsSchema.safeParse(jsonObjectIn(text));
  if (counts === undefined)
    throw new StrongroomError(
      'config.invalid',
      `Cannot use the wanted members in ${file}: write a JSON object such as {"vault-*.example.org:8201": 3}`,
    );
  return Object.entries(counts);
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
