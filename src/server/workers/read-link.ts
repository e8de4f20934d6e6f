import { createConnection, type Socket } from 'node:net';
import {
  type Deferred,
  deferred,
  type ReportedFailure,
  reportedError,
  type StateAge,
  StrongroomError,
} from '../../lib/index.ts';
import type { AuditRecord, AuditSink } from '../../vault/index.ts';
import { readFrames, writeFrame } from './frames.ts';

/** The requests of a worker, and the two kinds of responses. */
const kinds = { readIndex: 1, audit: 2, done: 3, failed: 4, state: 5 } as const;
const ID_MAX = 2 ** 32 - 1;
const INDEX_BYTES = 8;

/** The revision that the main process has applied, and its age. */
export type AppliedState = StateAge & { readonly revision: number };

/**
 * Carries what every read of a worker needs from the main process: the proof that the worker's state is fresh, and a
 * place in the audit log.
 */
export class ReadLink implements AuditSink {
  readonly name = 'main';
  readonly kind = 'worker';
  readonly target = '';
  readonly #socket: Socket;
  readonly #pending = new Map<number, Deferred<Buffer>>();
  #latestId = 0;
  #lines: string[] = [];
  #nextBatch: Deferred<void> | undefined;
  #isWriting = false;

  constructor(path: string, onLost: () => void) {
    this.#socket = createConnection(path);
    this.#socket.on('error', () => {});
    this.#socket.once('close', () => {
      for (const response of this.#pending.values()) response.reject(stopping());
      this.#pending.clear();
      onLost();
    });
    readFrames(this.#socket, ({ kind, id, body }) => {
      const response = this.#pending.get(id);
      this.#pending.delete(id);
      if (kind === kinds.done) response?.resolve(body);
      else response?.reject(reportedError(JSON.parse(body.toString()) as ReportedFailure));
    });
  }

  /** Returns an index that was committed after the call. Callers share rounds, so one can't be cancelled. */
  async readIndex(): Promise<number> {
    return (await this.#request(kinds.readIndex)).readDoubleLE(0);
  }

  async state(): Promise<AppliedState> {
    const body = await this.#request(kinds.state);
    const at = (field: number) => body.readDoubleLE(field * INDEX_BYTES);
    return { revision: at(0), ageMs: at(1), inOutage: at(2) === 1, isCutOff: at(3) === 1 };
  }

  /**
   * Sends an audit record to the main process. Those of one tick, and those that come during a write, are batched, so
   * the busier a worker is, the less each costs.
   */
  append({ type, members }: AuditRecord): Promise<void> {
    this.#lines.push(`${type} ${members.join('')}`);
    if (this.#nextBatch === undefined) {
      this.#nextBatch = deferred();
      if (!this.#isWriting) setImmediate(() => this.#sendRecords());
    }
    return this.#nextBatch.promise;
  }

  head(): never {
    throw new Error('Only the main process signs the audit log');
  }

  async close(): Promise<void> {}

  #sendRecords(): void {
    const [lines, batch] = [this.#lines, this.#nextBatch];
    this.#lines = [];
    this.#nextBatch = undefined;
    this.#isWriting = true;
    const goOn = () => {
      this.#isWriting = false;
      if (this.#nextBatch !== undefined) this.#sendRecords();
    };
    // A record is JSON on one line, so a line break separates two of them.
    this.#request(kinds.audit, lines.join('\n')).then(
      () => {
        goOn();
        batch?.resolve();
      },
      (error: unknown) => {
        goOn();
        batch?.reject(error);
      },
    );
  }

  #request(kind: number, body?: string): Promise<Buffer> {
    if (this.#socket.destroyed) return Promise.reject(stopping());
    this.#latestId = this.#latestId === ID_MAX ? 1 : this.#latestId + 1;
    const response = deferred<Buffer>();
    this.#pending.set(this.#latestId, response);
    writeFrame(this.#socket, kind, this.#latestId, body);
    return response.promise;
  }
}

/** Answers a `ReadLink`. */
export function handleReads(
  socket: Socket,
  main: {
    readonly readIndex: () => Promise<number>;
    readonly state: () => AppliedState;
    readonly appendAudit: (record: AuditRecord) => Promise<void>;
  },
): void {
  const answer = async (kind: number, body: Buffer): Promise<Uint8Array> => {
    if (kind === kinds.readIndex) {
      const index = Buffer.allocUnsafe(INDEX_BYTES);
      index.writeDoubleLE(await main.readIndex());
      return index;
    }
    if (kind === kinds.state) {
      const { revision, ageMs, inOutage, isCutOff = false } = main.state();
      const fields = [revision, ageMs, Number(inOutage), Number(isCutOff)];
      const state = Buffer.allocUnsafe(fields.length * INDEX_BYTES);
      for (const [at, value] of fields.entries()) state.writeDoubleLE(value, at * INDEX_BYTES);
      return state;
    }
    const lines = body.toString().split('\n');
    await Promise.all(lines.map((line) => main.appendAudit(recordIn(line))));
    return NOTHING;
  };
  readFrames(socket, ({ kind, id, body }) => {
    answer(kind, body).then(
      (bytes) => writeFrame(socket, kinds.done, id, bytes),
      (error: unknown) => writeFrame(socket, kinds.failed, id, JSON.stringify(shown(error))),
    );
  });
}

const NOTHING = new Uint8Array();

function recordIn(line: string): AuditRecord {
  const end = line.indexOf(' ');
  return { type: line.slice(0, end) as AuditRecord['type'], members: [line.slice(end + 1)] };
}

function shown(error: unknown): ReportedFailure {
  if (!(error instanceof StrongroomError)) return { code: 'node.internal' };
  const { code, message, details } = error;
  return { code, message, details };
}

function stopping(): StrongroomError {
  return new StrongroomError('node.stopping', 'This node is shutting down; retry on another node');
}
