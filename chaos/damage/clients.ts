import { errorMessage, hasCode, type Random, StrongroomError } from '../../src/lib/index.ts';
import { type Call, plainSecrets, recordKinds } from '../operators/record-kinds.ts';
import { pick, Violation } from '../operators/search-run.ts';
import { TrackedData } from '../operators/tracked-data.ts';
import { encodeJson } from '../workloads/actor.ts';

const KINDS = recordKinds.filter(({ name }) =>
  /^(?:secret|tenant-secret|token|secret-id)$/.test(name),
);
const KEY = { mount: 'transit', name: 'orders' };
const FIRST_RECORDS = 60;
const CHANGES = 3;

/** Writes secrets, tokens and ciphertexts, and knows what the cluster has confirmed. */
export class Clients {
  readonly #data = new TrackedData();
  readonly #ciphertexts: string[] = [];
  #rotations = 0;
  /** The revision of the last confirmed rotation. */
  rotatedAt = 0;

  async prepare(call: Call, random: Random): Promise<void> {
    for (const kind of KINDS) await kind.prepare?.(call);
    await call('namespace.mount', { path: KEY.mount, type: 'transit' });
    await call('transit.createKey', KEY);
    const kinds = Array.from({ length: FIRST_RECORDS }, () => pick(random, KINDS));
    await Promise.all(kinds.map((kind) => this.#data.create(call, kind)));
  }

  /** Each of these writes may fail. */
  async write(call: Call, random: Random): Promise<void> {
    const changes = Array.from({ length: CHANGES }, () =>
      this.#data.change(call, pick(random, KINDS), random),
    );
    await Promise.allSettled([this.#rotateAndEncrypt(call), ...changes]);
  }

  /** Writes once more, so that each earlier write has taken effect or never will. */
  async settle(call: Call): Promise<void> {
    const { revision } = await plainSecrets.create(call, 'settled', 1);
    this.#data.ledger.settle(revision);
  }

  /**
   * Reads the records and the newest ciphertexts from a node.
   * @throws Violation for a wrong answer, and another error if the node gives none.
   */
  async check(call: Call, node: string, ciphertextsMax: number): Promise<void> {
    const read: Call = (operation, request, options) =>
      call(operation, request, options).catch((error: unknown) => {
        const isRefusal = hasCode(error, 'store.corrupt', 'store.diverged') || isTemporary(error);
        throw isRefusal ? new Error(errorMessage(error)) : error;
      });
    try {
      const { latestVersion } = await read('transit.getKey', KEY);
      if (latestVersion <= this.#rotations)
        throw new Violation(
          `${node} has version ${latestVersion} of a key after ${this.#rotations} confirmed rotations`,
        );
      const newest = this.#ciphertexts.slice(-ciphertextsMax);
      await Promise.all(
        newest.map((ciphertext) => read('transit.decrypt', { ...KEY, ciphertext })),
      );
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      throw new Violation(`${node} cannot decrypt a confirmed ciphertext: ${error.message}`, {
        cause: error,
      });
    }
    await this.#data.check(read, this.#data.ledger.revision, node);
  }

  async #rotateAndEncrypt(call: Call): Promise<void> {
    this.rotatedAt = (await call('transit.rotateKey', KEY)).revision;
    this.#rotations++;
    const { ciphertext = '' } = await call('transit.encrypt', {
      ...KEY,
      plaintext: encodeJson({}),
    });
    this.#ciphertexts.push(ciphertext);
  }
}

function isTemporary(error: unknown): boolean {
  return (
    error instanceof StrongroomError && (error.traits.http > 500 || error.traits.retry !== 'never')
  );
}
