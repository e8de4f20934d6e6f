import { type Cancellation, equalBytes, StrongroomError, utf8Text } from '../../../lib/index.ts';
import { type JobDeps, runGuarded } from '../../../lib/jobs/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { type Member, memberSchema } from './member.ts';
import type { SystemRecords } from './system-records.ts';

const MEMBERS_MAX = 1000;
export const MEMBER_RECORDS = 'members/';

export const memberRecord = (node: number) => `${MEMBER_RECORDS}${String(node).padStart(10, '0')}`;

export function encodeMember(member: Member): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(member));
}

/** Reads the members from the present state. */
export async function readMembers(records: Pick<SystemRecords, 'list'>): Promise<Member[]> {
  const found = await records.list(MEMBER_RECORDS, MEMBERS_MAX);
  return found.map(({ value }) => decodeMember(value));
}

/** Where other nodes reach a member. */
export type PeerContact = Pick<Member, 'node' | 'peerAddress'>;

/** The fields of a member record that the node may change itself. */
export type MemberAddresses = Pick<Member, 'peerAddress' | 'metricsAddress' | 'version'> &
  Partial<Pick<Member, 'apiAddress'>>;

/**
 * Records where a member is now. The node cannot change the rest of its record, so it stays demoted or removed if that
 * happened at the same time.
 *
 * @throws StrongroomError `cluster.unknown-member`; `store.conflict`, after which it may try again.
 */
export async function recordAddresses(
  records: Pick<SystemRecords, 'get' | 'write'>,
  node: number,
  now: MemberAddresses,
  signal: Cancellation,
): Promise<void> {
  const name = memberRecord(node);
  const before = records.get(name);
  if (before === undefined) {
    throw new StrongroomError(
      'cluster.unknown-member',
      `Cannot record the address of node ${node}: it is not a member of this cluster`,
    );
  }
  const after = encodeMember({ ...decodeMember(before.value), ...now });
  if (equalBytes(after, before.value)) return;
  const expected = new Map([[name, before.revision]]);
  if (await records.write(new Map([[name, after]]), expected, signal)) return;
  throw new StrongroomError(
    'store.conflict',
    `Cannot record the address of node ${node}: its record was changed at the same time`,
  );
}

/**
 * The members of the cluster in the state that this node has applied. Until it has one, they are those that it knew
 * when it joined. They are cached, and read again when a member record changes.
 */
export class Members implements Disposable {
  readonly #records: SystemRecords;
  readonly #contacts: readonly Member[];
  readonly #routes: Readonly<Record<string, string>>;
  readonly #unsubscribe: () => void;
  readonly #listeners = new Set<() => void>();
  #members = new Map<number, Member>();
  /** Members whose address differs from their record, which cannot be changed without a leader. */
  readonly #met = new Map<number, { readonly at: string; readonly replaces: string }>();
  #override: readonly Member[] | undefined;
  #reloading = false;
  #again = false;

  /** @param routes addresses that replace a member's own, by node id or name, for a peer behind a tunnel or a proxy. */
  constructor(
    records: SystemRecords,
    contacts: readonly Member[],
    routes: Readonly<Record<string, string>>,
    deps: JobDeps,
  ) {
    this.#records = records;
    this.#contacts = contacts;
    this.#routes = routes;
    this.#members = new Map(contacts.map((member) => [member.node, member]));
    this.#unsubscribe = records.onChange(
      MEMBER_RECORDS,
      () => void runGuarded(deps, 'member-list', () => this.reload()),
    );
  }

  all(): readonly Member[] {
    return [...this.#members.values()].sort((a, b) => a.node - b.node);
  }

  get(node: number): Member | undefined {
    return this.#members.get(node);
  }

  peerAddressOf(node: NodeId | number): string | undefined {
    return this.routeTo(node) ?? this.#locationOf(node);
  }

  /** The address that this node's configuration sets for a member. */
  routeTo(node: number): string | undefined {
    const name = this.#members.get(node)?.name;
    return this.#routes[String(node)] ?? (name === undefined ? undefined : this.#routes[name]);
  }

  /** The addresses that members have announced, without this node's own routes, which do not help others. */
  announced(): readonly PeerContact[] {
    return this.all().flatMap(({ node }) => {
      const peerAddress = this.#locationOf(node);
      return peerAddress === undefined ? [] : [{ node, peerAddress }];
    });
  }

  /**
   * Notes the address at which a member was reached, or which it announced. Its certificate has proved its identity.
   * The address is used until the member's record changes.
   */
  met({ node, peerAddress }: PeerContact): void {
    const recorded = this.#members.get(node)?.peerAddress;
    if (recorded === undefined || recorded === peerAddress) this.#met.delete(node);
    else this.#met.set(node, { at: peerAddress, replaces: recorded });
  }

  #locationOf(node: number): string | undefined {
    const recorded = this.#members.get(node)?.peerAddress;
    const met = this.#met.get(node);
    return met !== undefined && met.replaces === recorded ? met.at : recorded;
  }

  /** Uses these members instead of the records. With `undefined`, the records count again from their next reload. */
  override(members: readonly Member[] | undefined): void {
    this.#override = members;
    if (members === undefined) return;
    this.#members = new Map(members.map((member) => [member.node, member]));
    for (const listener of this.#listeners) listener();
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reads the records again. Calls that arrive meanwhile share one more run. */
  async reload(): Promise<void> {
    if (this.#reloading) {
      this.#again = true;
      return;
    }
    this.#reloading = true;
    try {
      do {
        this.#again = false;
        const members = await readMembers(this.#records);
        // A node that has no state yet knows only the members from when it joined.
        const known = this.#override ?? (members.length > 0 ? members : this.#contacts);
        this.#members = new Map(known.map((member) => [member.node, member]));
      } while (this.#again);
    } finally {
      this.#reloading = false;
    }
    for (const listener of this.#listeners) listener();
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.#listeners.clear();
  }
}

export function decodeMember(value: Uint8Array): Member {
  return memberSchema.parse(JSON.parse(new TextDecoder().decode(value)));
}

/** The id of the next node. Ids are counted up and never used again. */
export const NEXT_NODE_RECORD = 'cluster/next-node';
export const HOSTS_RECORDS = 'cluster/hosts/';
/** The hosts that a member may have in its certificate although it does not answer there. */
export const grantedHostsRecord = (node: number) => `${HOSTS_RECORDS}${node}`;

export function grantedHosts(records: Pick<SystemRecords, 'get'>, node: number): readonly string[] {
  const record = records.get(grantedHostsRecord(node));
  return record === undefined ? [] : (JSON.parse(utf8Text(record.value)) as readonly string[]);
}

/** Whether a node was a member and has been removed, according to the local state. */
export function wasRemoved(records: Pick<SystemRecords, 'get'>, node: number): boolean {
  const next = records.get(NEXT_NODE_RECORD);
  const wasLetIn = next !== undefined && node < Number(utf8Text(next.value));
  return wasLetIn && records.get(memberRecord(node)) === undefined;
}

export function removed(node: number): StrongroomError {
  return new StrongroomError(
    'cluster.removed',
    `Node ${node} was removed from this cluster; to use this machine again, empty its data directory and join it with a new token`,
  );
}
