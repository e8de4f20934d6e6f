import { type Clock, StrongroomError } from '../../lib/index.ts';
import type { Revision } from '../../store/index.ts';
import {
  BACKUP_RECORD,
  type BackupOutcome,
  type BackupState,
  decodeBackupState,
  encodeBackupState,
  isDue,
} from '../cluster/records/backup-record.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';
import { isExtraDue } from './extra-backups.ts';

/** A node that is silent for this long loses the right to make the backup. It gives up by itself well before. */
export const TURN_LOST_MS = 60_000;
/** The leader has other work, so it makes a backup only if no other node has offered to for this long. */
const LEADER_WAITS_MS = 20_000;
const WRITE_MS = 15_000;

export interface BackupTurnsOptions {
  readonly records: Pick<SystemRecords, 'get' | 'revision' | 'write'>;
  readonly isLeader: () => boolean;
  /** The id of this node. */
  readonly self: number;
  readonly members: () => number;
  readonly clock: Clock;
}

/**
 * On the leader: lets one node at a time make a backup. The turn is replicated, so that the next leader knows it. The
 * time of the node's last message is not, so a new leader restarts the timeout.
 */
export class BackupTurns {
  readonly #options: BackupTurnsOptions;
  #heard = { turn: 0, atMs: 0 };
  /** Since when this node could have made a backup while it was the leader. */
  #ownSinceMs: number | undefined;

  constructor(options: BackupTurnsOptions) {
    this.#options = options;
  }

  /** @returns the id of the turn, or 0 if no backup is due or another node has the turn. */
  async begin(node: number, everyMs: number): Promise<number> {
    this.#requireLeader();
    const { clock, records } = this.#options;
    const { state, revision } = this.#read();
    const isScheduled = isDue(state, everyMs, clock.wallMs());
    const isFree =
      state.turn === undefined
        ? isScheduled || isExtraDue(records, state, clock.wallMs())
        : this.#isLost(state.turn.id);
    if (!isFree || !this.#isFor(node)) return 0;
    const id = state.turns + 1;
    const isExtra = !isScheduled && (state.turn === undefined || state.turn.isExtra === true);
    const turn = { id, node, startedAtMs: clock.wallMs(), ...(isExtra && { isExtra }) };
    if (!(await this.#write({ ...state, turns: id, turn }, revision))) return 0;
    this.#heard = { turn: id, atMs: clock.monotonicMs() };
    this.#ownSinceMs = undefined;
    return id;
  }

  /** Whether the present turn is for an extra backup. */
  get isExtra(): boolean {
    return this.#read().state.turn?.isExtra === true;
  }

  /** Records that the node is still working. @returns false if it has lost the turn and must stop. */
  beat(node: number, id: number): boolean {
    this.#requireLeader();
    const { turn } = this.#read().state;
    if (turn?.id !== id || turn.node !== node) return false;
    this.#heard = { turn: id, atMs: this.#options.clock.monotonicMs() };
    return true;
  }

  /** @returns false if the node had lost the turn. Nothing is recorded then. */
  async end(node: number, id: number, outcome: BackupOutcome): Promise<boolean> {
    this.#requireLeader();
    const { state, revision } = this.#read();
    if (state.turn?.id !== id || state.turn.node !== node) return false;
    const endedAtMs = this.#options.clock.wallMs();
    const after = afterTurn(state, { ...outcome, node, endedAtMs, attempt: id });
    if (await this.#write(after, revision)) return true;
    throw new StrongroomError(
      'store.conflict',
      'Cannot record the result of a backup: its record was changed at the same time',
    );
  }

  #read(): { readonly state: BackupState; readonly revision: Revision } {
    const record = this.#options.records.get(BACKUP_RECORD);
    return {
      state: decodeBackupState(record?.value),
      revision: record?.revision ?? (0 as Revision),
    };
  }

  #write(state: BackupState, revision: Revision): Promise<boolean> {
    return this.#options.records.write(
      new Map([[BACKUP_RECORD, encodeBackupState(state)]]),
      new Map([[BACKUP_RECORD, revision]]),
      AbortSignal.timeout(WRITE_MS),
    );
  }

  #isLost(id: number): boolean {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#heard.turn !== id) this.#heard = { turn: id, atMs: nowMs };
    return nowMs - this.#heard.atMs >= TURN_LOST_MS;
  }

  #isFor(node: number): boolean {
    const { self, members, clock } = this.#options;
    if (node !== self || members() === 1) return true;
    const nowMs = clock.monotonicMs();
    this.#ownSinceMs ??= nowMs;
    return nowMs - this.#ownSinceMs >= LEADER_WAITS_MS;
  }

  #requireLeader(): void {
    if (this.#options.isLeader()) return;
    throw new StrongroomError(
      'raft.not-leader',
      'Cannot assign the backup: another node is the leader',
    );
  }
}

function afterTurn(
  { turn, extra, ...before }: BackupState,
  last: NonNullable<BackupState['last']>,
): BackupState {
  const isProved = last.result === 'proved';
  const state = isProved ? { ...before, proved: last } : before;
  if (turn?.isExtra !== true)
    return { ...state, last, failures: last.result === 'failed' ? state.failures + 1 : 0 };
  const unproved = isProved ? 0 : (extra?.unproved ?? 0) + Number(last.name !== '');
  return { ...state, extra: { last, unproved } };
}
