import type { RsaPrivateKey, ScryptOptions } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import { type Deferred, deferred } from './deferred.ts';

const IDLE_MS = 10_000;

/**
 * A thread's program. It is a string, because it has to be JavaScript even if the vault runs from source. It works
 * synchronously, so it does not occupy Node's thread pool, which serves the disk. On Linux the priority applies to this
 * thread only.
 */
const PROGRAM = `
  const crypto = require('node:crypto');
  const { parentPort, workerData: niceness } = require('node:worker_threads');
  if (process.platform === 'linux' && niceness > 0) require('node:os').setPriority(0, niceness);
  const privateKeyEncoding = { type: 'pkcs8', format: 'der' };
  parentPort.on('message', ({ operation, parameters, modulusLength }) => {
    try {
      const output = operation === 'create'
        ? crypto.generateKeyPairSync('rsa', { modulusLength, privateKeyEncoding }).privateKey
        : crypto[operation](...parameters);
      const result = new Uint8Array(output);
      output.fill(0);
      parentPort.postMessage({ result }, [result.buffer]);
    } catch (error) {
      parentPort.postMessage({ error });
    }
  });
`;

type Response = { readonly result: Uint8Array } | { readonly error: Error };

interface Thread {
  readonly worker: Worker;
  /** In the order in which the thread responds. */
  readonly jobs: Deferred<Uint8Array>[];
  idleTimer?: NodeJS.Timeout;
}

/** Threads for cryptography that would block the event loop. They start when needed, and end when they are idle. */
export class CryptoThreads {
  readonly #threadsMax: number;
  readonly #niceness: number;
  readonly #threads = new Set<Thread>();

  /** @param niceness lowers the priority of the threads, from 0 (normal) to 19. */
  constructor(threadsMax: number, niceness: number) {
    this.#threadsMax = threadsMax;
    this.#niceness = niceness;
  }

  get areBusy(): boolean {
    return [...this.#threads].filter(({ jobs }) => jobs.length > 0).length >= this.#threadsMax;
  }

  /** @returns a new private RSA key as PKCS#8, in DER. */
  create(bits: number): Promise<Uint8Array> {
    return this.#send({ operation: 'create', modulusLength: bits }, []);
  }

  /** Runs an operation that Node offers only synchronously. @throws the error of the operation. */
  run(
    operation: 'privateEncrypt' | 'privateDecrypt',
    key: RsaPrivateKey,
    data: Uint8Array,
  ): Promise<Uint8Array> {
    // The data is copied, because for a view the whole underlying buffer would be transferred to the thread.
    const own = new Uint8Array(data);
    return this.#send({ operation, parameters: [key, own] }, [own.buffer]);
  }

  scrypt(
    password: string,
    salt: Uint8Array,
    bytes: number,
    options: ScryptOptions,
  ): Promise<Uint8Array> {
    const own = new Uint8Array(salt);
    return this.#send({ operation: 'scryptSync', parameters: [password, own, bytes, options] }, [
      own.buffer,
    ]);
  }

  /** Decides whether the jobs in progress keep the process alive. At first they do. */
  keepProcess(keepsAlive: boolean): void {
    for (const { worker, jobs } of this.#threads) {
      if (keepsAlive && jobs.length > 0) worker.ref();
      else worker.unref();
    }
  }

  async #send(request: object, transferred: ArrayBuffer[]): Promise<Uint8Array> {
    const { areBusy } = this;
    const thread =
      [...this.#threads].find(({ jobs }) => areBusy || jobs.length === 0) ?? this.#start();
    thread.worker.postMessage(request, transferred);
    thread.worker.ref();
    clearTimeout(thread.idleTimer);
    const job = deferred<Uint8Array>();
    thread.jobs.push(job);
    return await job.promise;
  }

  #start(): Thread {
    const worker = new Worker(PROGRAM, {
      eval: true,
      execArgv: [],
      env: {},
      workerData: this.#niceness,
    });
    const thread: Thread = { worker, jobs: [] };
    let failure = new Error('the thread has ended');
    worker.on('message', (response: Response) => this.#onResponse(thread, response));
    worker.on('error', (error) => {
      failure = error;
    });
    worker.on('exit', () => {
      this.#threads.delete(thread);
      for (const { reject } of thread.jobs) reject(failure);
    });
    this.#threads.add(thread);
    return thread;
  }

  #onResponse(thread: Thread, response: Response): void {
    const job = thread.jobs.shift();
    if ('error' in response) job?.reject(response.error);
    else job?.resolve(response.result);
    if (thread.jobs.length > 0) return;
    thread.worker.unref();
    thread.idleTimer = setTimeout(() => {
      this.#threads.delete(thread);
      void thread.worker.terminate();
    }, IDLE_MS).unref();
  }
}

/** The thread for private RSA operations. They take up to 10 ms, and must not wait seconds for a new key. */
export const rsaThread = new CryptoThreads(1, 0);
