import { isIP } from 'node:net';
import {
  canonicalHost,
  isLoopback,
  isNetwork,
  Networks,
  StrongroomError,
  withoutBrackets,
} from '../../lib/index.ts';

type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy in `HTTPS_PROXY`, unless `NO_PROXY` excludes the address. Both work as in the tools for Vault: a
 * domain includes its subdomains, networks are supported, and requests to this machine never use a proxy.
 *
 * @throws StrongroomError `config.invalid` for an invalid address.
 */
export function proxyFor(url: URL, environment: Environment): URL | undefined {
  const named = valueOf(environment, 'https_proxy');
  if (named === '' || url.protocol !== 'https:') return undefined;
  const host = canonicalHost(withoutBrackets(url.hostname));
  if (isLoopback(host)) return undefined;
  const port = url.port === '' ? '443' : url.port;
  const excepted = valueOf(environment, 'no_proxy').split(',');
  if (excepted.some((entry) => isExcepted(entry.trim(), host, port))) return undefined;
  const text = named.includes('://') ? named : `http://${named}`;
  const proxy = URL.canParse(text) ? new URL(text) : undefined;
  if (proxy !== undefined && /^https?:$/.test(proxy.protocol) && proxy.hostname !== '')
    return proxy;
  // The message does not repeat the value, because it may contain a password.
  throw new StrongroomError(
    'config.invalid',
    'Cannot use HTTPS_PROXY: it is not of the form http://HOST:PORT',
  );
}

/** Reads a proxy variable. The lower-case name has priority, as in curl. */
function valueOf(environment: Environment, name: string): string {
  return (environment[name] || environment[name.toUpperCase()] || '').trim();
}

function isExcepted(entry: string, host: string, port: string): boolean {
  if (entry === '' || entry === '*') return entry === '*';
  const [, before, onlyPort = port] = (isIP(entry) === 0 && /^(.*):(\d+)$/.exec(entry)) || [];
  if (onlyPort !== port) return false;
  const name = canonicalHost(withoutBrackets(before ?? entry));
  if (isIP(host) !== 0) return isNetwork(name) && new Networks([name]).has(host);
  const domain = name.replace(/^\*?\./, '');
  return host.endsWith(`.${domain}`) || (domain === name && host === domain);
}
