import { type Cancellation, equalBytes, hasCode, StrongroomError } from '../../lib/index.ts';
import { allowedOfMember, isLeadersOwn, type SealRecords } from '../../seal/index.ts';
import type { Revision } from '../../store/index.ts';
import type { PeerRequest } from '../cluster/peers/peer-request.ts';
import type { SystemRecords } from '../cluster/records/system-records.ts';

const WRITE_MS = 15_000;

type Values = ReadonlyMap<string, Uint8Array | undefined>;
export type SealWrite = Extract<PeerRequest, { readonly kind: 'seal-records' }>;
type Records = Pick<SystemRecords, 'get' | 'write' | 'onChange'>;

export interface SealRecordsDeps {
  readonly isLeader: () => boolean;
  readonly callLeader: (request: SealWrite) => Promise<void>;
  /** Resolves once this node's own copy shows everything that was committed until now. */
  readonly catchUp: (signal: Cancellation) => Promise<void>;
  /** Whether the proof shows that the sending member has the root key. */
  readonly isProof?: (proof: Uint8Array) => boolean;
  /** Whether it shows that the member acts for the person who sealed by hand. */
  readonly isSealersToken?: (proof: Uint8Array) => boolean;
}

/**
 * The seal's records among the cluster's own. A node that is not the leader has the leader write them. For example, all
 * nodes must know of a wrong PIN before any of them tries again.
 */
export class ReplicatedSealRecords implements SealRecords {
  readonly #records: Records;
  readonly #deps: SealRecordsDeps;

  constructor(records: Records, deps: SealRecordsDeps) {
    this.#records = records;
    this.#deps = deps;
  }

  read(name: string): Uint8Array | undefined {
    return this.#records.get(name)?.value;
  }

  async write(changes: Values, expected: Values = new Map(), proof?: Uint8Array): Promise<void> {
    if (this.#deps.isLeader()) return this.writeHere(changes, expected);
    if (isLeadersOwn(changes)) throw lostLeadership();
    const request = {
      kind: 'seal-records',
      changes: toBase64(changes),
      expected: toBase64(expected),
      ...(proof && { proof: Buffer.from(proof).toString('base64') }),
    } as const;
    const { callLeader, catchUp } = this.#deps;
    try {
      await callLeader(request);
    } catch (error) {
      // The caller will read the records and try again, so it must see the change that was in the way.
      if (hasCode(error, 'store.conflict')) await catchUp(AbortSignal.timeout(WRITE_MS));
      throw error;
    }
    await catchUp(AbortSignal.timeout(WRITE_MS));
  }

  /**
   * On the leader: writes the changes that another member may make, see `allowedOfMember`.
   * @throws StrongroomError `auth.permission-denied`, `store.conflict`
   */
  async writeFor(member: number, request: SealWrite): Promise<void> {
    const { proof } = request;
    const allowed = allowedOfMember(this, fromBase64(request.changes), {
      member,
      proof: proof === undefined ? undefined : new Uint8Array(Buffer.from(proof, 'base64')),
      isProof: this.#deps.isProof ?? (() => false),
      isSealersToken: this.#deps.isSealersToken,
    });
    if (allowed.size > 0) await this.writeHere(allowed, fromBase64(request.expected));
  }

  /** On the leader: writes changes to the seal's records. */
  async writeHere(changes: Values, expected: Values): Promise<void> {
    const reads = new Map<string, Revision>();
    for (const [name, wanted] of expected) {
      const found = this.#records.get(name);
      if (!same(found?.value, wanted)) throw conflict();
      reads.set(name, found?.revision ?? (0 as Revision));
    }
    const written = await this.#records.write(changes, reads, AbortSignal.timeout(WRITE_MS));
    if (!written) throw conflict();
  }

  onChange(callback: () => void): () => void {
    return this.#records.onChange('seal/', callback);
  }
}

export function fromBase64(values: Readonly<Record<string, string | null>>): Values {
  return new Map(
    Object.entries(values).map(([name, value]) => [
      name,
      value === null ? undefined : new Uint8Array(Buffer.from(value, 'base64')),
    ]),
  );
}

function toBase64(values: Values): Record<string, string | null> {
  return Object.fromEntries(
    [...values].map(([name, value]) => [
      name,
      value === undefined ? null : Buffer.from(value).toString('base64'),
    ]),
  );
}

function same(a: Uint8Array | undefined, b: Uint8Array | undefined): boolean {
  return a === undefined || b === undefined ? a === b : equalBytes(a, b);
}

function lostLeadership(): StrongroomError {
  return new StrongroomError(
    'raft.not-leader',
    'Cannot change the seal here: leadership has just moved to another node; retry',
  );
}

function conflict(): StrongroomError {
  return new StrongroomError(
    'store.conflict',
    'Cannot write the seal: its records were changed meanwhile; check its status and retry',
  );
}
