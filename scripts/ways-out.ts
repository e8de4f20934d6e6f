/** Keeps the vault and its plug-ins from reaching other servers, or the node's identity, except through a `Reach`. */

const CHECKED = /^src\/(?:vault|plugins|outbound\/ldap)\//;
/** Modules that open sockets or start programs. */
const OPENS =
  /^(?:(?:node:)?(?:net|tls|https?|http2|dgram|dns|child_process|worker_threads)|undici|pg|mysql2|mongodb|ldapts|@redis|@grpc|https-proxy-agent)(?:\/|$)/;
/** What they export besides. */
const HARMLESS = /^(?:isIP(?:v[46])?|BlockList|SocketAddress|Attribute|Change|\w*Filter\w*)$/;
/** The exports of `lib/` and `outbound/` that connect, or act as the node, without a `Reach`. */
const UNGUARDED =
  /^(?:awsCredentials|(?:azure|google)Identity|connectThroughProxy|ReachabilityProbes|forkProgram)$/;
const IMPORT = /^(?:import|export) (?!type )([^;']*?) from '([^']+)'/gm;
const DYNAMIC_IMPORT =
  /(?:(\{[^{}]*\}) = await )?(?<!typeof )\b(?:import|require|getBuiltinModule)\(\s*'([^']+)'/g;
const GLOBAL = /(?<![\w.#]|async )(fetch(?=\()|new (?:WebSocket|EventSource)\b)/g;

/** The only files that may do so. A new one needs a case in test/harness/settings/address-cases.ts. */
const DRIVERS: readonly string[] = [
  // These take each socket's host and lookup from `Reach.to`, or its address from `Reach.resolve` or `allows`.
  'outbound/ldap/connect.ts',
  'plugins/engines/acme/dns/nameservers.ts',
  'plugins/engines/acme/dns/rfc2136.ts',
  'plugins/engines/database/mongodb/mongo-servers.ts',
  'plugins/engines/database/mysql/mysql-connections.ts',
  'plugins/engines/database/postgresql/open-client.ts',
  'plugins/engines/database/postgresql/postgres-connections.ts',
  'plugins/engines/database/redis/redis-server.ts',
  'plugins/engines/pki/acme/challenges/http-01.ts',
  'plugins/engines/pki/acme/challenges/tls-alpn-01.ts',
  'plugins/engines/pki/acme/outside.ts',
  // Queries only the system's DNS server.
  'plugins/engines/database/mongodb/seed-list.ts',
  // These listen, or use the addresses and programs in the node's configuration.
  'plugins/audit-sinks/ship/http-receiver.ts',
  'plugins/audit-sinks/ship/stream-receiver.ts',
  'plugins/engines/kmip/port/kmip-port.ts',
  'plugins/engines/kv/rotation/program-hook.ts',
  'plugins/external/host/callback-server.ts',
  'plugins/external/host/plugin-process.ts',
  'plugins/external/host/program.ts',
].map((path) => `src/${path}`);

/** @param sources the text of each file of the product, by its path. */
export function otherWaysOut(sources: ReadonlyMap<string, string>): readonly string[] {
  return [...sources].flatMap(([path, source]) => {
    if (!CHECKED.test(path)) return [];
    const [use] = usesIn(source);
    if (DRIVERS.includes(path))
      return use === undefined ? [`${path} is no driver. Remove it from scripts/ways-out.ts`] : [];
    return use === undefined ? [] : [`${path} uses ${use}. Connect through the mount's egress`];
  });
}

function usesIn(source: string): readonly string[] {
  const imports = [...source.matchAll(IMPORT), ...source.matchAll(DYNAMIC_IMPORT)];
  const imported = imports.flatMap(([, clause = '*', from = '']) => {
    const names = clause
      .split(/[{},]/)
      .map((name) => name.trim().split(/ as |:/)[0] ?? '')
      .filter((name) => name !== '' && !name.startsWith('type '));
    const isForbidden = (name: string) =>
      OPENS.test(from) ? !HARMLESS.test(name) : UNGUARDED.test(name);
    return names.filter(isForbidden).map((name) => `${name} of ${from}`);
  });
  return [...imported, ...[...source.matchAll(GLOBAL)].map(([name]) => name)];
}
