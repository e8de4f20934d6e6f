/**
 * `import snapshot --check` is the import itself, run against a copy of the leader's state. So both meet the same
 * validation, limits, configuration and existing data, and there is no second set of rules that could disagree.
 *
 * The copy has no connection to Raft and no background jobs. It is encrypted like the state, and its keys are only in
 * memory. Each step needs a root token that the real vault accepts, so a token that was revoked since opens nothing.
 * This is safe with
 * - a lost disk or a crash, because nothing depends on the copy, and a node deletes it when it starts.
 * - a replaced leader, because the old one deletes its copy, and the new one refuses the id. The check is run again.
 * - a seal or a restore, because the copy's keys are overwritten as soon as the node's own barrier closes.
 * - a wrong clock, because only the monotonic clock ends an abandoned rehearsal.
 * - a disk that fills up, because the copy is then deleted.
 */
import { StrongroomError, sleep, type Timer } from '../../../lib/index.ts';
import { runGuarded } from '../../../lib/jobs/index.ts';
import type { Rehearse } from '../../../vault/index.ts';
import type { Needs } from '../../cluster/needs.ts';
import { type CopyDeps, openVaultCopy, type VaultCopy } from './vault-copy.ts';

const IDLE_MS = 300_000;
const WATCH_MS = 1_000;
/** Copying a large state takes longer than a request may, so the client repeats its request. */
const WAIT_MS = 1_000;

type NodeParts = Needs<'space' | 'store' | 'participation'>;

/** The one rehearsal that a node runs at a time. A new one replaces it. */
export class Rehearsals implements AsyncDisposable {
  readonly #node: NodeParts;
  readonly #deps: CopyDeps;
  #current: { readonly id: string; readonly copy: Promise<VaultCopy> } | undefined;
  #closed: Promise<unknown> = Promise.resolve();
  #timer: Timer | undefined;
  #usedAtMs = 0;

  constructor(node: NodeParts, deps: CopyDeps) {
    this.#node = node;
    this.#deps = deps;
    deps.gate.keyring.onBarrier(() => this.#close());
    node.participation.onLeading(() => this.#close());
  }

  readonly handle: Rehearse = async (request, from) => {
    const { id, step } = request;
    const { clock } = this.#node;
    if (step === 'open' && this.#current?.id !== id) {
      this.#close();
      this.#current = { id, copy: this.#closed.then(() => openVaultCopy(this.#node, this.#deps)) };
      this.#watch();
    }
    if (this.#current?.id !== id)
      throw new StrongroomError(
        'import.refused',
        'Cannot continue the check: another one has begun, the leader has changed, or its disk is nearly full. Run it again',
      );
    const { copy } = this.#current;
    this.#usedAtMs = clock.monotonicMs();
    if (step === 'open')
      return { status: (await Promise.race([copy, sleep(clock, WAIT_MS)])) ? 200 : 202 };
    if (step !== 'close') return await (await copy).handle(request, from);
    await this[Symbol.asyncDispose]();
    return {};
  };

  async [Symbol.asyncDispose](): Promise<void> {
    this.#close();
    await this.#closed;
  }

  #watch(): void {
    const { clock, space } = this.#node;
    this.#timer = clock.after(WATCH_MS, () => {
      if (space.lack !== undefined || clock.monotonicMs() - this.#usedAtMs > IDLE_MS) this.#close();
      else this.#watch();
    });
  }

  #close(): void {
    const copy = this.#current?.copy.catch(() => undefined);
    this.#current = undefined;
    this.#timer?.cancel();
    if (copy !== undefined)
      this.#closed = runGuarded(
        this.#node,
        'rehearsal',
        async () => await (await copy)?.[Symbol.asyncDispose](),
      );
  }
}
