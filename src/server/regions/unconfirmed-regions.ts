import { type Cancellation, type Clock, sleep } from '../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../lib/jobs/index.ts';
import { RegionLinks, SharedRound } from '../../replication/index.ts';
import type { RegionLink, UnconfirmedRegion } from '../../vault/index.ts';

export interface UnconfirmedRegionsOptions extends JobDeps {
  readonly clock: Clock;
  readonly store: { readonly revision: number };
  /** Whether this node leads a cluster that has ever used the consistency setting. */
  readonly isResponsible: () => boolean;
  /** Whether this node leads and is unsealed. */
  readonly isServing: () => boolean;
  readonly identity: { readonly region: string };
  readonly hasRule: () => boolean;
  readonly others: () => readonly { readonly node: number; readonly region: string }[];
  /** Queries the revision that a node has applied, and that no crash takes back. */
  readonly appliedAt: (node: number, signal: Cancellation) => Promise<number>;
}

const POLL_MS = 1_000;
const WAIT_MS = 1_000;
const RETRY_MS = 20;

interface Contact {
  readonly round: SharedRound<void>;
  applied: number;
  atMs: number;
  /** The node missed a whole wait, so writes no longer wait for it. */
  isLate: boolean;
}

/** On the leader: finds the regions in which a node may still serve state from before a write. It decides nothing. */
export class UnconfirmedRegions implements Disposable {
  readonly #options: UnconfirmedRegionsOptions;
  readonly #contacts = new Map<number, Contact>();
  readonly #links: RegionLinks;
  readonly #job: BackgroundJob;
  /** There is no rule, and every node has confirmed that. */
  #isResting = false;

  constructor(options: UnconfirmedRegionsOptions) {
    this.#options = options;
    this.#links = new RegionLinks(options.clock);
    this.#job = new BackgroundJob(options, {
      name: 'unconfirmed-regions',
      everyMs: POLL_MS,
      run: () => this.#poll(),
    });
  }

  /** Whether any node may have a rule. One that is cut off doesn't know that the setting was reset. */
  get isWatching(): boolean {
    const isResponsible = this.#options.isResponsible();
    if (!isResponsible || this.#options.hasRule()) this.#isResting = false;
    return isResponsible && !this.#isResting;
  }

  /** The regions that lack the present revision. Without `waits`, only those that are known to be late. */
  async unconfirmed({ waits }: { readonly waits: boolean }): Promise<readonly UnconfirmedRegion[]> {
    const { store, others, clock } = this.#options;
    const { revision } = store;
    const nodes = others().map(({ node, region }) => ({ region, contact: this.#contact(node) }));
    if (waits) {
      const punctual = nodes.filter(({ contact }) => !contact.isLate);
      await Promise.all(punctual.map(({ contact }) => this.#await(contact, revision)));
    }
    const regions = new Map<string, number>();
    for (const { region, contact } of nodes) {
      if (contact.applied >= revision || !(waits || contact.isLate)) continue;
      regions.set(region, Math.max(regions.get(region) ?? 0, clock.monotonicMs() - contact.atMs));
    }
    return [...regions].map(([region, lastContactMs]) => ({ region, lastContactMs }));
  }

  /** Undefined if the region has no nodes. */
  linkTo(region: string): RegionLink | undefined {
    const { identity, others } = this.#options;
    if (region === identity.region) return { ...this.#links.to(region), silentMs: 0 };
    return others().some((other) => other.region === region) ? this.#links.to(region) : undefined;
  }

  [Symbol.dispose](): void {
    this.#job.stop();
  }

  async #poll(): Promise<void> {
    const { store, others, hasRule, identity } = this.#options;
    const isServing = this.#options.isServing();
    if (isServing && this.isWatching) this.#links.confirm(identity.region);
    else this.#links.reset({ isServing });
    if (!this.isWatching) return this.#contacts.clear();
    const { revision } = store;
    const hadRule = hasRule();
    const contacts = await Promise.all(
      others().map(async ({ node, region }) => {
        const contact = this.#contact(node);
        await this.#await(contact, revision);
        if (!contact.isLate) this.#links.confirm(region);
        return contact;
      }),
    );
    this.#isResting = !hadRule && contacts.every(({ applied }) => applied >= revision);
  }

  async #await(contact: Contact, revision: number): Promise<void> {
    const limit = AbortSignal.timeout(WAIT_MS);
    try {
      await contact.round.join(limit);
      for (let pauseMs = RETRY_MS; contact.applied < revision; pauseMs *= 2) {
        await sleep(this.#options.clock, pauseMs, limit);
        await contact.round.join(limit);
      }
      contact.isLate = false;
    } catch {
      contact.isLate = true;
    }
  }

  #contact(node: number): Contact {
    const { appliedAt, clock } = this.#options;
    const contact: Contact = this.#contacts.get(node) ?? {
      applied: 0,
      atMs: Number.NEGATIVE_INFINITY,
      isLate: false,
      round: new SharedRound(async () => {
        contact.applied = await appliedAt(node, AbortSignal.timeout(WAIT_MS));
        contact.atMs = clock.monotonicMs();
      }),
    };
    this.#contacts.set(node, contact);
    return contact;
  }
}
