import { areLocal } from '../../../../formats/database-setup/index.ts';
import { invalidRequest } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { loginOf, MASK } from '../addresses.ts';
import type { Details } from '../connection-fields.ts';

/** One server of Redis or Valkey. Its accounts are not replicated to other servers of a cluster. */
export interface RedisNode {
  readonly host: string;
  readonly port: number;
}

export interface RedisAddress {
  readonly nodes: readonly RedisNode[];
  readonly isEncrypted: boolean;
  /** Whether it is encrypted only because a server is remote. A login sends the password as it is. */
  readonly isTlsImplied: boolean;
  /** The login, if the address contains one instead of "{{username}}" and "{{password}}". */
  readonly login: Partial<Login>;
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
  const [, scheme = '', login, hosts = host] =
    connectionUrl === ''
      ? []
      : (/^(rediss?|valkeys?):\/\/(?:(.*)@)?([^/?#@]+)\/?$/s.exec(connectionUrl.trim()) ??
        refuse(
          'connection_url must look like "rediss://{{username}}:{{password}}@a.example:6379,b.example:6379"',
        ));
  const nodes = hosts.split(',').map((item) => nodeOf(item.trim(), port || PORT));
  if (nodes.length > NODES_MAX)
    throw invalidRequest(`host lists ${nodes.length} servers: at most ${NODES_MAX} are allowed`);
  const isChosen = tls || scheme.endsWith('s');
  // `tls=false` alone is no choice, because tools send it for a field that nobody has set.
  const isTlsImplied = !isChosen && !insecureTls && !areLocal(nodes.map((node) => node.host));
  return {
    nodes,
    isEncrypted: isChosen || isTlsImplied,
    isTlsImplied,
    login: login === undefined ? {} : loginOf(login),
  };
}

/** The address without its password. */
export function withoutPassword(url: string): string {
  const { password } = loginOf(/^\w+:\/\/(.*)@/s.exec(url.trim())?.[1] ?? '');
  return password === undefined ? url : url.trim().replace(/^(\w+:\/\/[^:]*:).*@/s, `$1${MASK}@`);
}

function nodeOf(text: string, defaultPort: number): RedisNode {
  const [, host = '', port = ''] = /^(\[[^\]]+\]|[^:[\]\s]+)(?::(\d+))?$/.exec(text) ?? [];
  const number = Number(port || defaultPort);
  if (host === '' || number < 1 || number > 65_535)
    throw invalidRequest(
      'host must look like "a.example", or several: "a.example:6379,b.example:6379"',
    );
  return { host: host.replace(/^\[|\]$/g, ''), port: number };
}

function refuse(why: string): never {
  throw invalidRequest(why);
}
