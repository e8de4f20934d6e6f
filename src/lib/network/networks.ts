import { BlockList, isIP, type LookupFunction } from 'node:net';
import { addressText, readAddress, unmapped, withoutBrackets } from './ip-address.ts';

/** A network as people write it: "10.0.0.0/8", "2001:db8::/32", or a single address. */
export interface Network {
  /** As it is written, so it may have bits behind the prefix. */
  readonly address: string;
  readonly family: 'ipv4' | 'ipv6';
  /** The length of the prefix. */
  readonly bits: number;
  /** The number of bits behind the prefix. Unlike `bits`, it compares the sizes of IPv4 and IPv6 networks. */
  readonly hostBits: number;
}

/** Undefined if the text is no network. */
export function readNetwork(text: string): Network | undefined {
  const [, address = '', prefix] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const version = isIP(address);
  const bitsMax = version === 4 ? 32 : 128;
  const bits = prefix === undefined ? bitsMax : Number(prefix);
  if (version === 0 || bits > bitsMax) return undefined;
  return { address, family: version === 4 ? 'ipv4' : 'ipv6', bits, hostBits: bitsMax - bits };
}

export function isNetwork(text: string): boolean {
  return readNetwork(text) !== undefined;
}

/** The one spelling of a network: its first address, and its prefix unless it has only that one. */
export function canonicalNetwork(text: string): string | undefined {
  const network = readNetwork(text);
  const bytes = network && readAddress(network.address);
  if (network === undefined || bytes === undefined) return undefined;
  const maskAt = (at: number) => 0xff00 >> Math.min(8, Math.max(0, network.bits - 8 * at));
  const first = unmapped(addressText(bytes.map((byte, at) => byte & maskAt(at))));
  const { hostBits } = network;
  return hostBits === 0 ? first : `${first}/${(first.includes(':') ? 128 : 32) - hostBits}`;
}

/** A set of networks. */
export class Networks {
  readonly #list = new BlockList();
  readonly #networks: readonly string[];
  readonly #hasWide: boolean = false;

  /** @throws RangeError that names the first invalid entry. */
  constructor(networks: readonly string[]) {
    this.#networks = networks;
    for (const text of networks) {
      const network = readNetwork(text);
      if (network === undefined)
        throw new RangeError(`${JSON.stringify(text)} is not a network: write 10.0.0.0/8`);
      this.#list.addSubnet(network.address, network.bits, network.family);
      this.#hasWide ||= isWide(network);
    }
  }

  has(address: string): boolean {
    const plain = unmapped(address);
    const family = isIP(plain);
    if (family === 0 || !this.#list.check(plain, family === 4 ? 'ipv4' : 'ipv6')) return false;
    if (family === 6 || !this.#hasWide) return true;
    // The list also finds an IPv4 address in "::/0", which contains its mapped form, but means only IPv6.
    return new Networks(this.#networks.filter((text) => !isWide(readNetwork(text)))).has(plain);
  }

  /** Whether one of the networks contains a whole other one. */
  covers(text: string): boolean {
    const inner = readNetwork(text);
    if (inner === undefined) return false;
    const isWider = (outer: string) => (readNetwork(outer)?.hostBits ?? 0) >= inner.hostBits;
    return new Networks(this.#networks.filter(isWider)).has(inner.address);
  }
}

/** Whether a network is larger than all of IPv4. */
function isWide(network: Network | undefined): boolean {
  return (network?.hostBits ?? 0) > 32;
}

/** Where a program's own identity counts. */
export type OwnIdentity = 'aws' | 'azure' | 'gcp' | 'kubernetes';

/**
 * The addresses that connections may use, and whether they may act as this program. Every client for other servers
 * needs one. A refused address is an Error whose code begins with `EPERM`.
 */
export interface Reach {
  /** The same for equal rules, so that open connections and cached responses are reused only under them. */
  readonly id: string;
  readonly isUnlimited: boolean;
  /** Whether this IP address or path of a socket is allowed. */
  allows(address: string): boolean;
  /** The options for a socket to a host. A name is checked in the lookup, so the socket uses a checked address. */
  to(host: string): { readonly host: string; readonly lookup: LookupFunction };
  /** An allowed IP address of a host, for clients that take no lookup. */
  resolve(host: string): Promise<string>;
  /** Checks a host, and returns the name or address to which a proxy is asked to connect. */
  behindProxy(host: string): Promise<string>;
  /** The same, with only the IP addresses that a further rule allows. It keeps the `id`. */
  within(isAllowed: (address: string) => boolean): Reach;
  /** @throws StrongroomError */
  requireIdentity(identity: OwnIdentity): void;
}

/** The address of a peer with its port, with or without brackets. */
export function addressOfPeer(peer: string): string {
  return unmapped(withoutBrackets(peer.replace(/:\d+$/, '')));
}
