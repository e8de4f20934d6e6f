import type { StrongroomClient } from '../../src/client/index.ts';
import type { DatabaseLogin } from './fault-controls.ts';

const CALL_MS = 5_000;

type Call = StrongroomClient['call'];

/** Ways to measure the effects of faults. None of them may read which faults the controls were asked for. */
export interface Instruments {
  /** Returns a function that calls this node only, in the root namespace. */
  readonly callAt?: (node: string) => Call;
  /** What has happened to the nodes' packets so far. */
  readonly traffic?: () => Promise<readonly LinkTraffic[]>;
  /** For nodes without an API: the error of the wall clock, and what the monotonic clock has gained. */
  readonly clockOf?: (node: string) => { readonly offsetMs: number; readonly gainMs: number };
  /** For nodes without an API: the syncs that they have timed. */
  readonly syncsOf?: (node: string) => Timing;
  readonly database?: ServiceSigns & { accepts(login: DatabaseLogin): Promise<boolean> };
  readonly agent?: ServiceSigns & { isOutOfSpace(): Promise<boolean> };
}

export interface ServiceSigns {
  isDown(): Promise<boolean>;
  /** Tries the route between it and the nodes. */
  isCutOff(): Promise<boolean>;
}

export interface Timing {
  readonly count: number;
  readonly totalMs: number;
}

export const noTraffic = () => ({
  packets: 0,
  bytes: 0,
  lost: 0,
  duplicated: 0,
  reordered: 0,
  corrupted: 0,
  delayedMs: 0,
  /** Time spent waiting for bandwidth. */
  pacedMs: 0,
});

export type Traffic = ReturnType<typeof noTraffic>;

/** The counters that a network has for one link. If it counts by node, both ends are that node. */
export interface LinkTraffic extends Readonly<Partial<Traffic>> {
  readonly from: string;
  readonly to: string;
  readonly packets: number;
}

/** Sends each call to one address, once. The node responds from its own state, so it needs no leader. */
export function callOnly(client: () => Promise<{ call: Call }>, address: string): Call {
  return async (operation, payload) =>
    (await client()).call(operation, payload, {
      address,
      attemptsMax: 1,
      timeoutMs: CALL_MS,
      consistency: { kind: 'eventual' },
    });
}
