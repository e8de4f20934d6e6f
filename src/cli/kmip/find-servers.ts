import { isIPv6 } from 'node:net';
import { hasCode, splitAddress } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { chooseListener, type Issuer } from './choose-listener.ts';

const KMIP_PORT = 5696;

/** Returns the addresses for the client, and those of their hosts that no node puts into its certificate by itself. */
export async function findServers(cli: Cli, issuer: Issuer, warnings: string[]) {
  const { mount } = issuer;
  const typed = cli.options.text('server')?.split(',').map(addressOf);
  const { nodes, isComplete } = await configurations(cli);
  if (nodes.length === 0 && typed === undefined)
    throw usageError(
      "Cannot read the nodes' KMIP ports at sys/config/state/sanitized: name the address for the client with --server",
    );
  const ports = nodes
    .flatMap(({ kmipPorts }) => kmipPorts)
    .filter(
      (port) =>
        trimSlashes(port.mount) === mount &&
        trimSlashes(port.namespace) === trimSlashes(cli.namespace),
    );
  if (!isComplete) warnings.push('Not every node could be checked for an open KMIP port');
  else if (ports.length === 0) {
    const namespace = cli.namespace || undefined;
    const setting = JSON.stringify({ listen: `0.0.0.0:${KMIP_PORT}`, mount, namespace });
    warnings.push(
      `No node has a KMIP port for this mount. Add this to each node's configuration, and restart it: "kmip": ${setting}`,
    );
  }
  const listener = await chooseListener(cli, issuer, ports, typed?.[0]);
  const open = ports.filter((port) => port.listener === listener).map(({ address }) => address);
  const own =
    open.length > 0
      ? open
      : nodes.map(({ apiAddress }) => apiAddress.replace(/\d+$/, `${KMIP_PORT}`));
  const addresses = [...new Set(typed ?? own)];
  const certified = own.map((address) => splitAddress(address).host);
  const hosts = addresses.map((address) => splitAddress(address).host);
  return { addresses, listener, otherHosts: hosts.filter((host) => !certified.includes(host)) };
}

function addressOf(typed: string): string {
  const [, host, ipv6, port = KMIP_PORT] =
    /^([\w.-]+|\[([^%]+)\])(?::(\d+))?$/.exec(typed.trim()) ?? [];
  if (
    host === undefined ||
    (ipv6 !== undefined && !isIPv6(ipv6)) ||
    Number(port) < 1 ||
    Number(port) > 65_535
  )
    throw usageError(
      `Invalid --server ${JSON.stringify(typed)}: use HOST, HOST:PORT or [IPV6]:PORT`,
    );
  return `${host}:${port}`;
}

/** Reads the configuration of each node that is reachable, and shows it to this token. */
async function configurations(cli: Cli) {
  const client = await cli.client();
  const options = { signal: cli.io.signal, namespace: '' };
  const { members } = await client.call('cluster.status', {}, options).catch((error: unknown) => {
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    return { members: [] };
  });
  const results = await Promise.allSettled(
    members
      .filter(({ role }) => role !== 'unreachable')
      .map(({ apiAddress }) => ({ ...options, address: apiAddress }))
      .map((atNode) => client.call('cluster.configuration', {}, atNode)),
  );
  const nodes = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  return { nodes, isComplete: nodes.length > 0 && nodes.length === members.length };
}
