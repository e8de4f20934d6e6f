import { deferred } from '../lib/index.ts';
import type { messages } from '../lib/wire/index.ts';
import { isPlaintext, parseAddress } from './address.ts';
import { Node } from './node.ts';
import { type ClientSettings, clientBounds } from './options.ts';

const isAddress = (text: string) => /:\d+$/.test(text);

export type KnownMember = Pick<
  messages.ClusterMember,
  'apiAddress' | 'region' | 'kind' | 'role' | 'term'
> & { readonly isUnproven?: boolean };

/** The known nodes, in the order in which they are tried. */
export class Nodes {
  readonly #settings: ClientSettings;
  readonly #nodes = new Map<string, Node>();
  /** The configured nodes. They are never removed, because the client finds the others through them. */
  readonly #configured: ReadonlySet<string>;
  /**
   * Whether members may be contacted in plain text. Only if all configured addresses are, because a node's response
   * must not turn TLS off.
   */
  readonly #learnsPlaintext: boolean;
  /** The node that is tried first: the leader, or else the one that answered last. */
  #preferred: string | undefined;
  #knowsLeader = false;
  /** The client's region: the configured one, or else that of the replica at its first address. */
  #region: string | undefined;

  /** @throws StrongroomError `request.invalid` */
  constructor(addresses: readonly string[], settings: ClientSettings) {
    this.#settings = settings;
    this.#region = settings.region;
    this.#configured = new Set(addresses.map((address) => this.at(address).target));
    this.#learnsPlaintext = addresses.every((address) => isPlaintext(address, settings));
  }

  /** Whether the client has found the leader, and that node has not failed since. */
  get knowsLeader(): boolean {
    return this.#knowsLeader;
  }

  /** The nodes of the client's region. */
  get near(): readonly Node[] {
    return [...this.#nodes.values()].filter(
      ({ region }) => this.hasRegion && region === this.#region,
    );
  }

  isConfigured({ target }: Node): boolean {
    return this.#configured.has(target);
  }

  /** Connects to the unproven ones of `nodes` together, and waits a limited time until one is reached. */
  async probe(nodes: readonly Node[], waitMs: number): Promise<void> {
    const probes = nodes.filter(({ isUnproven }) => isUnproven).map((node) => node.probe());
    if (probes.length === 0) return;
    const { promise, resolve } = deferred<void>();
    const timer = this.#settings.clock.after(waitMs, resolve);
    await Promise.race([Promise.any(probes).catch(() => {}), promise]);
    timer.cancel();
  }

  get hasRegion(): boolean {
    return this.#region !== undefined;
  }

  /**
   * Returns the nodes in the order to try: with `isNear`, those of the client's region first. Of the others, voters
   * come first, because a replica only forwards and is the first to be cut off. Nodes that failed recently follow,
   * and unproven ones come last.
   */
  inOrder(isNear: boolean): readonly Node[] {
    const nowMs = this.#settings.clock.monotonicMs();
    const region = this.#region;
    const distance = (node: Node) => {
      if (isNear && (region === undefined || node.region === region)) return 0;
      return node.isReplica ? 4 : 2;
    };
    const rank = (node: Node) =>
      (node.isUnproven ? 16 : 0) +
      (node.avoidUntilMs > nowMs ? 8 : 0) +
      distance(node) +
      (node.target === this.#preferred ? 0 : 1);
    return [...this.#nodes.values()].sort((a, b) => rank(a) - rank(b));
  }

  /** @throws StrongroomError `request.invalid` */
  at(address: string): Node {
    const { target } = parseAddress(address);
    let node = this.#nodes.get(target);
    if (node === undefined) {
      node = new Node(address, this.#settings);
      this.#nodes.set(target, node);
    }
    return node;
  }

  worked(node: Node): void {
    node.avoidUntilMs = 0;
    this.#preferred ??= node.target;
  }

  /** Moves a node to the end of the order for a while. @param lacksLeader the node answered, but knew no leader. */
  failed(node: Node, { lacksLeader = false } = {}): void {
    node.avoidUntilMs = this.#settings.clock.monotonicMs() + clientBounds.avoidMs;
    node.lacksLeader = lacksLeader;
    for (const spare of this.#nodes.values()) if (spare.isUnproven) void spare.probe();
    if (this.#preferred !== node.target) return;
    this.#preferred = undefined;
    this.#knowsLeader = false;
  }

  /** Records what a node says about itself. Its address here may differ from the one that the cluster knows. */
  identify(node: Node, { region, kind }: Pick<KnownMember, 'region' | 'kind'>): void {
    node.region = region;
    const [first] = this.#configured;
    const isNonVoter = kind === 'replica' || kind === 'learner';
    if (isNonVoter && node.target === first) this.#region ??= region;
  }

  /** Updates the known nodes from a node's list of members, and turns to the leader. */
  learn(members: readonly KnownMember[]): void {
    this.addSpares(members);
    const usable = this.#usable(members);
    for (const { apiAddress, kind } of usable) this.at(apiAddress).isReplica = kind === 'replica';
    // The leader with the highest term counts, because a node that was cut off may still report itself as leader.
    const [leader] = usable.filter(({ role }) => role === 'leader').sort((a, b) => b.term - a.term);
    if (leader !== undefined) return this.#prefer(leader.apiAddress);
    // The client is probably cut off with the node that has responded, and would wait for each voter beyond the cut.
    for (const { apiAddress, role } of usable) {
      const node = this.at(apiAddress);
      if (role === 'unreachable' && !this.isConfigured(node))
        this.failed(node, { lacksLeader: true });
    }
  }

  #usable(members: readonly KnownMember[]): readonly KnownMember[] {
    return members
      .slice(0, clientBounds.nodesMax)
      .filter(({ apiAddress }) => this.#mayLearn(apiAddress));
  }

  /** Updates the known nodes, but stays with the present one. Behind a load balancer, the others may be unreachable. */
  addSpares(members: readonly KnownMember[]): void {
    const current = new Set<string>();
    for (const member of this.#usable(members)) {
      const isNew = !this.#nodes.has(parseAddress(member.apiAddress).target);
      const node = this.at(member.apiAddress);
      node.isUnproven = member.isUnproven === true && (isNew || node.isUnproven);
      node.region = member.region;
      current.add(node.target);
    }
    for (const [target, node] of this.#nodes) {
      // A node with running calls is not removed yet, because it may be a member under another name.
      if (current.has(target) || this.#configured.has(target) || node.isBusy) continue;
      node.close();
      this.#nodes.delete(target);
    }
  }

  /**
   * Whether an address from a node's response may be used. A misconfigured node must not cause tokens to be sent in
   * plain text.
   */
  #mayLearn(address: string): boolean {
    if (!isAddress(address)) return false;
    return this.#learnsPlaintext || parseAddress(address).scheme !== 'http';
  }

  #prefer(leader: string): void {
    const node = this.at(leader);
    if (node.isUnproven) void node.probe();
    // Other nodes still name a leader for a moment after it has failed.
    if (!node.lacksLeader && node.avoidUntilMs > this.#settings.clock.monotonicMs()) return;
    this.#preferred = node.target;
    this.#knowsLeader = true;
    // The new leader is tried first again if it was only avoided for knowing no leader during the election.
    if (node.lacksLeader) node.avoidUntilMs = 0;
  }

  close(): void {
    for (const node of this.#nodes.values()) node.close();
  }
}
