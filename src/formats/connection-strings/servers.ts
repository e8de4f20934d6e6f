/** An IPv6 address has no brackets. */
export interface Server {
  readonly host: string;
  readonly port: number;
}

/** Splits "a:1,[::1],b". A missing part is "". */
export function splitHosts(list: string): readonly { host: string; port: string }[] | undefined {
  const hosts = list.split(',').map((item) => {
    const [all, inBrackets, host = '', port = ''] =
      /^(?:\[([^\]]*)\]|([^:]*))(?::(\d*))?$/.exec(item.trim()) ?? [];
    return all === undefined ? undefined : { host: inBrackets ?? host, port };
  });
  return hosts.every((one) => one !== undefined) ? hosts : undefined;
}

/** Reads a list of servers; undefined if a host or port is invalid. A host may be empty. */
export function readServers(list: string, defaultPort: number): readonly Server[] | undefined {
  const servers = splitHosts(list)?.map(({ host, port }) => ({
    host,
    port: Number(port || defaultPort),
  }));
  const isValid = ({ host, port }: Server) => !/[\s[\]]/.test(host) && isPort(port);
  return servers?.every(isValid) && !/:\s*(?:,|$)/.test(list) ? servers : undefined;
}

export function isPort(port: number): boolean {
  return Number.isInteger(port) && port >= 1 && port <= 65_535;
}

/** A server as it is written in a URL. */
export function endpointOf({ host, port }: Server): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/**
 * Whether all hosts are loopback addresses or paths of sockets, so that nobody on the network can read along. Only these
 * get passwords over an unverified channel without being asked.
 */
export function areLocal(servers: readonly Pick<Server, 'host'>[]): boolean {
  return servers.every(({ host }) =>
    /^(?:localhost|127(?:\.\d{1,3}){3}|\[?::1\]?|\/.*)$/i.test(host),
  );
}
