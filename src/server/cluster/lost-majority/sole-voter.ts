import { randomUUID } from 'node:crypto';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import * as z from 'zod';
import { type Clock, utf8Bytes, utf8Text, writeAtomically } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { type Disk, type LogIndex, makeSoleVoter, type NodeId } from '../../../raft/index.ts';
import { encodeTransaction, type Store } from '../../../store/index.ts';
import { encodeNotice, noticeRecord } from '../records/end-notice.ts';
import { type Identity, readIdentity, writeIdentity } from '../records/identity.ts';
import {
  encodeMember,
  grantedHostsRecord,
  type Members,
  memberRecord,
  NEXT_NODE_RECORD,
} from '../records/members.ts';
import { isSalvaged, readSalvageMark, SALVAGE_RECORD } from '../records/salvage-mark.ts';
import { encodeJson, type SystemRecords, systemWrites } from '../records/system-records.ts';
import {
  firstRevisionOf,
  jumpFrom,
  RECOVERIES_RECORD,
  readRecoveries,
  recoveriesSchema,
} from './recoveries.ts';

/** Nodes that joined in the lost writes have valid certificates. Their ids are skipped, and so count as removed. */
const NODE_IDS_SKIPPED = 100;

const THIS_PROCESS = randomUUID();

const noteSchema = z.object({
  gone: z.array(z.number().int().positive()),
  /** The recoveries that the node knew of, including those that had not reached its state. */
  earlier: recoveriesSchema.default([]),
  /** The process that the operator asked. Absent once the recovery has begun to change the disk. */
  process: z.string().optional(),
  /** Whether the node was a read replica before the request. */
  wasReplica: z.boolean().optional(),
  /** The revision of the state at that beginning. */
  begunAt: z.number().optional(),
});
type Note = z.infer<typeof noteSchema>;
const noteFile = (dataDir: string) => join(dataDir, 'sole-voter.json');

interface SoleVoterOptions {
  readonly dataDir: string;
  readonly identity: Pick<Identity, 'clusterId' | 'node'>;
  readonly groupId: number;
  readonly disk: Disk;
  readonly sidecarDisk: Disk;
  readonly store: Store;
  readonly records: Pick<SystemRecords, 'get'>;
  readonly members: Pick<Members, 'get' | 'reload'>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** Requests that a node becomes the only voter when it restarts in this process. */
export function wantSoleVoter(dataDir: string, note: Note): Promise<void> {
  return writeNote(dataDir, { ...note, process: THIS_PROCESS });
}

async function writeNote(dataDir: string, note: Note): Promise<void> {
  await writeAtomically(noteFile(dataDir), `${JSON.stringify(note)}\n`, 0o600);
}

/**
 * Withdraws a request whose process ended before the recovery changed the disk. The other voters may have come back
 * since, so the operator has to decide again. Call it before the node reads its identity.
 */
export async function withdrawOutdatedRecovery(dataDir: string): Promise<void> {
  const note = await readNote(dataDir);
  if (note?.process === undefined || note.process === THIS_PROCESS) return;
  const identity = note.wasReplica === true ? await readIdentity(dataDir) : undefined;
  if (identity !== undefined) await writeIdentity(dataDir, { ...identity, kind: 'replica' });
  await forgetSoleVoter(dataDir);
}

/** Withdraws the request to become the only voter, if there is one. */
export async function forgetSoleVoter(dataDir: string): Promise<void> {
  await rm(noteFile(dataDir), { force: true });
}

/** Makes this node the only voter before Raft starts, if that was requested. @returns whether it was */
export async function becomeSoleVoter(options: SoleVoterOptions): Promise<boolean> {
  const { dataDir, store, records } = options;
  const note = await dueRecovery(dataDir, records);
  if (note === undefined) return false;
  const { removed } = store.applied().membership;
  const isOut = (node: number) =>
    removed.includes(node as NodeId) && records.get(noticeRecord(node)) !== undefined;
  // After a crash, the note may be there although the state has the recovery.
  if (isSalvaged(records) || !note.gone.every(isOut)) await beginHistory(options, note);
  await forgetSoleVoter(dataDir);
  return true;
}

export async function isRecoveryDue(
  dataDir: string,
  records: SoleVoterOptions['records'],
): Promise<boolean> {
  return (await dueRecovery(dataDir, records)) !== undefined;
}

async function dueRecovery(
  dataDir: string,
  records: SoleVoterOptions['records'],
): Promise<Note | undefined> {
  if (readSalvageMark(records)?.isAlone !== true) return await readNote(dataDir);
  return { gone: [], earlier: readRecoveries(records) };
}

async function readNote(dataDir: string): Promise<Note | undefined> {
  try {
    return noteSchema.parse(JSON.parse(await readFile(noteFile(dataDir), 'utf8')));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}

/** Stores the first entry of the new history: see `recoveries.ts`. */
async function beginHistory(
  options: SoleVoterOptions,
  { gone, earlier, begunAt }: Note,
): Promise<void> {
  const { identity, groupId, store, records, members, clock, log } = options;
  const node = identity.node as NodeId;
  const self = members.get(node);
  const missed = earlier.filter(({ firstRevision }) => firstRevision > store.revision);
  const lost = [...gone, ...missed.flatMap((recovery) => recovery.gone)];
  await writeNote(options.dataDir, { gone, earlier, begunAt: begunAt ?? store.revision });
  const { committed, term, membership } = await makeSoleVoter({
    ...options,
    identity: { clusterId: identity.clusterId, groupId, node },
    stateMachine: store,
    gone: lost as NodeId[],
  });
  const index = jumpFrom(Math.max(store.revision, firstRevisionOf(earlier)), node) as LogIndex;
  // An attempt that crashed may have applied entries that were never committed.
  const forkRevision = readSalvageMark(records)?.forkRevision ?? begunAt ?? committed;
  const recovery = { node, forkRevision, firstRevision: index, gone };
  const changes = new Map<string, Uint8Array | undefined>();
  changes.set(SALVAGE_RECORD, undefined);
  changes.set(RECOVERIES_RECORD, encodeJson([...earlier, recovery]));
  if (self !== undefined) changes.set(memberRecord(node), encodeMember({ ...self, kind: 'voter' }));
  const nextNode = records.get(NEXT_NODE_RECORD);
  if (nextNode !== undefined) {
    const skipped = NODE_IDS_SKIPPED * (1 + missed.length);
    changes.set(NEXT_NODE_RECORD, utf8Bytes(String(Number(utf8Text(nextNode.value)) + skipped)));
  }
  for (const voter of lost) {
    changes.set(memberRecord(voter), undefined);
    changes.set(grantedHostsRecord(voter), undefined);
    changes.set(noticeRecord(voter), encodeNotice({ atMs: clock.wallMs() }));
  }
  const data = encodeTransaction({ reads: [], writes: systemWrites(changes) });
  await store.jumpTo({ index, term, kind: 'command', data }, membership);
  await members.reload();
  log.warn({ gone, from: committed, to: index, term }, 'This node is now the only voter');
}
