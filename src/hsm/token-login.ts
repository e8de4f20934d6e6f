import { stat } from 'node:fs/promises';
import { errorMessage, hasCode, StrongroomError } from '../lib/index.ts';
import { type HsmProcess, untilTokensAreWritten } from './hsm-process.ts';
import type { PinSource } from './pin-source.ts';
import type { TokenFacts } from './process/protocol.ts';
import type { TokenAddress, TokenDeadlines, TokenInfo } from './token.ts';
import { refuseEndangeredPin } from './token-failures.ts';
import type { TokenOptions } from './token-options.ts';

/** How often the deadline of a start is doubled at most. */
const START_DOUBLINGS_MAX = 3;

const KEYPAD_ADVICE =
  'The token has a keypad or PED, and a login may wait for a person there: activate the partition, and use its challenge secret as the PIN';

/** Logs HSM processes in to one token, and remembers a rejected PIN until its source changes. */
export class TokenLogin {
  readonly #address: TokenAddress;
  readonly #pin: PinSource;
  readonly #options: TokenOptions;
  readonly #deadlines: TokenDeadlines;
  #info: TokenInfo | undefined;
  /** The rejection of a PIN, with the version of its source. */
  #refused: { readonly error: StrongroomError; readonly version: string } | undefined;
  /** The state of the PIN source and the module at the last login, and when it began. */
  #lastLogin: { readonly setup: string; readonly atMs: number } | undefined;
  /** How many starts in a row have timed out. */
  #startsTimedOut = 0;
  #loggedOutput = '';

  constructor(
    address: TokenAddress,
    pin: PinSource,
    options: TokenOptions,
    deadlines: TokenDeadlines,
  ) {
    this.#address = address;
    this.#pin = pin;
    this.#options = options;
    this.#deadlines = deadlines;
  }

  /** The token's details at the last login; undefined before the first. */
  get info(): TokenInfo | undefined {
    return this.#info;
  }

  get ageMs(): number | undefined {
    return this.#lastLogin && this.#options.clock.monotonicMs() - this.#lastLogin.atMs;
  }

  /** Opens the module in `child`, and presents the PIN. @throws StrongroomError `hsm.*` */
  async logIn(child: HsmProcess): Promise<void> {
    const { environment: _own, passEnvironment: _too, ...address } = this.#address;
    const atMs = this.#options.clock.monotonicMs();
    const setup = await this.#setup().catch(() => '');
    // A previous login must finish first, so that the token's counter shows whether its PIN was wrong.
    await untilTokensAreWritten();
    const facts = await this.#openModule(child, address);
    refuseEndangeredPin(facts);
    const version = await this.#pin.version();
    using pin = await this.#pin.read();
    try {
      const loginMs = address.deadlines?.loginMs;
      await this.#options.guard.present({ ...facts, loginMs }, pin, async () => {
        // The binding accepts only strings for PINs. This one exists only for the message.
        const text = Buffer.from(pin.reveal()).toString('utf8');
        await child.call('login', [text], this.#deadlines.loginMs);
      });
    } catch (error) {
      if (hasCode(error, 'hsm.pin-rejected')) {
        this.#refused = { error, version };
        this.#pin.rejected();
      }
      if (facts.hasKeypad === true && hasCode(error, 'hsm.timeout')) {
        const { code, message, details } = error;
        throw new StrongroomError(code, `${message}. ${KEYPAD_ADVICE}`, { details });
      }
      throw error;
    }
    if (facts.hasKeypad === true && this.#info === undefined)
      this.#options.log.warn({ tokenLabel: facts.label }, KEYPAD_ADVICE);
    this.#refused = undefined;
    this.#lastLogin = { setup, atMs };
    const { label, serial, manufacturer, model } = facts;
    this.#info = { label, serial, manufacturer, model };
    if (facts.pinCountLow) {
      this.#options.log.warn(
        { tokenLabel: label, serial },
        'This token received a wrong PIN since the last login',
      );
    }
  }

  /** Throws the error of the last login again if it rejected the PIN, and the PIN source has not changed since. */
  async refuseKnownPin(): Promise<void> {
    if (this.#refused === undefined) return;
    if ((await this.#pin.version()) === this.#refused.version) throw this.#refused.error;
  }

  /**
   * The time since the last login; undefined if there was none, or if the PIN or the module has changed since.
   * @throws StrongroomError `hsm.module-missing`
   */
  async msSinceSameLogin(): Promise<number | undefined> {
    const setup = await this.#setup();
    return this.#lastLogin?.setup === setup ? this.ageMs : undefined;
  }

  /** Identifies the PIN and the module that a new HSM process would use. */
  async #setup(): Promise<string> {
    const { label, module } = this.#address;
    const version = await this.#pin.version();
    // A module without a path is found by the dynamic loader, so its file is unknown.
    if (!module.includes('/')) return version;
    try {
      const { ino, size, mtimeMs } = await stat(module);
      return `${version} ${ino}/${size}/${mtimeMs}`;
    } catch (cause) {
      throw new StrongroomError(
        'hsm.module-missing',
        `Token "${label}" could not be reached after a restart, its module is gone: ${errorMessage(cause)}; install it or correct the path in the slot's configuration`,
        { cause },
      );
    }
  }

  /** Opens the module. The deadline doubles after each timeout, because a busy machine needs more time. */
  async #openModule(child: HsmProcess, address: TokenAddress): Promise<TokenFacts> {
    const doublings = Math.min(this.#startsTimedOut, START_DOUBLINGS_MAX);
    try {
      const facts = await child.call('open', [address], this.#deadlines.openMs * 2 ** doublings);
      this.#startsTimedOut = 0;
      return facts;
    } catch (error) {
      if (hasCode(error, 'hsm.timeout')) this.#startsTimedOut += 1;
      // The output is not part of the error, which unauthenticated callers can see.
      const output = await child.startOutput();
      if (output !== '' && output !== this.#loggedOutput) {
        this.#options.log.warn(
          { tokenLabel: address.label, output },
          'The PKCS#11 module printed this while it failed to start',
        );
      }
      this.#loggedOutput = output;
      throw error;
    }
  }
}
