import {
  type Cancellation,
  hasCode,
  type SecretBytes,
  Semaphore,
  StrongroomError,
  utf8Text,
} from '../lib/index.ts';
import type { Counter, Histogram } from '../lib/telemetry/index.ts';
import { Breaker } from './breaker.ts';
import { type HsmProcess, untilTokensAreWritten } from './hsm-process.ts';
import type { PinSource } from './pin-source.ts';
import { startHsmProcess } from './prestarted-processes.ts';
import type { HsmCalls, HsmMethod, HsmResult } from './process/protocol.ts';
import { wrapWithPublicKey } from './process/wrap-public.ts';
import type {
  KekInfo,
  KeyPair,
  KeyPairFindings,
  NamedKeyPair,
  ProbeFinding,
  Token,
  TokenAddress,
  TokenDeadlines,
  TokenInfo,
  TokenInventory,
  WrapMechanism,
} from './token.ts';
import {
  interruptedGeneration,
  isDeviceFailure,
  isKeyMissing,
  isPinUnset,
  needsNewProcess,
} from './token-failures.ts';
import { TokenLogin } from './token-login.ts';
import { defaultDeadlines, type TokenOptions } from './token-options.ts';

/** The tries if the user PIN is not set, which SoftHSM also reports while another process creates tokens. */
const PIN_UNSET_TRIES = 3;
/** How often a login is tested. This finds changes that no file shows, such as a new PIN in the token. */
const REHEARSE_EVERY_MS = 3_600_000;
/** Parallel signatures in one HSM process, a few for each of its sessions. */
const OPERATIONS_MAX = 32;
/** The default limit of a node's parallel requests. */
const WAITING_MAX = 4096;
/** How many deadlines a signature may take while others are answered. Some tokens sign only twice a second. */
const SIGNATURE_DEADLINES = 10;
/** After a new HSM process did not find a key either, another one looks for it only after this time. */
const SEARCH_AGAIN_AFTER_MS = 300_000;

/** Keeps one HSM process logged in, and replaces it when it stops responding, crashes or loses its device. */
export class SupervisedToken implements Token {
  readonly #address: TokenAddress;
  readonly #pin: PinSource;
  readonly #options: TokenOptions;
  readonly #deadlines: TokenDeadlines;
  readonly #login: TokenLogin;
  readonly #breaker: Breaker;
  readonly #callSeconds: Histogram;
  readonly #replacements: Counter;
  #child: HsmProcess | undefined;
  #opening: Promise<HsmProcess> | undefined;
  #rehearsing: HsmProcess | undefined;
  #renewing: Promise<void> | undefined;
  /** The process that has generated the last key. */
  #generator: HsmProcess | undefined;
  /** Keys are generated one at a time, so that leaks don't add up. The node's limit of requests bounds the queue. */
  readonly #generating = new Semaphore(1);
  #nextKeySearchAtMs = 0;
  #closed = false;
  /** Limits parallel operations, so that the token is never overloaded. */
  readonly #semaphore: Semaphore;

  constructor(address: TokenAddress, pin: PinSource, options: TokenOptions) {
    this.#address = address;
    this.#pin = pin;
    this.#options = options;
    this.#deadlines = { ...defaultDeadlines, ...options.deadlines, ...address.deadlines };
    this.#login = new TokenLogin(address, pin, options, this.#deadlines);
    this.#semaphore = new Semaphore(OPERATIONS_MAX, undefined, {
      waitingMax: WAITING_MAX,
      full: () =>
        new StrongroomError(
          'hsm.sessions-exhausted',
          `Token "${address.label}" already has ${WAITING_MAX} signatures waiting`,
          { details: { token: address.label } },
        ),
    });
    this.#breaker = new Breaker(options.clock, options.random, address.label);
    this.#callSeconds = options.metrics.histogram({
      name: 'strongroom_hsm_call_seconds',
      help: 'Calls to the HSM, including the time to reach the HSM process.',
      labels: ['method', 'outcome'],
      buckets: [0.0005, 0.001, 0.005, 0.02, 0.1, 0.5, 2, 10],
    });
    this.#replacements = options.metrics.counter({
      name: 'strongroom_hsm_agent_replacements_total',
      help: 'HSM processes that were killed or died, by reason.',
      labels: ['reason'],
    });
  }

  get info(): TokenInfo {
    const { info } = this.#login;
    if (info === undefined) {
      throw new StrongroomError('hsm.unavailable', `Token "${this.#address.label}" is not open`);
    }
    return info;
  }

  get loginAgeMs(): number | undefined {
    return this.#login.ageMs;
  }

  /** The process id of the running HSM process, for monitoring and fault tests. */
  get processId(): number | undefined {
    return this.#child?.pid;
  }

  /** Starts the HSM process and logs in. @throws StrongroomError `hsm.*` */
  async open(): Promise<void> {
    await this.#ready();
  }

  generateKek(label: string, mechanism?: WrapMechanism): Promise<KekInfo> {
    const args: Parameters<HsmCalls['generateKek']> =
      mechanism === undefined ? [label] : [label, mechanism];
    return this.#generate('generateKek', args, label);
  }

  findKek(
    label: string,
    mechanism: WrapMechanism,
    fingerprint?: Uint8Array,
  ): Promise<KekInfo | undefined> {
    const args: Parameters<HsmCalls['findKek']> =
      fingerprint === undefined ? [label, mechanism] : [label, mechanism, fingerprint];
    return this.#call('findKek', args);
  }

  hasLabel(label: string): Promise<boolean> {
    return this.#call('hasLabel', [label]);
  }

  searchAgain(): void {
    this.#nextKeySearchAtMs = 0;
  }

  destroyKek(label: string, kek?: KekInfo): Promise<void> {
    const args: Parameters<HsmCalls['destroyKek']> = kek === undefined ? [label] : [label, kek];
    return this.#call('destroyKek', args, this.#deadlines.callMs, false);
  }

  async wrap(kek: KekInfo, secret: Uint8Array, context: Uint8Array): Promise<Uint8Array> {
    if (kek.mechanism !== 'aes-gcm') return wrapWithPublicKey(kek, secret);
    return this.#call('wrap', [kek, secret, context]);
  }

  unwrap(kek: KekInfo, wrapped: Uint8Array, context: Uint8Array): Promise<Uint8Array> {
    return this.#call('unwrap', [kek, wrapped, context]);
  }

  proveKek(kek: KekInfo): Promise<void> {
    return this.#call('proveKek', [kek]);
  }

  probeKek(kek: KekInfo): Promise<readonly ProbeFinding[]> {
    return this.#call('probeKek', [kek], this.#deadlines.generateMs);
  }

  inventory(): Promise<TokenInventory> {
    return this.#call('inventory', [], this.#deadlines.generateMs);
  }

  attributesOf(kek: KekInfo): Promise<Readonly<Record<string, boolean>>> {
    return this.#call('attributesOf', [kek]);
  }

  /** This method and the next two are the steps of `carryKek`. */
  makeCarrier(label: string): Promise<ReturnType<HsmCalls['makeCarrier']>> {
    return this.#call('makeCarrier', [label], this.#deadlines.generateMs, false);
  }

  sendKek(...args: Parameters<HsmCalls['sendKek']>): Promise<Uint8Array> {
    return this.#call('sendKek', args, this.#deadlines.generateMs, false);
  }

  receiveKek(...args: Parameters<HsmCalls['receiveKek']>): Promise<KekInfo> {
    return this.#call('receiveKek', args, this.#deadlines.generateMs, false);
  }

  async changePin(next: SecretBytes): Promise<void> {
    using pin = await this.#pin.read();
    const pins: [string, string] = [utf8Text(pin.reveal()), utf8Text(next.reveal())];
    await this.#call('changePin', pins, this.#deadlines.loginMs, false);
  }

  randomBytes(count: number): Promise<Uint8Array> {
    return this.#call('randomBytes', [count]);
  }

  generateKeyPair(...args: Parameters<HsmCalls['generateKeyPair']>): Promise<KeyPair> {
    return this.#generate('generateKeyPair', args, args[0]);
  }

  findKeyPair(named: NamedKeyPair): Promise<KeyPair | undefined> {
    return this.#call('findKeyPair', [named]);
  }

  examineKeyPair(pair: KeyPair): Promise<KeyPairFindings> {
    return this.#call('examineKeyPair', [pair], this.#deadlines.generateMs);
  }

  sign(...[pair, mechanism, data, signal]: Parameters<Token['sign']>): Promise<Uint8Array> {
    return this.#limited('sign', [pair, mechanism, data], signal);
  }

  decrypt(...[pair, hash, ciphertext, signal]: Parameters<Token['decrypt']>): Promise<Uint8Array> {
    return this.#limited('decrypt', [pair, hash, ciphertext], signal);
  }

  async rehearse(): Promise<void> {
    const sinceMs = await this.#login.msSinceSameLogin();
    const isKnown = sinceMs !== undefined;
    if (isKnown && sinceMs < REHEARSE_EVERY_MS) return;
    await this.#login.refuseKnownPin();
    if (this.#closed || this.#child === undefined) return;
    const child = this.#newProcess();
    this.#rehearsing = child;
    try {
      await this.#login.logIn(child);
    } catch (error) {
      // If the cluster cannot be reached at the moment, a login that worked before still counts.
      if (!isKnown || !(error instanceof StrongroomError) || error.code.startsWith('hsm.')) {
        throw error;
      }
    } finally {
      child.kill();
      this.#rehearsing = undefined;
    }
  }

  rest(): void {
    this.#rehearsing?.kill();
    this.#child?.kill();
    this.#child = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#closed = true;
    this.#rehearsing?.kill();
    this.#child?.kill();
    await this.#opening?.catch(() => undefined);
    this.#child?.kill();
    this.#child = undefined;
    await untilTokensAreWritten();
  }

  /** Neither this class nor a client retries a generation, because each try may leave a key in the token. */
  #generate<Method extends 'generateKek' | 'generateKeyPair'>(
    method: Method,
    args: Parameters<HsmCalls[Method]>,
    label: string,
  ): Promise<HsmResult<Method>> {
    return this.#generating.use(undefined, async (): Promise<HsmResult<Method>> => {
      // If no new process can log in, the present one stays, and may still have enough memory.
      await this.#freeLeakedKeys().catch(() => {});
      this.#generator = await this.#ready();
      try {
        return await this.#call(method, args, this.#deadlines.generateMs, false);
      } catch (error) {
        throw interruptedGeneration(error, label) ?? error;
      }
    });
  }

  /** Replaces a process that may have leaked keys. That changes no stored key, and its login passes the PIN guard. */
  async #freeLeakedKeys(): Promise<void> {
    const child = this.#generator;
    if (child?.alive && (await child.call('mayHaveLeaked', [], this.#deadlines.generateMs)))
      await this.#renewOnce(child);
  }

  #limited<Method extends 'sign' | 'decrypt'>(
    method: Method,
    args: Parameters<HsmCalls[Method]>,
    signal: Cancellation | undefined,
  ): Promise<HsmResult<Method>> {
    const { callMs } = this.#deadlines;
    return this.#semaphore.use(signal, () => {
      signal?.throwIfAborted();
      return this.#call(method, args, callMs, true, SIGNATURE_DEADLINES);
    });
  }

  async #call<Method extends HsmMethod>(
    method: Method,
    args: Parameters<HsmCalls[Method]>,
    deadlineMs = this.#deadlines.callMs,
    repeatable = true,
    deadlineFactor = 1,
  ): Promise<HsmResult<Method>> {
    const once = () => this.#once(method, args, deadlineMs, deadlineFactor);
    const began = this.#options.clock.monotonicMs();
    const seen = (outcome: string): void =>
      this.#callSeconds.observe((this.#options.clock.monotonicMs() - began) / 1000, {
        method,
        outcome,
      });
    try {
      const before = this.#child;
      const wasOpen = before?.alive === true;
      let result: HsmResult<Method>;
      try {
        result = await once();
      } catch (error) {
        if (wasOpen && isKeyMissing(error) && !this.#closed) {
          result = await this.#retryWithNewProcess(before, error, once);
          seen('ok');
          return result;
        }
        // A restarted device invalidates every handle of the old process, which one new process solves without an error.
        // After a timeout there is no retry, because the caller's time is used up.
        const heals = wasOpen && hasCode(error, 'hsm.unavailable', 'hsm.module-crashed');
        if (!repeatable || !heals || this.#closed) throw error;
        result = await once();
      }
      seen('ok');
      return result;
    } catch (error) {
      seen(error instanceof StrongroomError ? error.code : 'bug');
      throw error;
    }
  }

  /**
   * Looks for a missing key with a new process before it is reported, because the modules of nShield and Google show only
   * the keys that existed when they were started.
   */
  async #retryWithNewProcess<T>(
    stale: HsmProcess,
    missing: unknown,
    call: () => Promise<T>,
  ): Promise<T> {
    const { clock } = this.#options;
    if (clock.monotonicMs() < this.#nextKeySearchAtMs) throw missing;
    try {
      await this.#renewOnce(stale);
    } catch {
      // `rehearse` reports why a new HSM process cannot start. The current login stays.
      throw missing;
    }
    try {
      return await call();
    } catch (error) {
      if (isKeyMissing(error))
        this.#nextKeySearchAtMs = clock.monotonicMs() + SEARCH_AGAIN_AFTER_MS;
      throw error;
    }
  }

  #renewOnce(stale: HsmProcess): Promise<void> {
    this.#renewing ??= this.#renew(stale).finally(() => {
      this.#renewing = undefined;
    });
    return this.#renewing;
  }

  async #renew(stale: HsmProcess): Promise<void> {
    if (this.#child !== stale) return;
    await this.#login.refuseKnownPin();
    const fresh = this.#newProcess();
    this.#rehearsing = fresh;
    try {
      await this.#login.logIn(fresh);
    } catch (error) {
      fresh.kill();
      throw error;
    } finally {
      this.#rehearsing = undefined;
    }
    if (this.#child === stale) {
      this.#child = fresh;
      stale.retire();
    } else fresh.kill();
  }

  async #once<Method extends HsmMethod>(
    method: Method,
    args: Parameters<HsmCalls[Method]>,
    deadlineMs: number,
    deadlineFactor: number,
  ): Promise<HsmResult<Method>> {
    const child = await this.#ready();
    try {
      const result = await child.call(method, args, deadlineMs, deadlineMs * deadlineFactor);
      this.#breaker.succeeded();
      return result;
    } catch (error) {
      if (needsNewProcess(error)) this.#replace(child, error);
      throw error;
    }
  }

  /** Returns the logged-in HSM process. Concurrent callers share one start. */
  async #ready(): Promise<HsmProcess> {
    if (this.#closed) {
      throw new StrongroomError('hsm.closed', `Token "${this.#address.label}" was closed`);
    }
    // A start in progress is checked first, because an HSM process that is still logging in cannot be used yet.
    if (this.#opening !== undefined) return this.#opening;
    if (this.#child?.alive === true) return this.#child;
    this.#opening = this.#start().finally(() => {
      this.#opening = undefined;
    });
    return this.#opening;
  }

  async #start(): Promise<HsmProcess> {
    await this.#login.refuseKnownPin();
    this.#breaker.check();
    for (let tryNumber = 1; ; tryNumber++) {
      const child = this.#newProcess();
      this.#child = child;
      try {
        await this.#login.logIn(child);
        this.#breaker.succeeded();
        return child;
      } catch (error) {
        this.#replace(child, error);
        if (!isPinUnset(error) || tryNumber === PIN_UNSET_TRIES) throw error;
      }
    }
  }

  #newProcess(): HsmProcess {
    const { prestarted, clock } = this.#options;
    return prestarted?.take(this.#address) ?? startHsmProcess(clock, this.#address);
  }

  #replace(child: HsmProcess, error: unknown): void {
    child.kill();
    if (this.#child === child) {
      this.#child = undefined;
      // A rejected PIN or an unreachable cluster is not a failure of the device.
      if (isDeviceFailure(error)) {
        this.#breaker.failed(error, hasCode(error, 'hsm.module-crashed'));
      }
    }
    const reason = error instanceof StrongroomError ? error.code : 'bug';
    this.#replacements.add(1, { reason });
    if (this.#closed) return;
    const pid = child.pid;
    this.#options.log.warn(
      { tokenLabel: this.#address.label, reason, pid },
      'Stopped the HSM agent after a failed call',
    );
  }
}

/** Returns a token that is opened by its first call, and again after each loss. */
export function superviseToken(
  address: TokenAddress,
  pin: PinSource,
  options: TokenOptions,
): Token {
  return new SupervisedToken(address, pin, options);
}

/** Opens a token and logs in. @throws StrongroomError `hsm.*`, after the HSM process was ended. */
export async function openToken(
  address: TokenAddress,
  pin: PinSource,
  options: TokenOptions,
): Promise<Token> {
  const token = new SupervisedToken(address, pin, options);
  try {
    await token.open();
  } catch (error) {
    await token[Symbol.asyncDispose]();
    throw error;
  }
  return token;
}
