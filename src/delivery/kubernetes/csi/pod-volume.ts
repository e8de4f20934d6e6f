import { type Clock, StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { keyOfNeed, type Need, type SharedReads, type StaleMonitor } from '../../index.ts';
import type { UsedSession } from '../accounts/account-sessions.ts';
import { fileOfObject } from './file-of-object.ts';
import type { MountedFile } from './messages.ts';
import type { MountedObject } from './provider-class.ts';
import { writeVolume } from './volume-files.ts';

interface VolumePorts {
  readonly clock: Clock;
  readonly log: Logger;
  readonly stale: StaleMonitor;
}

/** The last files for the driver, which writes them into the volume. */
interface DeliveredFiles {
  readonly target: string;
  readonly objects: readonly MountedObject[];
  readonly mode: number;
  readonly atMs: number;
}

/** How long to pause after a response, while the driver writes its files without a lock. */
const DRIVER_MS = 2_000;

/** The secrets of one service account in one pod. They are kept up to date until the pod is gone. */
export class PodVolume implements Disposable {
  readonly #used: UsedSession;
  readonly #reads: SharedReads;
  readonly #end = new AbortController();
  readonly #needs = new Map<string, Need>();
  readonly #waiting = new Set<() => void>();
  readonly #ports: VolumePorts;
  #delivered: DeliveredFiles | undefined;
  #writing: { cancel(): void } | undefined;
  readonly #changed = (): void => {
    for (const check of Array.from(this.#waiting)) check();
    this.#writeSoon();
  };

  constructor(used: UsedSession, ports: VolumePorts) {
    this.#ports = ports;
    this.#used = used;
    this.#reads = used.session.reads(this.#end.signal);
    ports.stale.add(() => this.#reads.staleCopies(), this.#end.signal);
  }

  /**
   * Returns all files with the vault's current data. Secrets that the pod already has need no request and no new login.
   * @throws StrongroomError if one of them can't be read before the signal fires.
   */
  async files(
    objects: readonly MountedObject[],
    mode: number,
    signal: AbortSignal,
  ): Promise<readonly MountedFile[]> {
    await this.#loggedIn(signal);
    const needs = objects.map(needOf);
    this.#want(needs);
    await this.#until(signal, () => needs.every((need) => this.#isKnown(need, signal.aborted)));
    return objects.map((object, at) =>
      fileOfObject(object, this.#reads.known(needs[at] as Need), mode),
    );
  }

  /** From now on, changes are written to the volume immediately, and not when the driver asks again. */
  keepFresh(target: string, objects: readonly MountedObject[], mode: number): void {
    this.#writing?.cancel();
    this.#writing = undefined;
    this.#delivered = { target, objects, mode, atMs: this.#ports.clock.monotonicMs() };
    // A secret may have changed since the response to the driver.
    this.#writeSoon();
  }

  [Symbol.dispose](): void {
    this.#delivered = undefined;
    this.#writing?.cancel();
    this.#want([]);
    this.#end.abort();
    this.#used[Symbol.dispose]();
  }

  #writeSoon(): void {
    if (this.#delivered === undefined || this.#writing !== undefined) return;
    const { clock } = this.#ports;
    const waitMs = this.#delivered.atMs + DRIVER_MS - clock.monotonicMs();
    this.#writing = clock.after(Math.max(0, waitMs), () => {
      this.#writing = undefined;
      if (this.#delivered !== undefined) this.#write(this.#delivered);
    });
  }

  #write({ target, objects, mode }: DeliveredFiles): void {
    const { log } = this.#ports;
    try {
      const known = objects.map((object) => [object, this.#reads.known(needOf(object))] as const);
      // If something can't be read, all files stay as they are.
      if (known.some(([, response]) => response === undefined)) return;
      const files = known.map(([object, response]) => fileOfObject(object, response, mode));
      if (writeVolume(target, files)) log.info({ volume: target }, 'Wrote the changed files');
    } catch (error) {
      // The driver will try the same at its next request, and report the error to the pod.
      log.warn({ volume: target, error: String(error) }, 'Cannot write the changed files');
    }
  }

  /** @throws StrongroomError if the vault rejects the service account. */
  #loggedIn(signal: AbortSignal): Promise<void> {
    return new Promise((resolve, reject) => {
      let last: StrongroomError | undefined;
      const failed = (error: StrongroomError) => {
        last = error;
        if (error.traits.retry === 'never') reject(error);
      };
      this.#used.session.onceReady({ ready: resolve, failed }, signal);
      const why = 'Cannot log in for the service account: the vault has not responded';
      const late = () => reject(last ?? new StrongroomError('request.deadline-exceeded', why));
      signal.addEventListener('abort', late, { once: true });
    });
  }

  /** Subscribes to these needs, and drops those of earlier requests. */
  #want(needs: readonly Need[]): void {
    const wanted = new Map(needs.map((need) => [keyOfNeed(need), need]));
    for (const [key, need] of this.#needs)
      if (!wanted.has(key)) {
        this.#needs.delete(key);
        this.#reads.drop(need, this.#changed);
      }
    for (const [key, need] of wanted)
      if (!this.#needs.has(key)) {
        this.#needs.set(key, need);
        this.#reads.want(need, this.#changed);
      }
  }

  /** @throws StrongroomError if a retry would not help, or if this is the last attempt. */
  #isKnown(need: Need, isLast: boolean): boolean {
    if (this.#reads.known(need) !== undefined) return true;
    const failure = this.#reads.failure(need);
    if (failure !== undefined && (isLast || failure.traits.retry === 'never')) throw failure;
    if (isLast)
      throw new StrongroomError(
        'request.deadline-exceeded',
        `Cannot read ${need.path}: the vault has not responded`,
      );
    return false;
  }

  #until(signal: AbortSignal, isReady: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const done = () => {
        this.#waiting.delete(check);
        signal.removeEventListener('abort', check);
      };
      const check = () => {
        try {
          if (!isReady()) return;
          done();
          resolve();
        } catch (error) {
          done();
          reject(error);
        }
      };
      this.#waiting.add(check);
      signal.addEventListener('abort', check);
      check();
    });
  }
}

function needOf({ secretPath: path, method, secretArgs }: MountedObject): Need {
  if (!/^(?:put|post)$/i.test(method)) return { kind: 'secret', path };
  const written = Object.entries(secretArgs ?? {}).map(([name, value]) => [
    name,
    typeof value === 'string' ? value : JSON.stringify(value),
  ]);
  return { kind: 'secret', path, written: Object.fromEntries(written) };
}
