import {
  areLocal,
  type ConnectionString,
  readServers,
  readUrl,
  type Server,
} from '../../../../formats/connection-strings/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Details } from '../connection-fields.ts';

export interface RedisAddress {
  /** The accounts of one are not replicated to the other servers of a cluster. */
  readonly nodes: readonly Server[];
  readonly isEncrypted: boolean;
  /** Whether it is encrypted only because a server is remote. A login sends the password as it is. */
  readonly isTlsImplied: boolean;
}

const PORT = 6379;
const NODES_MAX = 64;

/**
 * Parses `host` and `port`, or `connection_url`. Both may list several servers, separated by commas.
 * @throws StrongroomError `request.invalid`
 */
export function readAddress(details: Details): RedisAddress {
  const { connectionUrl, host, port, tls, insecureTls } = details;
  if (connectionUrl !== '' && host !== '')
    throw invalidRequest('Set either connection_url or host, not both');
  if (connectionUrl === '' && host.trim() === '') throw invalidRequest('host cannot be empty');
  const { scheme, hosts } =
    connectionUrl === '' ? { scheme: '', hosts: host } : partsOf(connectionUrl);
  const nodes = readServers(hosts, port || PORT);
  if (nodes === undefined || nodes.some((node) => node.host === ''))
    throw invalidRequest(
      'host must look like "a.example", or several: "a.example:6379,b.example:6379"',
    );
  if (nodes.length > NODES_MAX)
    throw invalidRequest(`host lists ${nodes.length} servers: at most ${NODES_MAX} are allowed`);
  const isChosen = tls || scheme.endsWith('s');
  // `tls=false` alone is no choice, because tools send it for a field that nobody has set.
  const isTlsImplied = !isChosen && !insecureTls && !areLocal(nodes);
  return {
    nodes,
    isEncrypted: isChosen || isTlsImplied,
    isTlsImplied,
  };
}

/** @throws StrongroomError `request.invalid` */
export function partsOf(text: string): ConnectionString {
  const parts = readUrl(text);
  const hasOnlyHosts =
    parts?.parameters.length === 0 && !parts.database && !parts.hosts.includes('#');
  if (hasOnlyHosts && /^(?:redis|valkey)s?$/.test(parts.scheme)) return parts;
  throw invalidRequest(
    'connection_url must look like "rediss://{{username}}:{{password}}@a.example:6379,b.example:6379"',
  );
}
