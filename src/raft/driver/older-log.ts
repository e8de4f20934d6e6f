import { type Clock, Pacer, restMsFor, sleep } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { StateMachine } from './state-machine.ts';

/** The delay before the older segments are read, because a node that restarts has more urgent work first. */
const FIRST_REST_MS = 2_000;
/** The work per turn of the event loop. */
const WORK_MS = 5;
const CORE_SHARE = 1 / 4;

/** Reads the segments that a node skipped when it opened its log, while it already serves requests. */
export async function readOlderLog(options: {
  readonly raftLog: RaftLog;
  readonly stateMachine: StateMachine;
  readonly clock: Clock;
  readonly log: Logger;
  readonly onFailure: (error: unknown) => void;
}): Promise<void> {
  const { raftLog, stateMachine, clock, log, onFailure } = options;
  const { older } = raftLog;
  const wait = (ms: number) =>
    Promise.race([sleep(clock, ms), older.awaited.then(() => sleep(clock, 0))]);
  let pacer: Pacer | undefined;
  const begin = async () => {
    await wait(FIRST_REST_MS);
    pacer = new Pacer(clock, WORK_MS, (stepMs) => wait(restMsFor(stepMs, CORE_SHARE)));
  };
  const rest = () => (pacer === undefined ? begin() : pacer.pause());
  try {
    const damage = await raftLog.readOlder(rest, () =>
      stateMachine.persist(stateMachine.applied().index),
    );
    if (damage !== undefined)
      log.error(
        { code: 'raft.log-corrupt', damage },
        'A part of the Raft log that was applied long ago is damaged: it was set aside, and the state contains all of it',
      );
  } catch (error) {
    onFailure(error);
  }
}
