import {
  type Clock,
  type ClockJump,
  deferred,
  type Timer,
  type UndecidedJump,
} from '../../../lib/index.ts';

/** Clocks that differ by no more than this agree, and a smaller step is an ordinary correction. */
const APART_MS = 30_000;
/** How long a jump stays in doubt if no steady clock confirms it. */
export const DOUBT_MS = 15 * 60_000;
/** A start this long after the node last noted the time counts as a jump. */
const OFF_MS = 3_600_000;
/** Smaller changes between the machine's two clocks are rounding. */
const STEP_MS_MIN = 50;

/**
 * The standing of a clock as a reference for others. `steady`: the voters have confirmed it, and it has not jumped since. `started`:
 * nobody has confirmed it yet. `doubted`: it has jumped lately, or the voters contradict it.
 */
export type ClockStanding = 'steady' | 'started' | 'doubted';

/** The clock of a voter's machine. */
export interface ClockReading {
  /** Its wall time minus the monotonic time of this process. */
  readonly leadMs: number;
  readonly standing: ClockStanding;
}

export interface Voters {
  readonly count: number;
  readonly includesSelf: boolean;
}

interface Doubt {
  readonly steadyLeadMs: number;
  readonly landedAtMs: number;
  /** In monotonic time. */
  readonly untilMs: number;
  /** The jump happened while the node was off, so no monotonic clock speaks against it. */
  readonly isOfStart: boolean;
}

/**
 * The time that a node acts on. It is the machine's, unless that has jumped or the voters contradict it. Then it is
 * counted on with the monotonic clock, from the last time that held. Each reading checks this, so no code ever sees a
 * jump before the voters have confirmed it, unless the node is isolated from them.
 * `docs/design/cluster-time.md` has the rules and their reasons.
 */
export class ClusterClock implements Clock {
  /** The voters that can confirm a jump. Undefined while they are unknown, and in a worker, which follows its main process. */
  voters: () => Voters | undefined = () => undefined;
  readonly #machine: Clock;
  /** The time in use minus the monotonic time. */
  #leadMs: number;
  /** The lead of the machine's clock when it was last in use, or judged by the voters. */
  #judgedLeadMs: number;
  /** The lead of the machine's clock after its last step. */
  #seenLeadMs: number;
  /** The sum of the steps that may have been suspensions. */
  #skippedMs = 0;
  #isIsolated = false;
  #unjudgedMs = 0;
  /** The values of an earlier process, without `#skippedMs`, until they are used or the voters decide. */
  #resumed: { readonly leadMs: number; readonly unjudgedMs: number } | undefined;
  #undecidedSinceMs: number | undefined;
  #doubt: Doubt | undefined;
  #isConfirmed = false;
  /** The monotonic time since which no voter has said anything about the time in use. */
  #unconfirmedSinceMs: number | undefined;
  #moves = 0;
  readonly #compared = deferred<void>();

  /** @param notedMs the last time that this node noted before it was stopped. */
  constructor(machine: Clock, notedMs?: number) {
    this.#machine = machine;
    const [wallMs, monotonicMs] = [machine.wallMs(), machine.monotonicMs()];
    this.#leadMs = wallMs - monotonicMs;
    this.#judgedLeadMs = this.#leadMs;
    this.#seenLeadMs = this.#leadMs;
    if (notedMs === undefined || Math.abs(wallMs - notedMs) < OFF_MS) return;
    this.#doubt = {
      steadyLeadMs: notedMs - monotonicMs,
      landedAtMs: wallMs,
      untilMs: monotonicMs + DOUBT_MS,
      isOfStart: true,
    };
  }

  monotonicMs(): number {
    return this.#machine.monotonicMs();
  }

  after(delayMs: number, callback: () => void): Timer {
    return this.#machine.after(delayMs, callback);
  }

  wallMs(): number {
    const wallMs = this.#machine.wallMs();
    const monotonicMs = this.#machine.monotonicMs();
    const leadMs = wallMs - monotonicMs;
    if (Math.abs(leadMs - this.#seenLeadMs) >= STEP_MS_MIN) this.#stepTo(leadMs);
    if (this.#isIsolated) return Math.round(monotonicMs + this.#leadMs);
    if (agree(leadMs, this.#leadMs)) this.#leadMs = leadMs;
    else if (isAlone(this.voters())) this.#moveTo(leadMs);
    else return Math.round(monotonicMs + this.#leadMs);
    this.#noteJudged(leadMs);
    return wallMs;
  }

  undecidedJump(): UndecidedJump | undefined {
    this.wallMs();
    const aheadMs = Math.round(this.#machineLeadMs() - this.#judgedLeadMs);
    // A worker learns late that the isolation has ended, so it leaves issuing to its main process.
    const awaitsVoters =
      this.unjudgedMs > 0 && (!this.#isIsolated || this.voters()?.includesSelf !== false);
    if (aheadMs <= APART_MS && !awaitsVoters) return undefined;
    this.#undecidedSinceMs ??= this.monotonicMs();
    return { aheadMs: Math.max(0, aheadMs), sinceMs: this.#undecidedSinceMs };
  }

  jump(): ClockJump | undefined {
    this.wallMs();
    const doubt = this.#openDoubt();
    if (doubt === undefined) return undefined;
    const steadyMs = Math.round(this.monotonicMs() + doubt.steadyLeadMs);
    return { steadyMs, landedAtMs: doubt.landedAtMs };
  }

  /** The time of this machine, right or wrong. */
  machineMs(): number {
    return this.#machine.wallMs();
  }

  /** The monotonic time plus every step that may have been a suspension. */
  elapsedMs(): number {
    this.wallMs();
    return this.monotonicMs() + this.#skippedMs;
  }

  /** How far the time in use may be ahead, because of steps that it followed in isolation; 0 up to 30 seconds. */
  get unjudgedMs(): number {
    return agree(this.#unjudgedMs, 0) ? 0 : Math.round(this.#unjudgedMs);
  }

  get isIsolated(): boolean {
    return this.#isIsolated;
  }

  /**
   * Call it when the node begins or ends to serve without the voters. Meanwhile nobody can judge a step, so the time in
   * use is the latest that it may be: it follows each step ahead at once, and none back. A voter is never isolated,
   * because it may lead next, and would then write by that time.
   */
  setIsolated(lacksVoters: boolean): void {
    const isIsolated = lacksVoters && this.voters()?.includesSelf !== true;
    if (isIsolated === this.#isIsolated) return;
    this.wallMs();
    this.#isIsolated = isIsolated;
    if (!isIsolated) return;
    this.#unconfirmedSinceMs = undefined;
    this.#undecidedSinceMs = undefined;
    this.#skip(skippedBy(this.#judgedLeadMs, this.#seenLeadMs, this.#leadMs));
    this.#useResumed();
  }

  /** Continues the time of an earlier process if this one is isolated before the voters have confirmed its time. */
  resume(wallMs: number, unjudgedMs: number): void {
    if (this.#isConfirmed) return;
    this.#resumed = { leadMs: wallMs - this.elapsedMs(), unjudgedMs: unjudgedMs - this.#skippedMs };
    if (this.#isIsolated) this.#useResumed();
  }

  /** The argument of a worker's `follow`. An isolated node ignores small steps back, too, so they count here. */
  offsetMs(): number {
    const errorMs = this.errorMs();
    return this.#isIsolated ? Math.round(this.#seenLeadMs - this.#leadMs) : errorMs;
  }

  /** How far the machine's clock is ahead of the time in use, in whole seconds; 0 while it is in use itself. */
  errorMs(): number {
    this.wallMs();
    const errorMs = this.#machineLeadMs() - this.#leadMs;
    return agree(errorMs, 0) ? 0 : Math.round(errorMs / 1000) * 1000;
  }

  /** Counts the jumps of the time in use. */
  get moves(): number {
    return this.#moves;
  }

  standing(): ClockStanding {
    if (this.errorMs() !== 0 || this.#openDoubt()?.isOfStart === false) return 'doubted';
    return this.#isConfirmed && this.#doubt === undefined ? 'steady' : 'started';
  }

  /**
   * Chooses the time from the clocks of the other voters that have answered.
   * @param leads a leader never follows a jump that no other clock confirms, because its machine cannot have slept for long.
   * @returns whether they decided it.
   */
  compare(others: readonly ClockReading[], leads = false): boolean {
    const voters = this.voters();
    if (voters === undefined) return false;
    const own = { leadMs: this.#machineLeadMs(), standing: this.standing() };
    const chosen = chosenAmong(own, others, voters);
    if (chosen === undefined) {
      if (!leads && !this.#isIsolated) this.#followIfUnconfirmed(others);
      this.#keepDoubtIfContradicted(others);
      return false;
    }
    this.#unconfirmedSinceMs = undefined;
    this.#resumed = undefined;
    this.#moveTo(chosen.leadMs);
    this.#unjudgedMs = 0;
    this.#noteJudged(own.leadMs);
    const agreeing = others.filter(({ leadMs }) => agree(leadMs, chosen.leadMs));
    const has = (wanted: ClockStanding) => agreeing.some(({ standing }) => standing === wanted);
    // Clocks that jumped together may have one wrong source, so they do not end each other's doubt.
    const isProved = has('steady') || (has('started') && this.#doubt?.isOfStart !== false);
    if (isProved) this.#doubt = undefined;
    this.#isConfirmed ||= isProved || isAlone(voters);
    return true;
  }

  /** Whether these clocks, with the machine's own if it is a voter, are a majority for the machine's time. */
  isBackedBy(others: readonly ClockReading[]): boolean {
    const voters = this.voters();
    const leadMs = this.#machineLeadMs();
    const votes = others.filter((candidate) => agree(candidate.leadMs, leadMs)).length;
    return voters !== undefined && votes + Number(voters.includesSelf) > voters.count / 2;
  }

  /**
   * In a worker: uses the time of the main process. A worker has no doubt, because it deletes nothing, and passes a
   * token that it refuses on to that process.
   * @param offsetMs the `offsetMs` of that process.
   */
  follow(offsetMs: number, isIsolated = false, unjudgedMs = 0): void {
    this.#unjudgedMs = unjudgedMs;
    this.#isIsolated = isIsolated;
    this.#seenLeadMs = this.#machineLeadMs();
    this.#leadMs = this.#seenLeadMs - offsetMs;
    if (isIsolated) this.#noteJudged(this.#seenLeadMs);
  }

  /** Resolves once the other voters were asked for their time, so that a clock that is wrong at the start is known. */
  whenCompared(): Promise<void> {
    return isAlone(this.voters()) ? Promise.resolve() : this.#compared.promise;
  }

  noteCompared(): void {
    this.#compared.resolve();
  }

  #stepTo(leadMs: number): void {
    // A process that was paused between its readings of the two clocks has seen no step.
    if (Math.abs(this.#machineLeadMs() - leadMs) >= STEP_MS_MIN) return;
    const skippedMs = skippedBy(this.#seenLeadMs, leadMs, this.#leadMs);
    this.#seenLeadMs = leadMs;
    this.#skippedMs += skippedMs;
    if (this.#isIsolated) this.#skip(skippedMs);
  }

  #skip(skippedMs: number): void {
    this.#moveTo(this.#leadMs + skippedMs);
    this.#unjudgedMs += skippedMs;
    this.#noteJudged(this.#seenLeadMs);
  }

  #useResumed(): void {
    if (this.#resumed === undefined) return;
    this.#moveTo(this.#resumed.leadMs + this.#skippedMs);
    this.#unjudgedMs = this.#resumed.unjudgedMs + this.#skippedMs;
    this.#resumed = undefined;
  }

  /** Without another clock for a long time, the machine's clock is the better guess, because the machine may have slept. */
  #followIfUnconfirmed(others: readonly ClockReading[]): void {
    const isSettled = this.errorMs() === 0 && this.unjudgedMs === 0;
    if (isSettled || others.some(({ leadMs }) => agree(leadMs, this.#leadMs))) {
      this.#unconfirmedSinceMs = undefined;
      return;
    }
    this.#unconfirmedSinceMs ??= this.monotonicMs();
    if (this.monotonicMs() - this.#unconfirmedSinceMs < DOUBT_MS) return;
    this.#moveTo(this.#machineLeadMs());
    this.#unjudgedMs = 0;
  }

  /** A doubt lasts while a voter's clock is nearer to the time before the jump, and no majority decides. */
  #keepDoubtIfContradicted(others: readonly ClockReading[]): void {
    const doubt = this.#openDoubt();
    if (doubt === undefined) return;
    const contradicts = ({ leadMs }: ClockReading) =>
      Math.abs(leadMs - doubt.steadyLeadMs) < Math.abs(leadMs - this.#leadMs);
    if (others.some(contradicts))
      this.#doubt = { ...doubt, untilMs: this.monotonicMs() + DOUBT_MS };
  }

  #noteJudged(leadMs: number): void {
    this.#judgedLeadMs = leadMs;
    if (this.unjudgedMs === 0) this.#undecidedSinceMs = undefined;
  }

  #moveTo(leadMs: number): void {
    const beforeMs = this.#leadMs;
    this.#leadMs = leadMs;
    if (agree(leadMs, beforeMs)) return;
    this.#moves++;
    this.#isConfirmed = false;
    const monotonicMs = this.monotonicMs();
    const steadyLeadMs = this.#openDoubt()?.steadyLeadMs ?? beforeMs;
    const landedAtMs = Math.floor(monotonicMs + leadMs);
    this.#doubt = agree(leadMs, steadyLeadMs)
      ? undefined
      : { steadyLeadMs, landedAtMs, untilMs: monotonicMs + DOUBT_MS, isOfStart: false };
  }

  #openDoubt(): Doubt | undefined {
    if (this.#doubt === undefined || this.unjudgedMs > 0) return this.#doubt;
    if (this.monotonicMs() >= this.#doubt.untilMs) this.#doubt = undefined;
    return this.#doubt;
  }

  #machineLeadMs(): number {
    return this.#machine.wallMs() - this.#machine.monotonicMs();
  }
}

/**
 * How much time may have passed unnoticed when the machine's clock stepped. A step ahead looks like a suspension, unless
 * it returns a clock that was behind to the time in use.
 */
export function skippedBy(fromMs: number, toMs: number, inUseMs: number): number {
  return Math.max(0, toMs - (agree(toMs, inUseMs) ? Math.max(fromMs, inUseMs) : fromMs));
}

/** The clock that a majority of the voters agrees with. Without one, a steady clock beats one that is not. */
function chosenAmong(
  own: ClockReading,
  others: readonly ClockReading[],
  { count, includesSelf }: Voters,
): ClockReading | undefined {
  const votes = includesSelf ? [own, ...others] : others;
  const hasMajority = (clockReading: ClockReading) =>
    votes.filter(({ leadMs }) => agree(leadMs, clockReading.leadMs)).length > count / 2;
  const ofMajority = [own, ...others].find(hasMajority);
  if (ofMajority !== undefined || own.standing === 'steady') return ofMajority;
  const steady = others.filter(({ standing }) => standing === 'steady');
  return steady.some(({ leadMs }) => agree(leadMs, own.leadMs)) ? own : steady[0];
}

function agree(oneMs: number, otherMs: number): boolean {
  return Math.abs(oneMs - otherMs) <= APART_MS;
}

function isAlone(voters: Voters | undefined): boolean {
  return voters?.count === 1 && voters.includesSelf;
}
