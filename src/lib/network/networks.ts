import { BlockList, isIP, type LookupFunction } from 'node:net';

/** Addresses and networks as people write them: "10.0.0.0/8", "192.0.2.7", "2001:db8::/32". */
export class Networks {
  readonly #list = new BlockList();

  /** @throws RangeError that names the first invalid entry. */
  constructor(networks: readonly string[]) {
    for (const network of networks) {
      if (!isNetwork(network))
        throw new RangeError(`${JSON.stringify(network)} is not a network: write 10.0.0.0/8`);
      const [address = '', prefix] = network.split('/');
      const isOld = isIP(address) === 4;
      const bits = prefix === undefined ? (isOld ? 32 : 128) : Number(prefix);
      this.#list.addSubnet(address, bits, isOld ? 'ipv4' : 'ipv6');
    }
  }

  has(address: string): boolean {
    const plain = plainAddress(address);
    const family = isIP(plain);
    return family !== 0 && this.#list.check(plain, family === 4 ? 'ipv4' : 'ipv6');
  }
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

export function isNetwork(text: string): boolean {
  const [address = '', prefix = '0', ...more] = text.split('/');
  const bitsMax = { 0: -1, 4: 32, 6: 128 }[isIP(address)] ?? -1;
  return more.length === 0 && /^\d{1,3}$/.test(prefix) && Number(prefix) <= bitsMax;
}

/** The address of a peer with its port, with or without brackets. */
export function addressOfPeer(peer: string): string {
  return plainAddress(peer.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1'));
}

/** An IPv4 address in its usual form, even if the system reports it as IPv6 (RFC 4291 2.5.5.2). */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/i, '');
}
