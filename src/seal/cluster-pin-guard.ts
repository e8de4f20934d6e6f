import { createHash, createHmac, scrypt } from 'node:crypto';
import type { PinGuard, TokenFacts } from '../hsm/index.ts';
import {
  type Cancellation,
  CancelSource,
  type Clock,
  guessCosts,
  hasCode,
  hex,
  lengthPrefixed,
  type Random,
  type SecretBytes,
  StrongroomError,
  type Timer,
  utf8Bytes,
} from '../lib/index.ts';
import { PinRecord, REJECTED_MAX } from './pin-record.ts';
import type { SealRecords } from './records.ts';
import { isLoginLost, type RegionalPinGuard } from './regional-pin-guard.ts';

/** The most time from writing a claim to the login itself. A node that takes longer writes a new claim. */
const CLAIM_TO_LOGIN_MS = 5_000;
/** Some tokens do not report that they count wrong PINs, and lock after three. */
const LOST_LOGINS_MAX = 2;
const SETTLE_AGAIN_MS = 1_000;
const CUT_OFF_LOOK_MS = 250;
/** How many bytes of the digest of the node's secret are in a PIN's mark. */
const KEY_BYTES = 4;

/**
 * A secret of this node for each slot, with which it knows after a restart which PIN it presented last. The marks stay in
 * the Raft log, where each would reveal 8 bits of the PIN, so the secret is deleted once the token has accepted one.
 * Without it, a node assumes that an interrupted login had the present PIN, which never costs a further try.
 */
export interface MarkSecrets {
  /** Creates the secret if there is none. Undefined if it cannot be stored. */
  open(slot: string): Promise<Uint8Array | undefined>;
  /** Never rejects. */
  delete(slot: string): Promise<void>;
}

export interface ClusterPinGuardOptions {
  readonly slot: string;
  readonly clusterId: string;
  readonly nodeId: number;
  readonly records: SealRecords;
  readonly clock: Clock;
  readonly random: Random;
  /** The PIN guard of this process, which is checked in addition to the cluster's record. */
  readonly local: PinGuard;
  /** Takes over while the node cannot write a claim. */
  readonly regional?: RegionalPinGuard | undefined;
  readonly markSecrets?: MarkSecrets | undefined;
  /** How long a login may take. */
  readonly loginMs: number;
  /** Ends the wait for other nodes. */
  readonly signal: Cancellation;
}

/**
 * Ensures that the whole cluster presents a wrong PIN only once. Before a login, a node writes into a replicated record
 * that it is about to present a PIN. Afterwards it records the outcome: if the PIN was right, it deletes the claim; if
 * the PIN was refused, it stores the PIN's tag. Other nodes wait for the outcome, and do not present a PIN whose tag is
 * among the refused ones. So a wrong PIN that is deployed to three nodes costs one try, not three, and does not lock a
 * token that allows only three.
 *
 * The tag must not help to guess PINs, which have few digits, so it is a single byte of scrypt over cluster, token and
 * PIN. A reader of the record learns 8 bits of a PIN that is *wrong*, and nothing about a right one, because its tag is
 * never replicated. The price is that one PIN in 256 has the same tag as a refused one; `Seal.forgetRejectedPins` is for
 * that case.
 */
export class ClusterPinGuard implements PinGuard {
  readonly #options: ClusterPinGuardOptions;
  readonly #record: PinRecord;
  /** Distinguishes the claims of this process from those that the same node made before a restart. */
  readonly #self: string;
  #claims = 0;
  /** Set once the caller got the error about lost logins. The next call is trusted to have a checked PIN. */
  #hasReportedLoss = false;
  /** The tag of the PIN that the token accepted since this node started. A stalled login doesn't refute it. */
  #accepted: string | undefined;
  /** Another node's claim that is older than a login may take, so that node will not report the outcome. */
  #unanswered: string | undefined;
  /** The token and the PIN's tag at the last attempt. */
  #last: { readonly token: TokenFacts; readonly tag: string } | undefined;

  constructor(options: ClusterPinGuardOptions) {
    this.#options = options;
    this.#record = new PinRecord(options.records, options.slot);
    this.#self = `${options.nodeId}/${hex(options.random.bytes(8))}`;
  }

  async present(token: TokenFacts, pin: SecretBytes, login: () => Promise<void>): Promise<void> {
    const { clusterId, slot, markSecrets, local, regional } = this.#options;
    const nodeSecret = await markSecrets?.open(slot);
    const { tag, mark } = await describePin(clusterId, token.serial, pin, nodeSecret);
    const guarded = () => local.present(token, pin, login);
    this.#last = { token, tag };
    const claim = await this.#claimUnlessCutOff(token, tag, mark);
    try {
      await (typeof claim === 'string' ? guarded() : claim.present(token, tag, guarded));
    } catch (error) {
      // If the HSM process died, the claim stays, because the token's own counter will show how the login ended.
      if (isLoginLost(error)) throw error;
      const isRefused = hasCode(error, 'hsm.pin-rejected');
      if (typeof claim === 'string') {
        if (isRefused) await regional?.record(token, { state: 'refused' });
        await this.#settle(claim, isRefused ? tag : undefined);
      } else if (isRefused) void this.#repeat(() => this.#publishRefusal(token));
      throw error;
    }
    this.#accepted = tag;
    this.#last = { token: { ...token, pinCountLow: false }, tag };
    if (typeof claim === 'string') {
      // The login succeeded, so the claim is deleted in the background.
      void this.#settle(claim, undefined);
      await regional?.record(token, { state: 'idle', acceptedTag: tag });
    }
    await markSecrets?.delete(slot);
  }

  /** Why an outage would prevent a login with the last PIN now; undefined if there is none, or it would not. */
  outageObstacle(): string | undefined {
    const { regional } = this.#options;
    if (this.#last === undefined || regional?.isCutOff !== true) return undefined;
    const { token, tag } = this.#last;
    if (this.#isRejected(tag)) return 'the token has refused this PIN';
    return regional.expectedObstacle(token, tag);
  }

  #isRejected(tag: string): boolean {
    return this.#record.read().state.rejected.includes(tag);
  }

  /** @returns the claim, or the regional guard as soon as that may take over. */
  async #claimUnlessCutOff(
    token: TokenFacts,
    tag: string,
    mark: string | undefined,
  ): Promise<string | RegionalPinGuard> {
    const { clock, regional } = this.#options;
    const wanted = new CancelSource();
    if (regional === undefined) return this.#claim(token, tag, mark, wanted);
    const mayTakeOver = () =>
      regional.isCutOff && !this.#isRejected(tag) && regional.ownObstacle(token, tag) === undefined;
    if (mayTakeOver()) return regional;
    const claiming = this.#claim(token, tag, mark, wanted);
    let timer: Timer | undefined;
    const cutOff = new Promise<undefined>((resolve) => {
      const look = (): void => {
        if (mayTakeOver()) resolve(undefined);
        else timer = clock.after(CUT_OFF_LOOK_MS, look);
      };
      look();
    });
    const claim = await Promise.race([claiming, cutOff]).finally(() => timer?.cancel());
    if (claim !== undefined) return claim;
    wanted.abort(this.#closed(token));
    claiming.then((late) => this.#settle(late, undefined)).catch(() => undefined);
    return regional;
  }

  /** Claims the right to log in. @returns the claim, which no other node holds now. */
  async #claim(
    token: TokenFacts,
    tag: string,
    mark: string | undefined,
    wanted: Cancellation,
  ): Promise<string> {
    const { clock, regional } = this.#options;
    const attempt = regional?.lastAttempt(token);
    if (attempt?.refusedTag !== undefined) await this.#publishRefusal(token);
    const wasLost = attempt?.state === 'open' && attempt.acceptedTag === tag;
    if (wasLost && token.pinCountLow) throw this.#loginInterrupted(token);
    const refusedAtFirst = this.#record.read().state.rejected;
    for (;;) {
      wanted.throwIfAborted();
      const before = this.#record.read();
      const { claim, rejected } = before.state;
      let lost = wasLost ? 1 : 0;
      if (rejected.includes(tag)) throw this.#refused(token);
      if (rejected.some((one) => !refusedAtFirst.includes(one))) {
        throw this.#recheck(token, 'has just had a PIN refused');
      }
      if (claim !== undefined) {
        if (!this.#isOwn(claim) && claim !== this.#unanswered) {
          await this.#awaitResponse(token, claim);
          continue;
        }
        const wasAnother = this.#isOwn(claim) && isAnotherPin(before.state.mark, mark);
        // The node that claimed before never reported the outcome, and it may have presented this very PIN. The token's
        // counter shows it: if it has become low, the last PIN was wrong.
        if (token.pinCountLow && before.state.low !== true && !wasAnother)
          throw this.#loginInterrupted(token);
        // Some tokens do not report their counter, so the cluster counts lost logins, too.
        const isTrusted = this.#hasReportedLoss || wasAnother || tag === this.#accepted;
        lost = isTrusted ? 0 : (before.state.lost ?? 0) + 1;
        if (lost === LOST_LOGINS_MAX) throw this.#lostTooOften(token);
      }
      const began = clock.monotonicMs();
      const own = `${this.#self}/${++this.#claims}`;
      try {
        const claimed = {
          rejected,
          claim: own,
          ...(lost === 0 ? {} : { lost }),
          ...(mark === undefined ? {} : { mark }),
          ...(token.pinCountLow ? { low: true as const } : {}),
        };
        if (!(await this.#record.replace(before, claimed))) continue;
        this.#hasReportedLoss = false;
      } catch (error) {
        // The claim may have been written despite the error, but no PIN is presented under it.
        void this.#settleLater(own, undefined);
        throw error;
      }
      // After that time, the other nodes may already ignore this claim.
      if (clock.monotonicMs() - began < CLAIM_TO_LOGIN_MS) return own;
    }
  }

  /**
   * Resolves when another node's claim is gone or has changed.
   * @throws StrongroomError `hsm.unavailable` if no outcome was reported in time: the token's counter was read before
   *   the wait, and has to be read again.
   */
  async #awaitResponse(token: TokenFacts, claim: string): Promise<void> {
    const { clock, loginMs, signal } = this.#options;
    const before = this.#record.read();
    if (before.state.claim !== claim) return;
    const ms = (token.loginMs ?? loginMs) + CLAIM_TO_LOGIN_MS;
    const isUnanswered = await this.#record.unchangedFor(ms, before, clock, signal);
    if (signal.aborted) throw this.#closed(token);
    if (!isUnanswered) return;
    this.#unanswered = claim;
    if (!token.pinCountLow) throw this.#recheck(token, 'has not reported the result of its login');
  }

  /** Deletes the claim and stores the refused tag; in the background if it is not possible at once. */
  async #settle(claim: string, refusedTag: string | undefined): Promise<void> {
    if (await this.#trySettle(claim, refusedTag)) return;
    void this.#settleLater(claim, refusedTag);
  }

  /** A node that stops leaves its claim, and recognizes it as its own after the restart. */
  #settleLater(claim: string, refusedTag: string | undefined): Promise<void> {
    return this.#repeat(() => this.#trySettle(claim, refusedTag));
  }

  /** Adds a PIN that was refused during an outage to the cluster's record. */
  async #publishRefusal(token: TokenFacts): Promise<true> {
    const { regional } = this.#options;
    for (;;) {
      const tag = regional?.lastAttempt(token).refusedTag;
      if (tag === undefined) return true;
      const before = this.#record.read();
      const { rejected } = before.state;
      if (rejected.includes(tag)) await regional?.record(token, { state: 'refused' });
      else
        await this.#record.replace(before, {
          ...before.state,
          rejected: [...rejected, tag].slice(-REJECTED_MAX),
        });
    }
  }

  /** Repeats `isDone` with pauses, until it returns true or the node stops. */
  async #repeat(isDone: () => Promise<boolean>): Promise<void> {
    const { clock, signal } = this.#options;
    do {
      await new Promise<void>((resolve) => {
        const end = (): void => {
          timer.cancel();
          signal.removeEventListener('abort', end);
          resolve();
        };
        const timer = clock.after(SETTLE_AGAIN_MS, end);
        signal.addEventListener('abort', end);
        if (signal.aborted) end();
      });
    } while (!signal.aborted && !(await isDone().catch(() => false)));
  }

  async #trySettle(claim: string, refusedTag: string | undefined): Promise<boolean> {
    const before = this.#record.read();
    const { state } = before;
    const rejected =
      refusedTag === undefined || state.rejected.includes(refusedTag)
        ? state.rejected
        : [...state.rejected, refusedTag].slice(-REJECTED_MAX);
    const { rejected: _before, ...others } = state;
    const stays = state.claim === undefined || state.claim === claim ? {} : others;
    try {
      return await this.#record.replace(before, { ...stays, rejected });
    } catch {
      return false;
    }
  }

  #isOwn(by: string): boolean {
    return by.split('/')[0] === String(this.#options.nodeId);
  }

  #refused(token: TokenFacts): StrongroomError {
    return new StrongroomError(
      'hsm.pin-rejected',
      `Token "${token.label}" of slot "${this.#options.slot}" has refused this PIN before, so no node retries it: put the correct one into the PIN source`,
      { details: { slot: this.#options.slot, token: token.label } },
    );
  }

  #loginInterrupted(token: TokenFacts): StrongroomError {
    return new StrongroomError(
      'hsm.pin-rejected',
      `The last login to token "${token.label}" of slot "${this.#options.slot}" was interrupted, and the token counts a wrong PIN: log in once by hand (pkcs11-tool --login), which resets its counter`,
      { details: { slot: this.#options.slot, token: token.label } },
    );
  }

  #lostTooOften(token: TokenFacts): StrongroomError {
    this.#hasReportedLoss = true;
    return new StrongroomError(
      'hsm.pin-rejected',
      `${LOST_LOGINS_MAX} logins in a row to token "${token.label}" of slot "${this.#options.slot}" were interrupted before it responded, and not every token reports wrong PINs: check that the PIN is correct, and write it into the PIN source again`,
      { details: { slot: this.#options.slot, token: token.label } },
    );
  }

  #closed(token: TokenFacts): StrongroomError {
    return new StrongroomError('hsm.closed', `Token "${token.label}" was closed`);
  }

  #recheck(token: TokenFacts, what: string): StrongroomError {
    return new StrongroomError(
      'hsm.unavailable',
      `Another node ${what} at token "${token.label}": the token's counter is checked again before the next try`,
      { details: { slot: this.#options.slot, token: token.label } },
    );
  }
}

/**
 * The tag of a PIN, and its mark. The mark is a byte, too, and reveals nothing without the node's secret. It begins
 * with a part of that secret's digest, because a node may get another secret.
 */
export function describePin(
  clusterId: string,
  serial: string,
  pin: SecretBytes,
  nodeSecret: Uint8Array | undefined,
): Promise<{ readonly tag: string; readonly mark: string | undefined }> {
  const salt = createHash('sha256')
    .update(
      lengthPrefixed(utf8Bytes('strongroom/pin-tag/v1'), utf8Bytes(clusterId), utf8Bytes(serial)),
    )
    .digest();
  return new Promise((resolve, reject) => {
    // The bytes are cut from longer outputs, and the rest is never stored.
    scrypt(pin.reveal(), salt, 32, { N: 2 ** guessCosts.pin, r: 8, p: 1 }, (error, out) => {
      if (error !== null) return reject(error);
      const tag = hex(out.subarray(0, 1));
      if (nodeSecret === undefined) return resolve({ tag, mark: undefined });
      const under = (label: string) => createHmac('sha256', nodeSecret).update(label);
      const key = under('strongroom/pin-mark-key/v1').digest().subarray(0, KEY_BYTES);
      const byte = under('strongroom/pin-mark/v1').update(out).digest().subarray(0, 1);
      resolve({ tag, mark: hex(Buffer.concat([key, byte])) });
    });
  });
}

/** Whether these are marks of two different PINs under the same secret. */
function isAnotherPin(before: string | undefined, now: string | undefined): boolean {
  if (before === undefined || now === undefined || before === now) return false;
  return before.slice(0, KEY_BYTES * 2) === now.slice(0, KEY_BYTES * 2);
}
