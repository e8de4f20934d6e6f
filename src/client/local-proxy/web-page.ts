import type { IncomingMessage } from 'node:http';
import { StrongroomError } from '../../lib/index.ts';

/** Hosts that the owner of a public domain cannot point at this machine: IP addresses, and names outside of public DNS. */
const NOT_PUBLIC = /^(?:[^.]*|[\d.]+|\[.*\]|.*\.(?:localhost|internal|local|svc))$/;
/** The engines of all browsers. A page cannot change this header in a request to another site. */
const BROWSER = /\b(?:AppleWebKit|Gecko)\//;

/**
 * Keeps web pages from using a proxy's token. A request to another site has the browser's own headers. But a page
 * whose name is pointed at this machine (DNS rebinding) chooses most of its headers, and only `Host` reveals it.
 *
 * @param hosts the public names of the proxy, in lower case. `any` if no page can reach it under another name.
 * @throws StrongroomError `auth.permission-denied`
 */
export function refuseWebPage(
  { headers }: IncomingMessage,
  hosts: readonly string[] | 'any',
): void {
  const isBrowser =
    (headers.origin ?? headers['sec-fetch-site']) !== undefined ||
    BROWSER.test(headers['user-agent'] ?? '');
  if (isBrowser)
    throw new StrongroomError('auth.permission-denied', 'This proxy does not serve web pages');
  const host = (headers.host ?? '').replace(/\.?(?::\d*)?$/, '').toLowerCase();
  if (hosts === 'any' || NOT_PUBLIC.test(host) || hosts.includes(host)) return;
  throw new StrongroomError(
    'auth.permission-denied',
    "This proxy does not serve this host name, because a web page could have it: use the IP address, or add the name to allowed_hosts of the agent's listener",
  );
}
