/**
 * Lets a read replica log in to its HSM while it cannot write the cluster's claim (`ClusterPinGuard`). It presents only
 * the PIN that the token accepted last, so the remaining risk is a PIN that was changed in the token. That costs the
 * region one try: a replica shows its claim to the others before it reads theirs, so of two simultaneous attempts at
 * least one sees the other. All replicas of the region must respond, because a silent one may know of a refusal.
 * For one that an operator has declared gone, the failures that it last reported count as its response.
 *
 * An attempt is on disk before the login, so a crash cannot hide it. A replica with a lost disk knows no accepted PIN,
 * and presents none; only the token's counter then shows its earlier refusal. No leader and no clock takes part, and a
 * restore forgets no failed attempt, here or in the cluster's record of logins.
 */
import type { TokenFacts } from '../hsm/index.ts';
import { hasCode, KeyedMutex, StrongroomError } from '../lib/index.ts';

/** A node's last login to a token, as reported to other nodes. */
export interface PinAttempt {
  /** `claimed`: in progress. `open`: interrupted, so the outcome is unknown. */
  readonly state: 'idle' | 'claimed' | 'open' | 'refused';
  /** The tag of the refused PIN, until the cluster's record has it. */
  readonly refusedTag?: string | undefined;
}

interface StoredAttempt extends PinAttempt {
  /** The tag of the PIN that the token accepted last. It reveals 8 bits of that PIN, so it never leaves the node. */
  readonly acceptedTag?: string | undefined;
}

type ByToken<T> = Readonly<Record<string, T>>;

interface OtherReplica {
  readonly name: string;
  readonly isInRegion: boolean;
  /** Undefined from a replica that is rebuilding its state, which counts as silent. */
  attempts(): Promise<ByToken<PinAttempt> | undefined>;
}

interface ReplicaResponse {
  readonly replica: OtherReplica;
  /** Undefined if the replica did not respond. */
  readonly attempts: ByToken<PinAttempt> | undefined;
}

export interface RegionalPinGuardOptions {
  readonly isCutOff: () => boolean;
  /** Why this node never logs in without the cluster; undefined if it may. */
  readonly whyNotAllowed: () => string | undefined;
  readonly otherReplicas: () => readonly OtherReplica[];
  readonly stored: ByToken<StoredAttempt>;
  /** Resolves once the attempts are synced to disk. */
  readonly store: (attempts: ByToken<StoredAttempt>) => Promise<void>;
}

const OBSTACLES = {
  claimed: 'is in progress',
  open: 'was interrupted',
  refused: 'was refused',
} as const;

/** One guard serves all tokens of a node. */
export class RegionalPinGuard implements AsyncDisposable {
  readonly #options: RegionalPinGuardOptions;
  readonly #mutex = new KeyedMutex();
  readonly #claimed = new Set<string>();
  readonly #listeners = new Set<() => void>();
  /** The last login to each token. */
  readonly #logins = new Map<string, Promise<void>>();
  #isClosed = false;
  #attempts: ByToken<StoredAttempt>;
  #stored: ByToken<StoredAttempt>;
  /** The responses at the last `check` of this outage. */
  #responses: readonly ReplicaResponse[] | undefined;

  constructor(options: RegionalPinGuardOptions) {
    this.#options = options;
    this.#attempts = options.stored;
    this.#stored = options.stored;
  }

  get isCutOff(): boolean {
    return this.#options.isCutOff();
  }

  /**
   * The attempts for this node's report. Successful ones of an earlier process are left out: they are no obstacle, and
   * the node may no longer use their tokens.
   */
  report(): ByToken<PinAttempt> {
    const reported: Record<string, PinAttempt> = {};
    for (const [id, attempt] of Object.entries(this.#attempts)) {
      const state = this.#claimed.has(id) ? 'claimed' : attempt.state;
      if (state !== 'idle' || attempt !== this.#options.stored[id])
        reported[id] = { state, refusedTag: attempt.refusedTag };
    }
    return reported;
  }

  lastAttempt(token: TokenFacts): StoredAttempt {
    return this.#attempts[idOf(token)] ?? { state: 'idle' };
  }

  /** Why this node may not present the PIN, whatever other replicas report. */
  ownObstacle(token: TokenFacts, tag: string): string | undefined {
    const notAllowed = this.#options.whyNotAllowed();
    if (notAllowed !== undefined) return notAllowed;
    const { state } = this.lastAttempt(token);
    if (state !== 'idle' && !this.#claimed.has(idOf(token)))
      return `the last login ${OBSTACLES[state]}`;
    if (this.#stored[idOf(token)]?.acceptedTag !== tag)
      return 'it has no record that the token accepted this PIN';
    return token.pinCountLow ? 'the token counts a wrong PIN' : undefined;
  }

  /** Why `present` would fail, as of the last `check`. Another replica's login only delays it. */
  expectedObstacle(token: TokenFacts, tag: string): string | undefined {
    const own = this.ownObstacle(token, tag);
    if (own !== undefined) return own;
    if (this.#responses === undefined) return 'it has not queried the other replicas yet';
    const lasting = this.#responses.filter(
      ({ attempts }) => attempts?.[idOf(token)]?.state !== 'claimed',
    );
    return obstacleIn(lasting, token);
  }

  /** Runs `login` if that is safe. @throws StrongroomError `replication.unreachable`, or the error of `login`. */
  present(token: TokenFacts, tag: string, login: () => Promise<void>): Promise<void> {
    const id = idOf(token);
    return this.#mutex.run(id, async () => {
      refuse(token, this.ownObstacle(token, tag));
      // Silent regions are sorted out first, so that claims are short and rarely collide.
      const reached = await this.#requireNoAttempt(token, tag, this.#options.otherReplicas());
      refuse(token, this.ownObstacle(token, tag));
      this.#claimed.add(id);
      try {
        await this.#requireNoAttempt(token, tag, reached);
        refuse(token, this.#isClosed ? 'it is stopping' : undefined);
        this.#logins.set(id, this.#logIn(token, tag, login));
        await this.#logins.get(id);
      } finally {
        this.#claimed.delete(id);
      }
    });
  }

  /** Records the outcome of a login. If the disk fails, `check` reports that and retries. */
  async record(token: TokenFacts, attempt: StoredAttempt): Promise<void> {
    await this.#write(token, attempt).catch(() => undefined);
  }

  /** Keeps `expectedObstacle` true. Call it repeatedly. */
  async check(): Promise<void> {
    const { whyNotAllowed, otherReplicas } = this.#options;
    const hasTokens = Object.keys(this.#attempts).length > 0;
    const isNeeded = hasTokens && this.isCutOff && whyNotAllowed() === undefined;
    this.#responses = isNeeded ? await query(otherReplicas()) : undefined;
    for (const listener of this.#listeners) listener();
    await this.#sync();
  }

  onChecked(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /**
   * Refuses further logins, and waits until those in progress are answered and recorded. Call it before the tokens are
   * closed, because an interrupted login keeps the region's replicas from unsealing until the outage ends.
   */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled(this.#logins.values());
  }

  /** @returns the replicas that have responded. */
  async #requireNoAttempt(
    token: TokenFacts,
    tag: string,
    replicas: readonly OtherReplica[],
  ): Promise<readonly OtherReplica[]> {
    const responses = await query(replicas);
    // The refusal is adopted, because this node may reach the leader before the one that has to publish it.
    if (responses.some(({ attempts }) => attempts?.[idOf(token)]?.refusedTag === tag))
      await this.record(token, { state: 'refused', refusedTag: tag });
    refuse(token, obstacleIn(responses, token));
    return responses.filter(({ attempts }) => attempts !== undefined).map(({ replica }) => replica);
  }

  async #logIn(token: TokenFacts, tag: string, login: () => Promise<void>): Promise<void> {
    try {
      await this.#write(token, { state: 'open', acceptedTag: tag });
      await login();
    } catch (error) {
      if (hasCode(error, 'hsm.pin-rejected'))
        await this.record(token, { state: 'refused', refusedTag: tag });
      else if (!isLoginLost(error)) await this.record(token, { state: 'idle', acceptedTag: tag });
      throw error;
    }
    await this.record(token, { state: 'idle', acceptedTag: tag });
  }

  #write(token: TokenFacts, attempt: StoredAttempt): Promise<void> {
    this.#attempts = { ...this.#attempts, [idOf(token)]: attempt };
    return this.#sync();
  }

  #sync(): Promise<void> {
    return this.#mutex.run('file', async () => {
      // A node that has no use for accepted tags stores only failures.
      const isAllowed = this.#options.whyNotAllowed() === undefined;
      const attempts = Object.fromEntries(
        Object.entries(this.#attempts).filter(([, { state }]) => isAllowed || state !== 'idle'),
      );
      if (JSON.stringify(attempts) === JSON.stringify(this.#stored)) return;
      await this.#options.store(attempts);
      this.#stored = attempts;
    });
  }
}

/** Whether the HSM process ended during a login, so that the token may have counted a wrong PIN. */
export function isLoginLost(error: unknown): boolean {
  return hasCode(error, 'hsm.timeout', 'hsm.module-crashed', 'hsm.closed');
}

/** Includes the label, because some devices report one serial for all their tokens. */
function idOf({ serial, label }: TokenFacts): string {
  return `${serial}/${label}`;
}

function query(replicas: readonly OtherReplica[]): Promise<readonly ReplicaResponse[]> {
  return Promise.all(
    replicas.map(async (replica) => ({
      replica,
      attempts: await replica.attempts().catch(() => undefined),
    })),
  );
}

function obstacleIn(responses: readonly ReplicaResponse[], token: TokenFacts): string | undefined {
  for (const { replica, attempts } of responses) {
    if (attempts === undefined && replica.isInRegion)
      return `replica ${replica.name} of its region does not respond. Start it, or if it is lost, run "strongroom operator declare-gone ${replica.name} -c CONFIG" on this node's machine`;
    const state = attempts?.[idOf(token)]?.state ?? 'idle';
    if (state !== 'idle') return `the last login of replica ${replica.name} ${OBSTACLES[state]}`;
  }
  return undefined;
}

function refuse(token: TokenFacts, obstacle: string | undefined): void {
  if (obstacle === undefined) return;
  throw new StrongroomError(
    'replication.unreachable',
    `This node cannot log in to token "${token.label}" without the leader, because ${obstacle}`,
    { details: { token: token.label } },
  );
}
