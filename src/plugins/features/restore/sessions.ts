import { hex, StrongroomError, type Timer } from '../../../lib/index.ts';
import type { ReadContext } from '../../../vault/index.ts';
import { interrupted, type Opening, type RestoreDeps, refused } from './restore-job.ts';
import { Session } from './session.ts';

const SESSIONS_MAX = 4;
/** Longer than the longest request. */
const IDLE_MS = 150_000;

type Calling = Pick<ReadContext, 'caller'>;

interface Entry {
  readonly session: Session;
  readonly tokenHash: string;
  timer: Timer;
}

/** The leader's sessions. Each belongs to one token, and ends when it is idle. */
export class Sessions {
  readonly #deps: RestoreDeps;
  /** The least recently used comes first. */
  readonly #open = new Map<string, Entry>();

  constructor(deps: RestoreDeps) {
    this.#deps = deps;
  }

  /** @returns the id of a new session. */
  open({ caller }: Calling, opening: Opening & { readonly source: string }): string {
    const { core, sources } = this.#deps;
    if (sources === undefined)
      throw new StrongroomError('request.unknown-operation', 'Cannot read snapshots here');
    // A command that was killed has not closed its session, and must be repeatable at once.
    const [oldest] = [...this.#open].find(([, { tokenHash }]) => tokenHash === caller.hash) ?? [];
    if (this.#open.size >= SESSIONS_MAX && oldest !== undefined) void this.close(oldest);
    if (this.#open.size >= SESSIONS_MAX)
      throw refused(
        `${SESSIONS_MAX} other restores are running; an abandoned one ends within three minutes`,
      );
    const id = hex(core.random.bytes(16));
    const session = new Session(core.clock, sources, opening);
    this.#open.set(id, { session, tokenHash: caller.hash, timer: this.#closeLater(id) });
    return id;
  }

  has(id: string): boolean {
    return this.#open.has(id);
  }

  /** @throws StrongroomError `restore.interrupted` */
  get({ caller }: Calling, id: string): Session {
    const entry = this.#open.get(id);
    if (entry?.tokenHash !== caller.hash) throw interrupted();
    entry.timer.cancel();
    entry.timer = this.#closeLater(id);
    this.#open.delete(id);
    this.#open.set(id, entry);
    return entry.session;
  }

  async close(id: string): Promise<void> {
    const entry = this.#open.get(id);
    this.#open.delete(id);
    entry?.timer.cancel();
    try {
      await entry?.session[Symbol.asyncDispose]();
    } catch (error) {
      this.#deps.core.log.warn({ error: String(error) }, 'Cannot delete a staged backup');
    }
  }

  forget(): void {
    for (const id of this.#open.keys()) void this.close(id);
  }

  #closeLater(id: string): Timer {
    return this.#deps.core.clock.after(IDLE_MS, () => void this.close(id));
  }
}
