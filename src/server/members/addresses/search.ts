import type { Clock } from '../../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../../lib/jobs/index.ts';
import type { Members, PeerContact } from '../../cluster/records/members.ts';

/** Interval of the search, so a member that has moved is found within seconds at little cost. */
const LOOK_MS = 1_000;
/** Members that have not moved answer well within this time. Only after that are their API addresses tried. */
const API_SEARCH_AFTER_MS = 300;
/** How often this node tries to connect to a member that is off. */
const RECONNECT_MS = 5_000;

export interface SearchDeps extends JobDeps {
  readonly self: PeerContact;
  readonly members: Pick<
    Members,
    'all' | 'get' | 'met' | 'peerAddressOf' | 'announced' | 'routeTo'
  >;
  /** Whether this node takes part: it knows a leader, or another node feeds it. */
  readonly isParticipating: () => boolean;
  /**
   * Sends this node's address to the member at `contact`.
   * @returns the members and addresses that it knows; undefined if a certificate does not prove that it is there.
   */
  readonly announce: (contact: PeerContact) => Promise<readonly PeerContact[] | undefined>;
  /** API addresses in the configuration. Each may lead to any member. */
  readonly contacts: readonly string[];
  /** Finds the member behind an API address, and where other nodes reach it; undefined if there is none. */
  readonly locate: (apiAddress: string) => Promise<PeerContact | undefined>;
  readonly clock: Clock;
}

/** The progress of one search. */
interface Round {
  readonly missing: Set<number>;
  readonly tried: Set<string>;
}

/**
 * Connects members whose addresses differ from their records, because one or all of them started at another address, as
 * pods do. Records change only through a leader, and nodes that cannot reach one another have none. So a node that
 * starts, or has lost the others, sends its address to every member, learns from each response where the others are, and
 * tries API addresses to find those that do not answer. A reported address is used only once the member there has
 * proved its identity with its certificate.
 *
 * A member that was off meanwhile knows only old addresses and may find nobody, so the others keep sending it theirs.
 */
export class Search implements AsyncDisposable {
  readonly #deps: SearchDeps;
  readonly #job: BackgroundJob;
  #hasAnnounced = false;
  /** Members that do not have this node's address yet. */
  #uninformed: ReadonlySet<number> = new Set();
  #announceAgainMs = 0;

  constructor(deps: SearchDeps) {
    this.#deps = deps;
    this.#job = new BackgroundJob(deps, {
      name: 'member-search',
      everyMs: LOOK_MS,
      run: () => this.#check(),
    });
  }

  /** Checks whether to search. Even a healthy node sends its address, because members it reaches may not reach it. */
  async #check(): Promise<void> {
    const { members, self, isParticipating, clock } = this.#deps;
    const isKnown = members.get(self.node)?.peerAddress === self.peerAddress;
    if (!this.#hasAnnounced || !isKnown || !isParticipating()) {
      await this.round();
      this.#hasAnnounced = true;
    } else if (this.#uninformed.size > 0 && clock.monotonicMs() >= this.#announceAgainMs) {
      const round = this.#begin((node) => this.#uninformed.has(node));
      await this.#follow(this.#known(), round);
      this.#end(round);
    }
  }

  /** Searches once for every member. */
  async round(): Promise<void> {
    const round = this.#begin(() => true);
    const soon = new Promise<void>((resolve) =>
      this.#deps.clock.after(API_SEARCH_AFTER_MS, resolve),
    );
    const following = this.#follow(this.#known(), round);
    await Promise.race([following, soon]);
    if (round.missing.size > 0)
      await this.#follow(await this.#queryApiAddresses(round.missing), round);
    await following;
    this.#end(round);
  }

  #begin(isWanted: (node: number) => boolean): Round {
    const { members, self } = this.#deps;
    const others = members.all().filter(({ node }) => node !== self.node && isWanted(node));
    return { missing: new Set(others.map(({ node }) => node)), tried: new Set() };
  }

  #end({ missing }: Round): void {
    this.#uninformed = missing;
    this.#announceAgainMs = this.#deps.clock.monotonicMs() + RECONNECT_MS;
  }

  #known(): readonly PeerContact[] {
    const { members } = this.#deps;
    return members.all().flatMap(({ node }) => {
      const peerAddress = members.peerAddressOf(node);
      return peerAddress === undefined ? [] : [{ node, peerAddress }];
    });
  }

  /** Sends this node's address to the members at `contacts`, and to those that they report. */
  async #follow(contacts: readonly PeerContact[], round: Round): Promise<void> {
    await this.#contactAll(await this.#contactAll(contacts, round), round);
  }

  /** @returns the members and addresses that the responses contain. */
  async #contactAll(
    contacts: readonly PeerContact[],
    { missing, tried }: Round,
  ): Promise<readonly PeerContact[]> {
    const { members, announce } = this.#deps;
    const responses = await Promise.all(
      contacts.map(async (contact) => {
        const { node, peerAddress } = contact;
        const route = members.routeTo(node);
        const attempt = `${node} at ${peerAddress}`;
        if (!missing.has(node) || tried.has(attempt)) return [];
        // A member behind a tunnel can be reached only through it.
        if (route !== undefined && route !== peerAddress) return [];
        tried.add(attempt);
        const heard = await announce(contact);
        if (heard === undefined) return [];
        missing.delete(node);
        if (route === undefined) members.met(contact);
        return heard;
      }),
    );
    return responses.flat();
  }

  async #queryApiAddresses(missing: ReadonlySet<number>): Promise<readonly PeerContact[]> {
    const { members, contacts, locate } = this.#deps;
    const recorded = members.all().filter(({ node }) => missing.has(node));
    const addresses = new Set([...contacts, ...recorded.map(({ apiAddress }) => apiAddress)]);
    const found = await Promise.all([...addresses].map((address) => locate(address)));
    return found.filter((contact) => contact !== undefined);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#job[Symbol.asyncDispose]();
  }
}
