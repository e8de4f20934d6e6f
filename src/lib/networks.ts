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

/** The addresses that connections may use. */
export interface Reach {
  /** Checks that a host may be connected to. @throws Error with the code `EPERM` if not. */
  require(host: string): void;
  /** Resolves a name to permitted addresses only. */
  readonly lookup: LookupFunction;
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
