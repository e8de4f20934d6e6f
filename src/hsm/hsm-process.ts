import type { ChildProcess } from 'node:child_process';
import {
  type Clock,
  deferred,
  type ErrorCode,
  forkProgram,
  reportedError,
  StrongroomError,
  systemClock,
  type Timer,
} from '../lib/index.ts';
import type { HsmCalls, HsmMethod, HsmReply, HsmRequest, HsmResult } from './process/protocol.ts';
import { StartOutput } from './start-output.ts';

/** The most calls that may wait for one HSM process. One HSM call takes well under a millisecond. */
const PENDING_MAX = 256;

/** Matches the variables that an HSM process does not inherit: those that configure Node, or may contain secrets. */
const WITHHELD = /^NODE_|PIN|PASSW|SECRET|TOKEN|CREDENTIAL|PRIVATE/i;

/** Variables that look like secrets but are paths, which Google's and nShield's modules need to find their files. */
const PATHS = ['GOOGLE_APPLICATION_CREDENTIALS', 'NFAST_NFKM_TOKENSFILE'];

/** The HSM process needs a thread for each parallel operation of a token. */
const THREADS = '8';

/** SoftHSM empties and rewrites a token's main file in these calls. A kill in between destroys the token with its keys. */
const REWRITING: readonly HsmMethod[] = ['login', 'changePin', 'trustCarrier'];
/** How long such a call may continue after the process was closed, or after its deadline. */
const GRACE_MS = 2_000;
const graces = new Set<Promise<void>>();

/** Waits for the calls in their grace period. Await it before exiting, because a container then kills its other processes. */
export async function untilTokensAreWritten(): Promise<void> {
  await Promise.all(graces);
}

interface Pending {
  readonly method: HsmMethod;
  readonly resolve: (result: unknown) => void;
  readonly reject: (error: unknown) => void;
  timer: Timer;
}

/**
 * One HSM process. A call that exceeds its deadline fails with `hsm.timeout`, together with all calls that wait
 * behind it. The process is then killed, because a native call cannot be cancelled.
 */
export class HsmProcess {
  readonly #clock: Clock;
  readonly #token: string;
  readonly #child: ChildProcess;
  readonly #pending = new Map<number, Pending>();
  #nextId = 1;
  /** Requests of this turn of the event loop. They are sent together, because a message costs more than its content. */
  #outgoing: HsmRequest[] = [];
  #answeredAtMs = 0;
  #retired = false;
  /** Undefined once a call may have carried a secret, because some modules print arguments. */
  #output: StartOutput | undefined;
  #ended: StrongroomError | undefined;

  /**
   * @param environment variables for this HSM process alone.
   * @param passed names of this process's variables that the HSM process also gets, even if they look like secrets.
   */
  constructor(
    clock: Clock,
    token: string,
    environment: Readonly<Record<string, string>>,
    passed: readonly string[] = [],
  ) {
    this.#clock = clock;
    this.#token = token;
    const env = {
      ...passedOn(process.env, [...PATHS, ...passed]),
      UV_THREADPOOL_SIZE: THREADS,
      ...environment,
    };
    const isSecret = (name: string) => WITHHELD.test(name) && !PATHS.includes(name);
    this.#output = new StartOutput(
      Object.entries(env).flatMap(([name, value]) => (isSecret(name) ? [value] : [])),
    );
    this.#child = forkProgram('hsm/agent-main', {
      execArgv: [],
      // This process holds the PIN, so Node must load nothing else into it.
      env: { ...env, NODE_OPTIONS: undefined },
      serialization: 'advanced',
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('error', () => {});
      stream?.on('data', (chunk: Buffer) => {
        this.#output?.add(chunk);
        chunk.fill(0);
      });
    }
    this.#child.on('message', (replies) => {
      this.#answeredAtMs = clock.monotonicMs();
      for (const reply of replies as readonly HsmReply[]) this.#settle(reply);
    });
    this.#child.on('error', (cause) => this.#end('hsm.unavailable', `failed: ${cause.message}`));
    this.#child.on('exit', (status, signal) =>
      this.#end('hsm.module-crashed', `exited unexpectedly (${signal ?? `exit status ${status}`})`),
    );
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** What the module printed while it started. Empty once the process was sent a PIN. */
  async startOutput(): Promise<string> {
    // The output has its own pipes, which may be read after the response.
    await new Promise((resolve) => setImmediate(resolve));
    return this.#output?.text() ?? '';
  }

  get alive(): boolean {
    return this.#ended === undefined;
  }

  /**
   * @param limitMs the longest total time. `deadlineMs` starts again with each response of the process, because many
   *   calls may wait for a slow token.
   * @throws StrongroomError `hsm.*`, from the HSM process or because it ended.
   */
  call<Method extends HsmMethod>(
    method: Method,
    args: Parameters<HsmCalls[Method]>,
    deadlineMs: number,
    limitMs = deadlineMs,
  ): Promise<HsmResult<Method>> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended);
    if (this.#pending.size >= PENDING_MAX) {
      return Promise.reject(
        new StrongroomError(
          'hsm.sessions-exhausted',
          `Token "${this.#token}" already has ${PENDING_MAX} calls waiting`,
        ),
      );
    }
    if (method !== 'open') this.#output = undefined;
    const id = this.#nextId++;
    const endsAtMs = this.#clock.monotonicMs() + limitMs;
    return new Promise((resolve, reject) => {
      const pending: Pending = {
        method,
        resolve: resolve as (result: unknown) => void,
        reject,
        timer: this.#clock.after(deadlineMs, () => expired()),
      };
      const expired = (): void => {
        const untilMs = Math.min(this.#answeredAtMs + deadlineMs, endsAtMs);
        const leftMs = untilMs - this.#clock.monotonicMs();
        if (limitMs > deadlineMs && leftMs > 0) {
          pending.timer = this.#clock.after(leftMs, expired);
          return;
        }
        const waited = `did not respond to ${method} within ${deadlineMs} ms and was killed`;
        this.#end('hsm.timeout', waited);
      };
      this.#pending.set(id, pending);
      if (this.#outgoing.length === 0) setImmediate(() => this.#send());
      this.#outgoing.push({ id, method, args });
    });
  }

  #send(): void {
    const requests = this.#outgoing;
    this.#outgoing = [];
    if (this.#ended !== undefined) return;
    this.#child.send(requests, (error) => {
      if (error !== null) this.#end('hsm.unavailable', 'no longer accepts messages');
    });
  }

  /** Ends the HSM process, after a running login. Waiting calls fail at once with `hsm.closed`. */
  kill(): void {
    this.#end('hsm.closed', 'was closed');
  }

  /** Ends the HSM process as soon as it has answered its running calls. */
  retire(): void {
    this.#retired = true;
    if (this.#pending.size === 0) this.kill();
  }

  #settle(reply: HsmReply): void {
    const waiting = this.#pending.get(reply.id);
    if (waiting === undefined) return;
    this.#pending.delete(reply.id);
    waiting.timer.cancel();
    if ('failure' in reply) {
      waiting.reject(reportedError(reply.failure));
    } else {
      waiting.resolve(reply.result);
    }
    if (this.#retired) this.retire();
  }

  #end(code: ErrorCode, what: string): void {
    if (this.#ended !== undefined) return;
    const error = new StrongroomError(code, `The HSM process of token "${this.#token}" ${what}`, {
      details: { token: this.#token },
    });
    this.#ended = error;
    const isRewriting = [...this.#pending.values()].some(({ method }) =>
      REWRITING.includes(method),
    );
    if (isRewriting && (code === 'hsm.closed' || code === 'hsm.timeout'))
      killAfterGrace(this.#child);
    else this.#child.kill('SIGKILL');
    if (this.#child.connected) this.#child.disconnect();
    // A helper program of the module could hold the pipes open.
    setImmediate(() => {
      this.#child.stdout?.destroy();
      this.#child.stderr?.destroy();
    });
    for (const waiting of this.#pending.values()) {
      waiting.timer.cancel();
      waiting.reject(error);
    }
    this.#pending.clear();
  }
}

/** Kills a disconnected process if it is still running after the grace period. It normally exits when its call returns. */
function killAfterGrace(child: ChildProcess): void {
  const { promise, resolve } = deferred<void>();
  const end = () => {
    timer.cancel();
    child.kill('SIGKILL');
    graces.delete(promise);
    resolve();
  };
  // The timer uses the system clock, because closing a token would hang if a test's clock never advanced.
  const timer = systemClock.after(GRACE_MS, end);
  child.once('exit', end);
  graces.add(promise);
}

function passedOn(
  environment: NodeJS.ProcessEnv,
  named: readonly string[],
): Record<string, string> {
  const stored: Record<string, string> = {};
  for (const [name, value] of Object.entries(environment)) {
    if (value !== undefined && (named.includes(name) || !WITHHELD.test(name))) stored[name] = value;
  }
  return stored;
}
