import type { LinkShape } from '../fault-controls.ts';

/** A link shape with all fields, which combines several layers. */
export interface WholeShape {
  readonly blocked: 'drop' | 'refuse' | undefined;
  readonly delayMs: number;
  readonly jitterMs: number;
  readonly lossRatio: number;
  readonly duplicateRatio: number;
  readonly reorderRatio: number;
  readonly corruptRatio: number;
  /** The bandwidth limit; infinite if there is none. */
  readonly bytesPerSecond: number;
}

/** Combines all layers of one direction. */
export function wholeOf(shapes: readonly LinkShape[]): WholeShape {
  const sum = (pick: (shape: LinkShape) => number | undefined) =>
    shapes.reduce((total, shape) => total + (pick(shape) ?? 0), 0);
  /** Combines independent probabilities. */
  const either = (pick: (shape: LinkShape) => number | undefined) =>
    1 - shapes.reduce((stored, shape) => stored * (1 - (pick(shape) ?? 0)), 1);
  const blocks = shapes.map((shape) => shape.blocked);
  return {
    blocked: blocks.includes('refuse') ? 'refuse' : blocks.includes('drop') ? 'drop' : undefined,
    delayMs: sum((shape) => shape.delayMs),
    jitterMs: sum((shape) => shape.jitterMs),
    lossRatio: either((shape) => shape.lossRatio),
    duplicateRatio: either((shape) => shape.duplicateRatio),
    reorderRatio: either((shape) => shape.reorderRatio),
    corruptRatio: either((shape) => shape.corruptRatio),
    bytesPerSecond: Math.min(
      ...shapes.map((one) => one.bytesPerSecond ?? Number.POSITIVE_INFINITY),
    ),
  };
}

/** Whether packets must be delayed or modified. Blocking and duplication do not need that. */
export function isHeld(shape: WholeShape): boolean {
  return (
    shape.delayMs + shape.jitterMs + shape.lossRatio + shape.reorderRatio + shape.corruptRatio >
      0 || Number.isFinite(shape.bytesPerSecond)
  );
}

/** The host at the other end of a cable, as seen from this one. */
export interface Peer {
  readonly address: string;
  readonly shape: WholeShape;
}

const PERCENT = 100;
const inPercent = (ratio: number) => `${Number((ratio * PERCENT).toFixed(4))}%`;

/**
 * Builds the firewall chains that block or duplicate outgoing packets. With the emulator, they also pass incoming
 * packets to it. `iptables-restore --noflush` applies all changes atomically.
 */
export function firewallRules(outgoing: readonly Peer[], held: readonly string[]): string {
  const cuts = outgoing.flatMap(({ address, shape }) => cut(address, shape.blocked));
  const doubles = outgoing.flatMap(({ address, shape }) => double(address, shape.duplicateRatio));
  const holds = held.map(
    (from) => `-A CHAOS-IN -s ${from} -j NFQUEUE --queue-num 0 --queue-bypass`,
  );
  return [
    '*mangle',
    ':CHAOS-IN -',
    ':CHAOS-TWICE -',
    ...holds,
    ...doubles,
    'COMMIT',
    '*filter',
    ':CHAOS-OUT -',
    ...cuts,
    'COMMIT',
    '',
  ].join('\n');
}

function cut(to: string, how: WholeShape['blocked']): readonly string[] {
  if (how === undefined) return [];
  const drop = `-A CHAOS-OUT -d ${to} -j DROP`;
  return how === 'refuse'
    ? [`-A CHAOS-OUT -d ${to} -p tcp -j REJECT --reject-with tcp-reset`, drop]
    : [drop];
}

function double(to: string, ratio: number): readonly string[] {
  if (ratio === 0) return [];
  const chance = `-m statistic --mode random --probability ${ratio.toFixed(6)}`;
  return [`-A CHAOS-TWICE -d ${to} ${chance} -j TEE --gateway ${to}`];
}

/** Runs once for each cable and sends every packet through the chains above. */
export const firewallSetup: readonly string[] = [
  '-t mangle -N CHAOS-IN',
  '-t mangle -I INPUT -j CHAOS-IN',
  '-t mangle -N CHAOS-TWICE',
  '-t mangle -I OUTPUT -j CHAOS-TWICE',
  '-N CHAOS-OUT',
  '-I OUTPUT -j CHAOS-OUT',
];

/** The only network device of a host's network container. */
const device = 'dev eth0';

/** Commands for `tc`. Each peer has a class whose packets netem delays. Other packets are sent at once. */
export const netemSetup: readonly string[] = [
  `qdisc replace ${device} root handle 1: htb default 1`,
];

/** Creates the class of one peer and routes its packets there. Numbers start at 0. */
export function netemClass(number: number, address: string): readonly string[] {
  const minor = minorOf(number);
  return [
    `class replace ${device} parent 1: classid 1:${minor} htb rate 100gbit quantum 60000`,
    `qdisc replace ${device} parent 1:${minor} handle ${minor}: netem`,
    `filter add ${device} parent 1: protocol ip prio ${number + 1} u32 match ip dst ${address}/32 flowid 1:${minor}`,
  ];
}

/** The delay of a reordered packet: long enough for later ones to overtake it on a link without delay. */
const REORDER_MS = 20;
/** Limit for waiting packets on a long and fast link, because netem's default limit would drop some. */
const WAITING_MAX = 50_000;

/**
 * Sets the netem options of that class. All options are included, because netem keeps the previous value of any that is
 * missing.
 */
export function netemChange(number: number, shape: WholeShape): string {
  const { delayMs, jitterMs, lossRatio, reorderRatio, corruptRatio, bytesPerSecond } = shape;
  // Netem sends a share of the packets at once and delays the others. On a link with delay, that share overtakes the
  // others. On a link without delay, all except the share to be reordered are sent at once and overtake it.
  const isHolding = reorderRatio > 0 && delayMs === 0;
  const atOnce = isHolding ? 1 - reorderRatio : reorderRatio;
  const words = [
    `limit ${WAITING_MAX}`,
    `delay ${isHolding ? REORDER_MS : delayMs}ms ${jitterMs}ms`,
    `loss ${inPercent(lossRatio)}`,
    `corrupt ${inPercent(corruptRatio)}`,
    `reorder ${inPercent(atOnce)}`,
    `rate ${Number.isFinite(bytesPerSecond) ? Math.round(bytesPerSecond * 8) : 0}bit`,
  ];
  const minor = minorOf(number);
  return `qdisc change ${device} parent 1:${minor} handle ${minor}: netem ${words.join(' ')}`;
}

/** Class numbers are hexadecimal, and the lower ones are taken. */
const minorOf = (number: number) => (number + 0x10).toString(16);

const ROWS = 64;
const WORDS = 8;
const WORD_BYTES = 8;
const MILLION = 1e6;

/** The last word of each row is a counter that only the emulator writes. */
const WRITTEN_BYTES = (WORDS - 1) * WORD_BYTES;

/** An empty table of `emulator/link-emulator.c`. */
export const emptyTable = (): Buffer => Buffer.alloc(ROWS * WORDS * WORD_BYTES);

/** Returns the bytes that describe one peer in that table, and their offset. */
export function tableRow(
  row: number,
  { address, shape }: Peer,
): { readonly at: number; readonly bytes: Buffer } {
  if (row >= ROWS) throw new RangeError(`The link emulator has ${ROWS} rows`);
  const bytes = Buffer.alloc(WRITTEN_BYTES);
  const words = [
    addressNumber(address),
    shape.delayMs * 1_000,
    shape.jitterMs * 1_000,
    shape.lossRatio * MILLION,
    shape.reorderRatio * MILLION,
    shape.corruptRatio * MILLION,
    Number.isFinite(shape.bytesPerSecond) ? shape.bytesPerSecond : 0,
  ];
  for (const [at, word] of words.entries())
    bytes.writeBigInt64LE(BigInt(Math.round(word)), at * WORD_BYTES);
  return { at: row * WORDS * WORD_BYTES, bytes };
}

/** @throws RangeError for anything other than an IPv4 address. */
export function addressNumber(address: string): number {
  const parts = address.split('.').map(Number);
  if (
    parts.length !== 4 ||
    !parts.every((part) => Number.isInteger(part) && part >= 0 && part < 256)
  )
    throw new RangeError(`"${address}" is not an IPv4 address`);
  return parts.reduce((number, part) => number * 256 + part, 0);
}
