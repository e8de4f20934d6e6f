import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { fixedAddressesOf, hostOf } from './host-of.ts';
import { isOutsideAddress } from './outside-address.ts';

/**
 * Whether an address leads to this machine or its link by itself. DNS is not queried, because the owner of a name can
 * point it anywhere.
 * @param address a URL, "host:port", or the absolute path of a socket.
 */
export function namesOwnMachine(address: string): boolean {
  const host = hostOf(address);
  if (host === undefined) return false;
  if (!fixedAddressesOf(host).every(isOutsideAddress) || host.endsWith('.localhost')) return true;
  return host === hostname().toLowerCase() || localNames().includes(host);
}

/** The names that the hosts file gives to such addresses. */
function localNames(): readonly string[] {
  try {
    const lines = readFileSync('/etc/hosts', 'utf8').toLowerCase().replace(/#.*/g, '').split('\n');
    return lines.flatMap((line) => {
      const [address = '', ...names] = line.trim().split(/\s+/);
      return isOutsideAddress(address) ? [] : names;
    });
  } catch {
    return [];
  }
}
