import { isIP } from 'node:net';
import type { Uuid } from '../../barrier/index.ts';
import {
  equalBytes,
  invalidRequest,
  isNetwork,
  Networks,
  type OwnIdentity,
  type Reach,
} from '../../lib/index.ts';
import {
  anywhere,
  fixedAddressesOf,
  hostOf,
  isLocalNetwork,
  isOutsideAddress,
  LimitedReach,
  mayBeMetadata,
  namesOwnMachine,
} from '../../outbound/reach/index.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { ROOT_NAMESPACE } from '../records/record-areas.ts';
import { isListed, overLimit, type TenantProfile } from '../records/tenant-profile.ts';

type Rule = (address: string, host: string) => boolean;

/** The networks of a profile. Empty: the rule of tenants without a profile. */
type NetworkList = readonly string[];

/**
 * Stored with the addresses of a setting, as `isOutsideOnlyAfter` decides. Unless it is false, they must not lead to the
 * node's own machine. Addresses that were written under a profile's networks have those, and the time.
 * A record without it was stored before its kind had a guard, so in a namespace it has no exception.
 */
export type OutsideOnly =
  | boolean
  | { readonly networks: NetworkList; readonly atMs: number }
  | undefined;

type RevokedLease = Pick<LeaseRecord, 'networks' | 'movedUnder'> & { readonly issuedAtMs?: number };

/** Gives each namespace its way out of the node. A vault has one. */
export class EgressSource {
  readonly namespaces: { byUuid(uuid: Uuid): NamespaceRef | undefined };
  /** Networks of this machine or its link that the node's configuration opens to tenants without `networks`. */
  readonly allowAddresses: Networks;

  constructor(namespaces: EgressSource['namespaces'], allowAddresses = new Networks([])) {
    this.namespaces = namespaces;
    this.allowAddresses = allowAddresses;
  }

  of(namespace: Uuid): Egress {
    return new Egress(this, namespace);
  }

  /** Prepares a mount that was read from storage for running its plug-in. */
  open<Mount extends { area(kind: number): { readonly namespace: Uuid } }>(mount: Mount): Mount {
    return { ...mount, egress: this.of(mount.area(0).namespace) };
  }
}

/** For mounts that were only read from storage. It knows no tenant, so it allows them nothing. */
export const closedEgress = new EgressSource({ byUuid: () => undefined });

/**
 * What the mounts of one namespace may use of the node: its network, its identities, its HSM keys and its programs.
 * Only this class decides that. It reads the tenant's profile at each call, and never sees a caller.
 */
export class Egress {
  readonly #source: EgressSource;
  readonly #namespace: Uuid;
  /** While a lease is revoked: the networks under which it was issued. */
  readonly #issuedUnder: NetworkList | undefined;
  readonly #issuedAtMs: number;
  /** While the lease of a deleted namespace is revoked: the last networks of that namespace. */
  readonly #movedUnder: NetworkList | undefined;

  constructor(source: EgressSource, namespace: Uuid, lease?: RevokedLease) {
    this.#source = source;
    this.#namespace = namespace;
    this.#issuedUnder = lease && (lease.networks ?? []);
    this.#issuedAtMs = lease?.issuedAtMs ?? 0;
    this.#movedUnder = lease?.movedUnder;
  }

  /** Also allows what was allowed when a lease was issued, so that no change of a profile leaves credentials behind. */
  toRevoke(lease: RevokedLease): Egress {
    return new Egress(this.#source, this.#namespace, lease);
  }

  /** The networks of the tenant's profile; undefined if it has none. */
  get networks(): NetworkList | undefined {
    const networks = this.#profile?.networks ?? [];
    return networks.length === 0 ? undefined : networks;
  }

  /**
   * The way to the servers of a setting.
   * @param setting `isOutsideOnly` is false if the operator has chosen its addresses (`isOutsideOnlyAfter`).
   * @param addresses those in the setting. The operator's exception covers only their hosts.
   * @param options.namesMembers the servers name other members of their cluster. If one of the addresses is local,
   *   the exception then covers all names of this machine.
   */
  reach(
    setting: { readonly isOutsideOnly?: OutsideOnly },
    addresses: readonly string[],
    { namesMembers = false }: { readonly namesMembers?: boolean | undefined } = {},
  ): Reach {
    // A record from before the guard still serves to revoke what it has issued.
    const { isOutsideOnly = !this.#isRoot && this.#issuedUnder === undefined } = setting;
    const { allowAddresses } = this.#source;
    if (typeof isOutsideOnly === 'object' && isOutsideOnly.atMs >= this.#issuedAtMs)
      return this.#limited([], allowAddresses, { writtenUnder: isOutsideOnly.networks });
    if (isOutsideOnly) return this.outside();
    if (this.#isRoot && (this.#issuedUnder ?? []).length === 0) return anywhere;
    // Records of earlier releases lack some fields.
    const hosts = addresses.filter(Boolean).flatMap((address) => hostOf(address) ?? []);
    const isMember: Rule = (address, host) =>
      isOwnMachine(address, host) && addresses.some(namesOwnMachine);
    return this.#limited(hosts, allowAddresses, namesMembers ? { isMember } : {});
  }

  /** The way to a cloud. @param endpoints custom ones, which the setting must accept only from the operator. */
  reachOfCloud(endpoints: readonly string[]): Reach {
    return this.reach({ isOutsideOnly: false }, endpoints);
  }

  /**
   * The way to servers that get no exception, even in the root namespace, such as hooks.
   * @param allowAddresses another list of the node's configuration.
   */
  outside(allowAddresses = this.#source.allowAddresses): Reach {
    return this.#limited([], allowAddresses);
  }

  /** Checks addresses before they are stored. Names pass, because each use resolves them. @throws StrongroomError */
  admit(addresses: readonly string[]): void {
    const profile = this.#profile;
    if (profile === undefined || profile.networks.length === 0) return;
    const isAllowed = ruleOf(profile.networks);
    for (const host of addresses.flatMap((address) => hostOf(address) ?? [])) {
      const fixed = fixedAddressesOf(host);
      if (fixed.length > 0 && !fixed.some((address) => isAllowed(address, host)))
        throw outsideProfile(profile, host);
    }
  }

  /** For an external plug-in, whose connections the node can't check. @throws StrongroomError */
  requireAnyNetwork(): void {
    const profile = this.#profile;
    if (profile === undefined || profile.networks.length === 0 || this.#issuedUnder) return;
    throw overLimit(profile, 'networks', 'run an external plug-in, which connects by itself');
  }

  /** In a revocation only a profile grants an identity, because earlier releases moved leases without marking them. */
  isGranted(identity: OwnIdentity): boolean {
    if (this.#isRoot && this.#issuedUnder === undefined) return true;
    return this.#profile?.nodeIdentities.includes(identity) === true;
  }

  /**
   * Checks that a mount may act as the node. A revocation always may.
   * @param options.instead the settings that the mount needs otherwise.
   * @param options.servers those that the setting names in place of the cloud's own. They would get the node's tokens.
   * @throws StrongroomError `request.invalid`, `namespace.over-limit`
   */
  requireIdentity(
    identity: OwnIdentity,
    {
      instead,
      servers = [],
    }: { readonly instead?: string; readonly servers?: readonly string[] } = {},
  ): void {
    if (this.#isRoot || this.#issuedUnder !== undefined) return;
    if (this.isGranted(identity)) {
      if (!servers.some(Boolean)) return;
      throw invalidRequest(
        "In a namespace, the identity of the node works only with the cloud's own servers: remove the custom endpoints",
      );
    }
    const profile = this.#profile;
    if (profile !== undefined)
      throw overLimit(profile, 'nodeIdentities', `use the identity of the node at ${identity}`);
    const start = instead === undefined ? 'Only' : `Set ${instead}: only`;
    throw invalidRequest(`${start} the root namespace may use the identity of the node`);
  }

  /** Whether a mount may use an HSM key or a rotation program. */
  isListed(limit: 'hsmKeys' | 'rotationPrograms', name: string): boolean {
    if (this.#isRoot || this.#issuedUnder !== undefined) return true;
    const namespace = this.#source.namespaces.byUuid(this.#namespace);
    const listed = namespace === undefined ? [] : (namespace.profile?.[limit] ?? ['*']);
    const folded = (text: string) => (limit === 'hsmKeys' ? text.toLowerCase() : text);
    return isListed(listed.map(folded), folded(name));
  }

  /** @throws StrongroomError `namespace.over-limit` */
  requireListed(limit: 'hsmKeys' | 'rotationPrograms', name: string): void {
    if (this.isListed(limit, name)) return;
    const what = `use the ${limit === 'hsmKeys' ? 'managed key' : 'program'} ${JSON.stringify(name)}`;
    const profile = this.#profile;
    if (profile !== undefined) throw overLimit(profile, limit, what);
    throw invalidRequest(`Cannot ${what}: the namespace is being deleted`);
  }

  /** The leases of a deleted tenant move to the root namespace, where they gain nothing. */
  get #isRoot(): boolean {
    return equalBytes(this.#namespace, ROOT_NAMESPACE) && this.#movedUnder === undefined;
  }

  get #profile(): TenantProfile | undefined {
    return this.#isRoot ? undefined : this.#source.namespaces.byUuid(this.#namespace)?.profile;
  }

  /** The networks that hold now. A namespace that is gone has none, and neither has a revocation in the root namespace. */
  get #presentNetworks(): NetworkList | undefined {
    if (this.#isRoot) return this.#issuedUnder === undefined ? [] : undefined;
    if (equalBytes(this.#namespace, ROOT_NAMESPACE)) return this.#movedUnder;
    const namespace = this.#source.namespaces.byUuid(this.#namespace);
    return namespace && (namespace.profile?.networks ?? []);
  }

  #limited(
    exceptions: readonly string[],
    allowAddresses: Networks,
    { isMember, writtenUnder }: { isMember?: Rule; writtenUnder?: NetworkList } = {},
  ): Reach {
    const profile = this.#profile;
    const present = this.#presentNetworks;
    const issued = this.#issuedUnder;
    // An address needs to be in all lists of one of these. So a lease gives nothing to an address that came after a limit.
    const ways = [
      ...(present ? [[present]] : []),
      ...(issued ? [writtenUnder ? [issued, writtenUnder] : [issued]] : []),
    ];
    const isStrict = ways.every((lists) => lists.some(({ length }) => length > 0));
    const isUsual = usualRule(exceptions, allowAddresses);
    const isIn = (list: NetworkList, address: string, host: string) =>
      list.length > 0
        ? ruleOf(list)(address, host)
        : isUsual(address, host) || isMember?.(address, host) === true;
    const refusal = (host: string) => {
      const message = profile
        ? outsideProfile(profile, host).message
        : "The address is not among the networks of the tenant's profile";
      return Object.assign(new Error(message), { code: 'EPERM_PROFILE' });
    };
    return new LimitedReach({
      id: JSON.stringify([
        exceptions,
        ...new Set(ways.map((lists) => [...new Set(lists.map(String))].join('&'))),
      ]),
      isAllowed: (address, host) =>
        ways.some((lists) => lists.every((list) => isIn(list, address, host))),
      isStrict,
      trustsProxy: this.#isRoot,
      refusal: isStrict ? refusal : undefined,
      requireIdentity: (identity) => this.requireIdentity(identity),
    });
  }
}

const rulesOfLists = new WeakMap<NetworkList, Rule>();

function ruleOf(list: NetworkList): Rule {
  let rule = rulesOfLists.get(list);
  if (rule === undefined) {
    const networks = new Networks(list);
    // A wide entry such as 0.0.0.0/0 must not open the node's own machine.
    const local = new Networks(list.filter(isLocalNetwork));
    rule = (address) =>
      (isOutsideAddress(address) ? networks : local).has(address) && !mayBeMetadata(address);
    rulesOfLists.set(list, rule);
  }
  return rule;
}

/** Keeps a tenant from the node's machine and its link, because errors would reveal what runs there. */
function usualRule(exceptions: readonly string[], allowAddresses: Networks): Rule {
  return (address, host) => {
    if (isOutsideAddress(address) || allowAddresses.has(address)) return true;
    if (address.startsWith('/')) return exceptions.some((one) => one.startsWith('/'));
    if (new Networks(exceptions.flatMap(fixedAddressesOf).filter(isNetwork)).has(address))
      return true;
    // Earlier releases granted exceptions for names whose DNS a tenant may control.
    return exceptions.includes(host) && (!mayBeMetadata(address) || namesOwnMachine(host));
  };
}

/** Whether an IP address is written out or has a name of this machine. Sockets and metadata addresses don't count. */
function isOwnMachine(address: string, host: string): boolean {
  if (isIP(address) === 0 || mayBeMetadata(address)) return false;
  return host === address || namesOwnMachine(host);
}

function outsideProfile(profile: TenantProfile, host: string) {
  return overLimit(profile, 'networks', `connect to ${host.startsWith('/') ? 'a socket' : host}`);
}
