import { utf8Bytes, utf8Text } from '../../../src/lib/index.ts';
import type { Entry } from '../../../src/raft/index.ts';

/** A write, as it is stored in the simulated log. */
export interface Command {
  /** Id of the client's call. Retries have the same id. */
  readonly id: string;
  /** Number of the attempt, which makes every entry unique. */
  readonly attempt: number;
  readonly key: string;
  readonly value: string;
  readonly cas?: number;
}

export type WriteResult =
  | { readonly kind: 'put'; readonly version: number; readonly revision: number }
  | { readonly kind: 'cas-mismatch' };

export interface StoredVersion {
  readonly value: string;
  readonly version: number;
  readonly revision: number;
}

export const encodeCommand = (command: Command): Uint8Array => utf8Bytes(JSON.stringify(command));

/**
 * Versioned secrets, derived from the log. A node's state is the result of all entries up to its applied index. One
 * history serves all nodes, because the simulation's checker already proves that every node applies the same entry at
 * each index. Only the applied index differs between nodes.
 */
export class KvHistory {
  readonly #versions = new Map<string, StoredVersion[]>();
  /** The result of each write by the id of its call, so a retry is not applied twice. */
  readonly #results = new Map<string, WriteResult>();
  #upTo = 0;

  /** Records an entry that any node has applied. Each index counts once. */
  applied(entry: Entry): void {
    if (entry.index <= this.#upTo) return;
    this.#upTo = entry.index;
    if (entry.kind !== 'command') return;
    const command = JSON.parse(utf8Text(entry.data)) as Command;
    if (!this.#results.has(command.id)) this.#results.set(command.id, this.#do(command, entry));
  }

  /**
   * Returns the result of a call.
   * @throws Error if no node has applied it.
   */
  resultOf(id: string): WriteResult {
    const result = this.#results.get(id);
    if (result === undefined) throw new Error(`Nobody has applied call ${id}`);
    return result;
  }

  /** Returns the secret as seen by a node that has applied everything up to `index`. */
  read(key: string, index: number): StoredVersion | undefined {
    return this.#versions.get(key)?.findLast((version) => version.revision <= index);
  }

  #do({ key, value, cas }: Command, { index }: Entry): WriteResult {
    const versions = this.#versions.get(key) ?? [];
    const present = versions.at(-1)?.version ?? 0;
    if (cas !== undefined && cas !== present) return { kind: 'cas-mismatch' };
    const made = { value, version: present + 1, revision: index };
    versions.push(made);
    this.#versions.set(key, versions);
    return { kind: 'put', version: made.version, revision: made.revision };
  }
}
