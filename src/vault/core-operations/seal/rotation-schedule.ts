import { type Clock, DAY_MS, invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { Duty } from '../../plugin/plugin.ts';
import { SingleRecord } from '../../records/single-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { StorageAccess } from '../../storage/storage-access.ts';
import type { TransactionRunner } from '../../storage/transaction-runner.ts';
import type { SealControls } from './seal-controls.ts';

/** The shortest rotation interval, as in Vault, because each rotation encrypts everything again. */
const INTERVAL_MS_MIN = DAY_MS;
const INTERVAL_MS_MAX = 3650 * DAY_MS;
/** Time until the next attempt, if an epoch could not be added. */
const RETRY_MS = 600_000;
const WRITE_MS = 30_000;

/** How often the keyring gets a new epoch automatically. Absent: never. */
interface Schedule {
  readonly intervalMs: number;
  /** Start of the present interval, unless someone has rotated the keyring since. */
  readonly fromMs: number;
}

const setting = new SingleRecord<Schedule>('rotation');

export interface ScheduleDeps {
  readonly storage: StorageAccess;
  readonly runner: Pick<TransactionRunner, 'run'>;
  readonly clock: Pick<Clock, 'wallMs' | 'jump'>;
}

const intervalMs = {
  type: 'uint64',
  about: 'How often it is rotated; at least a day; 0: only on request',
} as const;

export function scheduleOperations(): readonly Operation[] {
  const shared = {
    pathTemplate: 'sys/rotate/config',
    alsoAt: ['sys/rotate/keyring/config'],
    needsSudo: () => true,
    rootNamespaceOnly: true,
  } as const;
  return [
    defineOperation({
      ...shared,
      name: 'seal.getRotationSchedule',
      summary: 'Shows how often the keyring is rotated automatically',
      capability: 'read',
      request: message('SealRotationScheduleRequest', {}),
      response: { revision, intervalMs },
      run: {
        kind: 'read',
        handle: ({ storage }) => ({ intervalMs: setting.read(storage)?.intervalMs ?? 0 }),
      },
    }),
    defineOperation({
      ...shared,
      name: 'seal.putRotationSchedule',
      summary: 'Sets how often the keyring is rotated automatically',
      capability: 'update',
      setting: {},
      request: {
        intervalMs: {
          ...intervalMs,
          inRules: { sentAt: 'enabled', sentValue: (ms: number) => (ms === 0 ? false : undefined) },
        },
      },
      response: { revision },
      run: {
        kind: 'write',
        handle({ storage, nowMs }, request) {
          if (request.intervalMs === 0) setting.delete(storage);
          else if (request.intervalMs < INTERVAL_MS_MIN || request.intervalMs > INTERVAL_MS_MAX)
            throw invalidRequest(
              'interval must be greater or equal to 24h0m0s, and at most ten years',
            );
          else setting.put(storage, { intervalMs: request.intervalMs, fromMs: nowMs });
          return {};
        },
      },
    }),
  ];
}

/**
 * Rotates the keyring when this is due. The start of the next interval is written first, so a leader that fails in
 * between skips one rotation. In the other order, each new leader could rotate again.
 */
export function rotationDuty(
  seal: Pick<SealControls, 'keyStatus' | 'rotateKeyring'>,
  { storage, runner, clock }: ScheduleDeps,
): Duty {
  const note = async (schedule: Schedule, fromMs: number): Promise<boolean> => {
    const signal = AbortSignal.timeout(WRITE_MS);
    const outcome = await runner.run(
      (tx) => {
        // Someone has changed the schedule meanwhile.
        if (setting.read(tx)?.fromMs !== schedule.fromMs) return false;
        setting.put(tx, { ...schedule, fromMs });
        return true;
      },
      { signal },
    );
    return outcome.kind === 'done' && outcome.result;
  };
  return {
    name: 'keyring-rotation',
    async run() {
      const schedule = readSchedule(storage);
      if (schedule === undefined || clock.jump?.() !== undefined) return;
      const nowMs = clock.wallMs();
      // A time far in the future is from a wrong clock, and must not stop rotations until then.
      const isOver = (fromMs: number) => Math.abs(nowMs - fromMs) >= schedule.intervalMs;
      if (!isOver(schedule.fromMs)) return;
      const { installedAtMs = 0 } = await seal.keyStatus();
      // A manual rotation postpones the automatic one.
      const isDue = isOver(installedAtMs);
      const next = { ...schedule, fromMs: isDue ? nowMs : installedAtMs };
      if (!(await note(schedule, next.fromMs)) || !isDue) return;
      try {
        await seal.rotateKeyring();
      } catch (error) {
        await note(next, nowMs - schedule.intervalMs + RETRY_MS);
        throw error;
      }
    },
  };
}

/** When the epoch has lasted one interval; 0 without a schedule. Failed attempts move `fromMs`, but not this time. */
export function rotationDueMs(storage: StorageView, installedAtMs: number): number {
  const schedule = setting.read(storage);
  return schedule === undefined ? 0 : (installedAtMs || schedule.fromMs) + schedule.intervalMs;
}

function readSchedule(storage: StorageAccess): Schedule | undefined {
  using view = storage.view();
  return setting.read(view);
}
