import { type Clock, errorTable, StrongroomError } from '../../../lib/index.ts';
import type { Member } from '../records/member.ts';

type Voter = Pick<Member, 'node' | 'region'>;

const AVOID_MS = 30_000;

/**
 * The voters through which a replica probably reaches the leader in one round trip. Each voter passes requests on, so a
 * wrong guess only costs time.
 */
export class NearestVoters {
  readonly #ownRegion: string;
  readonly #preferredRegion: () => string | undefined;
  readonly #clock: Clock;
  readonly #avoidedUntilMs = new Map<number, number>();

  constructor(ownRegion: string, preferredRegion: () => string | undefined, clock: Clock) {
    this.#ownRegion = ownRegion;
    this.#preferredRegion = preferredRegion;
    this.#clock = clock;
  }

  /** Those in this region or the preferred one, or else where most voters are. All, if each has failed lately. */
  among(voters: readonly Voter[]): readonly Voter[] {
    if (voters.every(({ region }) => region === voters[0]?.region)) return voters;
    const nowMs = this.#clock.monotonicMs();
    const working = voters.filter(({ node }) => (this.#avoidedUntilMs.get(node) ?? nowMs) <= nowMs);
    const near = [this.#ownRegion, this.#preferredRegion()];
    const score = ({ region }: Voter) =>
      near.includes(region) ? voters.length : voters.filter((one) => one.region === region).length;
    const best = Math.max(...working.map(score));
    return working.length === 0 ? voters : working.filter((voter) => score(voter) === best);
  }

  /** Avoids a voter for a while, unless the request itself was at fault. */
  failed(node: number, error: unknown): void {
    // 499 means that the client gave up waiting.
    if (error instanceof StrongroomError && errorTable[error.code].http < 499) return;
    this.#avoidedUntilMs.set(node, this.#clock.monotonicMs() + AVOID_MS);
  }
}
