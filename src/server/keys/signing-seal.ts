import type { Barrier } from '../../barrier/index.ts';
import { SecretBytes, StrongroomError } from '../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../lib/telemetry/index.ts';
import { createSeal, type Seal, type SealOptions } from '../../seal/index.ts';
import type { Needs } from '../cluster/needs.ts';
import { KeyringKeeper, type Root } from './keyring-keeper.ts';
import type { LoginsWithoutLeader } from './logins-without-leader.ts';

type NodeParts = Needs<'records'>;
type Use = (barrier: Barrier) => Promise<void>;
type Options = Pick<SealOptions, 'pinGuard' | 'markSecrets' | 'onWrittenOff'> & {
  readonly slots: () => SealOptions['slots'];
  readonly logins: LoginsWithoutLeader;
};

/**
 * A second seal, which opens the root key only to sign the node's certificate. The node itself stays sealed until the
 * usual rules allow more, so a cluster that was sealed by hand stays so.
 */
export class SigningSeal implements AsyncDisposable {
  readonly #parts: NodeParts;
  readonly #options: Options;
  /** It lasts from one attempt to the next, because it knows when a refused PIN was replaced. */
  #seal: Seal | undefined;
  #isStopped = false;

  constructor(parts: NodeParts, options: Options) {
    this.#parts = parts;
    this.#options = options;
  }

  /** Tries the slots that need no people. @returns why none opened; undefined if `use` has run. */
  async open(use: Use): Promise<string | undefined> {
    if (this.#isStopped) return 'the node is stopping';
    this.#seal ??= this.#create();
    const seal = this.#seal;
    const found: { root?: Root } = {};
    const unlisten = seal.onUnsealed((key, id) => {
      found.root = { key: SecretBytes.copy(key.reveal()), id };
    });
    try {
      await seal.unseal();
    } finally {
      unlisten();
      this.#options.logins.endClaims();
    }
    if (found.root === undefined) return `the node is sealed: ${seal.status().reason}`;
    using _key = found.root.key;
    await this.#close();
    await withBarrier(this.#parts, found.root, use);
    return undefined;
  }

  /** Call it when the certificate is valid. */
  async forget(): Promise<void> {
    await this.#close();
    await this.#options.logins.forget();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    return this.#close();
  }

  async #close(): Promise<void> {
    const seal = this.#seal;
    this.#seal = undefined;
    await seal?.[Symbol.asyncDispose]();
  }

  #create(): Seal {
    const { identity, clock, random } = this.#parts;
    const { slots, logins, ...options } = this.#options;
    return createSeal({
      ...options,
      clusterId: identity.clusterId,
      nodeId: identity.node,
      slots: slots(),
      records: logins.records,
      clock,
      random,
      // Its lines would say that the node is unsealed. The caller logs why it does not open.
      log: quietLogger,
      metrics: quietMetrics,
    });
  }
}

/** Runs `use` with a barrier of its own, which is overwritten afterwards. */
export async function withBarrier(parts: NodeParts, root: Root, use: Use): Promise<void> {
  const { records, identity, random } = parts;
  const { clusterId } = identity;
  using keyring = new KeyringKeeper({ records, clusterId, random, log: quietLogger });
  keyring.open(root);
  const barrier = keyring.barrier();
  if (barrier === undefined)
    throw new StrongroomError('seal.sealed', 'Cannot decrypt the keyring with this root key');
  await use(barrier);
}
