import { createHmac, randomBytes } from 'node:crypto';
import type { Barrier } from '../../../barrier/index.ts';
import { equalBytes, hex, type SecretBytes } from '../../../lib/index.ts';

const SECRET = 'proof of nodes that are unsealed';
const CHALLENGE_BYTES = 16;

export const newChallenge = (): string => hex(randomBytes(CHALLENGE_BYTES));

/** Binds a proof to the two nodes, to a challenge, and to the side that shows it: the caller or the called node. */
interface ProofContext {
  readonly as: 'asking' | 'asked' | 'owner';
  readonly node: number;
  readonly to: number;
  readonly challenge: string;
}

/**
 * Proves to other nodes that this one is unsealed. The content of its disk is not enough for that, not even the node's
 * certificate. A node that has the keys in memory can read everything that is stored, so it gains nothing more if
 * others trust it.
 */
export class KeyProof implements Disposable {
  #key: SecretBytes | undefined;
  readonly #listeners = new Set<() => void>();

  /** @param barrier undefined if the node is sealed. */
  use(barrier: Pick<Barrier, 'deriveSecret'> | undefined): void {
    this.#key?.[Symbol.dispose]();
    this.#key = barrier?.deriveSecret(SECRET);
    for (const listener of this.#listeners) listener();
  }

  /** Registers a listener that is called when the node is unsealed or sealed. */
  onChange(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** @returns a function that returns the present proof, cached until the key changes; undefined while sealed. */
  of({ as, node, to, challenge }: ProofContext): () => Uint8Array | undefined {
    let key: SecretBytes | undefined;
    let proof: Uint8Array | undefined;
    return () => {
      if (key === this.#key) return proof;
      key = this.#key;
      proof =
        key &&
        createHmac('sha256', key.reveal()).update(`${as} ${node} ${to} ${challenge}`).digest();
      return proof;
    };
  }

  /**
   * Vouches that a certificate or a request for one is this node's own. A proof for a connection is not enough after the
   * CA has leaked, because its holder can sit between two nodes. @returns base64; empty while sealed.
   */
  vouchFor(node: number, text: string): string {
    return Buffer.from(this.of({ as: 'owner', node, to: 0, challenge: text })() ?? []).toString(
      'base64',
    );
  }

  isVouched(node: number, text: string, proof = ''): boolean {
    return proof !== '' && equalBytes(Buffer.from(proof), Buffer.from(this.vouchFor(node, text)));
  }

  [Symbol.dispose](): void {
    this.#listeners.clear();
    this.use(undefined);
  }
}
