import type { Random } from '../../../src/lib/index.ts';
import { noTraffic } from '../instruments.ts';
import type { LinkState } from './link-state.ts';

/** Linux retransmits a lost segment after at least this time, and doubles the time with each attempt. */
const RETRANSMIT_MS = 200;
/** Linux gives up a connection later than this, but no run could wait that long. */
const RETRANSMITS_MAX = 6;
const SEGMENT_BYTES = 1_448;
const DRAWS = 2 ** 32;

type Shaped = Extract<LinkState, { kind: 'shaped' }>;

/**
 * Returns when bytes that are sent now arrive over a shaped link, or undefined if they are lost so often that TCP gives
 * up the connection. Earlier bytes arrive at `lastDueAt`.
 * A proxy between two sockets cannot lose, repeat or reorder packets, because the system corrects all that before the
 * proxy sees it. The remaining effect of a loss is the wait for the retransmission, which also delays everything behind
 * it.
 */
export function arrival(
  state: Shaped,
  now: number,
  lastDueAt: number,
  bytes: number,
  random: Random,
  traffic = noTraffic(),
): number | undefined {
  const jitter = state.jitterMs * (2 * chance(random) - 1);
  const delayMs = Math.max(0, state.delayMs + jitter);
  const pacedMs = (bytes / state.bytesPerSecond) * 1_000;
  const waited = retransmits(state.lossRatio, bytes, random);
  traffic.delayedMs += delayMs;
  traffic.pacedMs += pacedMs;
  if (waited !== 0) traffic.lost += 1;
  if (waited === undefined) return undefined;
  return Math.max(now + delayMs, lastDueAt) + pacedMs + waited;
}

function retransmits(lossRatio: number, bytes: number, random: Random): number | undefined {
  if (lossRatio === 0) return 0;
  const isLost = () => chance(random) < ofAnySegment(lossRatio, bytes);
  let waited = 0;
  for (let count = 0; isLost(); count++) {
    if (count === RETRANSMITS_MAX) return undefined;
    waited += RETRANSMIT_MS * 2 ** count;
  }
  return waited;
}

/** Returns the bytes, sometimes with one flipped bit: an error that TCP's checksum did not detect. */
export function corrupted(chunk: Buffer, ratio: number, random: Random): Buffer {
  if (ratio === 0 || chunk.length === 0) return chunk;
  if (chance(random) >= ofAnySegment(ratio, chunk.length)) return chunk;
  const copy = Buffer.from(chunk);
  const at = random.below(copy.length);
  copy.writeUInt8(copy.readUInt8(at) ^ (1 << random.below(8)), at);
  return copy;
}

const ofAnySegment = (ratio: number, bytes: number) =>
  1 - (1 - ratio) ** Math.max(1, Math.ceil(bytes / SEGMENT_BYTES));

const chance = (random: Random) => random.below(DRAWS) / DRAWS;
