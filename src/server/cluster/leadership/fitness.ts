import type { FileSink } from '../../../plugins/audit-sinks/index.ts';
import type { Seal } from '../../../seal/index.ts';
import { sinksThatCount } from '../../../vault/index.ts';
import type { NodeReport } from '../peers/peer-request.ts';
import { isNewerBuild } from '../upgrades/newer-build.ts';

/** Why a voter could lead but answer no requests, so that another one should lead. */
export interface Unfitness {
  readonly because: string;
  /** How long the fault may last before anything is done about it. */
  readonly graceMs: number;
  /** Set if only seal-wrapped mounts fail, so that only a voter that opens these is better. */
  readonly isForSealWrap?: boolean;
}

type SinkState = Pick<FileSink, 'name' | 'isHealthy' | 'isSynced'>;

/** How long a leader may be sealed. A node that starts unseals well within this time. */
const SEALED_GRACE_MS = 1_000;
/** How long a leader's audit log may fail. A sink retries every quarter of a second. */
const AUDIT_GRACE_MS = 500;
/** How long a leader's clock may be wrong. If the other clocks have jumped too, they confirm it within this time. */
const CLOCK_GRACE_MS = 1_000;
/** How long a leader's seal-wrapped mounts may be closed. An HSM opens a new key well within this time. */
const SEAL_WRAP_GRACE_MS = 5_000;

export const SEAL_WRAP_CLOSED =
  'it cannot decrypt the seal-wrapped mounts: no HSM has unwrapped their key for it';

/** Why this node can record no request, and so answers none; empty if it can. */
export function auditFailure(sinks: readonly SinkState[]): string {
  const needed = sinksThatCount(sinks);
  if (needed.length === 0 || needed.some((sink) => sink.isHealthy)) return '';
  const names = needed.map(({ name }) => `"${name}"`).join(', ');
  return `it refuses every request: its audit log cannot be written (${names})`;
}

/** The reason that a node reports while it accepts no new data. */
export function noSpaceReason(lack: string): string {
  return `it refuses writes that add data: ${lack}`;
}

/** Why this node should not lead. If a cluster is sealed by hand or not initialised, no other node could do better. */
export function unfitness(
  seal: Pick<Seal, 'state' | 'status' | 'sealWrapState'>,
  sinks: readonly SinkState[],
  lack?: string,
  clockFault = '',
): Unfitness | undefined {
  if (seal.state() !== 'unsealed') {
    const { initialized, manuallySealed } = seal.status();
    if (!initialized || manuallySealed) return undefined;
    return { because: 'it is sealed', graceMs: SEALED_GRACE_MS };
  }
  const because = auditFailure(sinks);
  if (because !== '') return { because, graceMs: AUDIT_GRACE_MS };
  if (lack !== undefined) return { because: noSpaceReason(lack), graceMs: 0 };
  if (clockFault !== '') return { because: clockFault, graceMs: CLOCK_GRACE_MS };
  if (seal.sealWrapState() !== 'closed') return undefined;
  return { because: SEAL_WRAP_CLOSED, graceMs: SEAL_WRAP_GRACE_MS, isForSealWrap: true };
}

/** Why the node that sent this report does not serve; empty if it does. */
export function whyUnfit({ healthy, reason, seal }: NodeReport): string {
  if (!healthy) return reason;
  if (seal.state === 'unsealed') return '';
  return seal.reason === '' ? 'it is sealed' : `it is sealed: ${seal.reason}`;
}

/** Whether the node that sent this report could serve as the leader. */
export function isFit(report: NodeReport): boolean {
  return report.healthy && report.seal.state === 'unsealed';
}

/**
 * The fit voter, not `except`, with the least to catch up. Those that open the seal-wrapped mounts come first, then
 * those with the newest build, and then the `preferred` ones.
 */
export function bestOf(
  reports: Iterable<NodeReport | undefined>,
  voters: readonly number[],
  except: number,
  preferred: readonly number[] = [],
): NodeReport | undefined {
  let best: NodeReport | undefined;
  for (const report of reports) {
    if (report === undefined || !isFit(report)) continue;
    if (report.node === except || !voters.includes(report.node)) continue;
    if (best === undefined || isBetter(report, best, preferred)) best = report;
  }
  return best;
}

function isBetter(one: NodeReport, other: NodeReport, preferred: readonly number[]): boolean {
  if (opensSealWrapped(one) !== opensSealWrapped(other)) return opensSealWrapped(one);
  if (isNewerBuild(one, other)) return true;
  if (isNewerBuild(other, one)) return false;
  const isPreferred = preferred.includes(one.node);
  return isPreferred === preferred.includes(other.node) ? one.applied > other.applied : isPreferred;
}

export function opensSealWrapped({ details }: NodeReport): boolean {
  return details.isSealWrapClosed !== true;
}
