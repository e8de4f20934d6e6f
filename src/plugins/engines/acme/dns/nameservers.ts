import { Resolver } from 'node:dns/promises';
import { isIP } from 'node:net';
import { whyNoResponse, withBrackets } from '../../../../lib/index.ts';
import { serverUnreachable } from '../../../account-rotation/index.ts';
import type { TxtRecord } from '../records.ts';
import type { ZoneContext } from './provider.ts';

const PORT = 53;
const QUERY = { timeout: 1_500, tries: 2 };
const NAMESERVERS_MAX = 16;
/** How long a nameserver that doesn't respond is waited for. It may only be unreachable from this node. */
const UNREACHABLE_WAIT_MS = 120_000;

interface DnsAddress {
  readonly host: string;
  readonly port: number;
}

/** Parses "HOST", "HOST:PORT" or "[IPV6]:PORT"; undefined for anything else. */
export function dnsAddress(text: string): DnsAddress | undefined {
  const [, name, ip = '', digits = PORT] =
    /^(?:([\w.-]+)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(text) ?? [];
  const port = Number(digits);
  const isValid = (name !== undefined || isIP(ip) === 6) && port > 0 && port < 65_536;
  return isValid ? { host: name ?? ip, port } : undefined;
}

/** Resolves a DNS server to an IP address that the zone's settings may lead to. @throws the look-up's error. */
export async function reachable(
  { zone, egress }: ZoneContext,
  server: string,
): Promise<DnsAddress> {
  const { host, port } = dnsAddress(server) ?? { host: '.', port: PORT };
  const reach = egress.reach(zone, [zone.server, ...zone.nameservers]);
  return { host: await reach.resolve(host), port };
}

/**
 * Finds a nameserver of the zone that lacks a record. They are asked directly, because a resolver would cache that the
 * record is missing. Unreachable ones are skipped after a while, because the CA's resolver would query another, too.
 * @throws StrongroomError `account.server-unreachable` if none responds.
 */
export async function serverWithout(
  c: ZoneContext,
  record: TxtRecord,
  ageMs: number,
): Promise<string | undefined> {
  const { nameservers, propagationDelayMs } = c.zone;
  if (nameservers.length === 0 && propagationDelayMs > 0) return undefined;
  const servers = nameservers.length > 0 ? nameservers : await nameserversOf(c.name);
  const results = await Promise.allSettled(servers.map((server) => has(c, server, record)));
  const failures = results.filter((result) => result.status === 'rejected');
  if (failures.length === servers.length) throw failures[0]?.reason;
  const isAwaited = results.map((result) =>
    result.status === 'fulfilled' ? !result.value : ageMs < UNREACHABLE_WAIT_MS,
  );
  return servers.find((_, at) => isAwaited[at]);
}

/** @throws StrongroomError `account.server-unreachable` */
export async function nameserversOf(zone: string, resolver = new Resolver(QUERY)) {
  try {
    const found = await resolver.resolveNs(zone);
    if (found.length > 0) return found.slice(0, NAMESERVERS_MAX);
    throw Object.assign(new Error('No records'), { code: 'ENODATA' });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw serverUnreachable(`Cannot look up the NS records of ${zone}`, `${code}; set nameservers`);
  }
}

async function has(c: ZoneContext, server: string, { name, value }: TxtRecord): Promise<boolean> {
  const failed = (error: unknown) =>
    serverUnreachable(`Cannot look up ${name} at ${server}`, whyNoResponse(error));
  const { host, port } = await reachable(c, server).catch((error: unknown) => {
    throw failed(error);
  });
  const resolver = new Resolver(QUERY);
  resolver.setServers([`${withBrackets(host)}:${port}`]);
  try {
    return (await resolver.resolveTxt(name)).some((parts) => parts.join('') === value);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOTFOUND' || code === 'ENODATA') return false;
    throw failed(error);
  }
}
