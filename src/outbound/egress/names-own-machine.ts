import { readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { isOutsideAddress } from './outside-address.ts';

/**
 * Whether an address leads to this machine or its link by itself. DNS is not queried, because the owner of a name can
 * point it anywhere.
 * @param address a URL, "host:port", or the absolute path of a socket.
 */
export function namesOwnMachine(address: string): boolean {
  if (address.startsWith('/')) return true;
  const authority = address.trim().replace(/^\w+:\/\//, '');
  // Drivers write IPv6 addresses without brackets. The scheme makes the parser normalise "127.1".
  const url = [`http://${authority}`, `http://[${authority.replace(/(?:%.*)?:\d+$/, '')}]`].find(
    (one) => URL.canParse(one),
  );
  const host = url && new URL(url).hostname.replace(/\.$/, '');
  if (host === undefined) return false;
  if (!isOutsideAddress(host) || /(?:^|\.)localhost$/.test(host)) return true;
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
