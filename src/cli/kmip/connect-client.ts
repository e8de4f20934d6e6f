import { isIP } from 'node:net';
import { resolve } from 'node:path';
import {
  allowedOperations,
  firstConfig,
  type KmipClient,
  kmipClients,
  newRole,
} from '../../formats/kmip-clients/index.ts';
import { hasCode, homePath, splitAddress } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { timeText } from '../output/times.ts';
import { filesIn, prepareFiles, previousSerial, writeFiles } from './client-files.ts';
import { findServers } from './find-servers.ts';

type RoleRef = Readonly<Record<'mount' | 'scope' | 'role', string>>;

const pathOf = ({ mount, scope, role }: RoleRef) => `${mount}/scope/${scope}/role/${role}`;

/** Creates whatever a client lacks, and issues its certificate. Standard output has only its configuration. */
export async function connectClient(cli: Cli, product: string, scope: string): Promise<void> {
  const { options, io } = cli;
  const client = kmipClients.get(product);
  if (client === undefined)
    throw usageError(
      `Unknown client ${JSON.stringify(product)}: use one of ${[...kmipClients.keys()].join(', ')}`,
    );
  const role = options.text('role') ?? product;
  if (![scope, role].every((name) => /^\w[\w.-]*$/.test(name)))
    throw usageError('Invalid name of the scope or role: use letters, digits, "_", "." and "-"');
  const at = { mount: trimSlashes(options.text('mount') ?? 'kmip'), scope, role };
  const out = resolve(homePath(options.text('out') ?? `kmip-${scope}-${role}`));
  const folder = options.text('client-folder') ?? out;
  const files = filesIn(out, client);
  const onClient = { folder, files: filesIn(folder, client) };
  const previous = options.flag('renew') ? previousSerial(files, scope, role) : undefined;
  // A renewal at the wrong cluster or mount must not connect the client to an empty scope.
  if (previous !== undefined) await cli.call('kmip.getRole', at);
  const warnings: string[] = [];
  const { addresses, otherHosts } = await findServers(cli, at.mount, warnings);
  prepareFiles(cli, files);

  await prepareMount(cli, at.mount, otherHosts);
  warnings.push(...(await prepareRole(cli, at, client)));
  const issued = await cli.makeKeys('kmip.generateCredential', at);
  await writeFiles(cli, files, issued);
  warnings.push(...issued.warnings);

  const { serialNumber, expiresAtMs } = issued;
  const { port } = splitAddress(addresses[0] ?? '');
  const hosts = addresses.map(splitAddress).flatMap((one) => (one.port === port ? [one.host] : []));
  const configuration = client.lines({ addresses, hosts, port, ...onClient }).join('\n');
  io.err(`The files are in ${out}. The certificate expires at ${timeText(expiresAtMs)}.\n`);
  if (cli.format === 'table') io.err(`Put this into ${client.target}:\n\n`);
  const result = { ...at, serialNumber, expiresAtMs, addresses, hosts, port, files };
  cli.printDone(configuration, { ...result, configuration, warnings });
  if (previous !== undefined) {
    const revoke = cli.commandLine(
      'write',
      `${pathOf(at)}/credential/revoke`,
      `serial_number=${previous}`,
    );
    io.err(`\nOnce the client uses the new certificate, revoke the previous one:\n  ${revoke}\n`);
  }
  cli.warn({ warnings });
}

/** Mounts and configures the engine if necessary. An existing configuration only gains names for the server. */
async function prepareMount(cli: Cli, mount: string, hosts: readonly string[]): Promise<void> {
  const config = await cli.call('kmip.getConfig', { mount }).catch(async (error: unknown) => {
    if (hasCode(error, 'mount.not-found'))
      await cli.call('namespace.mount', {
        path: mount,
        type: 'kmip',
        description: 'Keys of KMIP clients',
      });
    else if (!hasCode(error, 'kmip.not-found')) throw error;
    await cli.makeKeys('kmip.putConfig', { mount, ...firstConfig });
    return cli.call('kmip.getConfig', { mount });
  });
  const known = [...config.serverHostnames, ...config.serverIps];
  const added = [...new Set(hosts)].filter((host) => !known.includes(host));
  if (added.length === 0) return;
  await cli.call('kmip.putConfig', {
    mount,
    serverHostnames: {
      items: [...config.serverHostnames, ...added.filter((host) => isIP(host) === 0)],
    },
    serverIps: { items: [...config.serverIps, ...added.filter((host) => isIP(host) !== 0)] },
  });
  cli.io.err(`Added ${added.join(', ')} to the server's certificate.\n`);
}

/** Creates the scope and the role. An existing role is never changed. @returns warnings. */
async function prepareRole(
  cli: Cli,
  at: RoleRef,
  { operations }: KmipClient,
): Promise<readonly string[]> {
  const { mount, scope } = at;
  const ttlMs = cli.options.number('ttl') || undefined;
  const role = await cli.call('kmip.getRole', at).catch((error: unknown) => {
    if (!hasCode(error, 'kmip.not-found')) throw error;
    return undefined;
  });
  if (role === undefined) {
    await cli.call('kmip.putScope', { mount, scope });
    const { keys } = await cli.call('kmip.listRoles', { mount, scope });
    await cli.call('kmip.putRole', { ...at, ...newRole(operations, ttlMs) });
    return keys.length === 0
      ? []
      : [`This client shares the scope's keys with: ${keys.join(', ')}`];
  }
  if (ttlMs !== undefined && ttlMs !== role.tlsClientTtlMs) {
    const change = cli.commandLine('write', pathOf(at), `tls_client_ttl=${ttlMs / 1000}s`);
    throw usageError(`Cannot apply --ttl: the role already exists; change it first: ${change}`);
  }
  const allowed = allowedOperations(role);
  const differences = {
    lacks: operations.filter((name) => !allowed.includes(name)),
    'also allows': allowed.filter((name) => !operations.includes(name)),
  };
  cli.io.err(`Using the existing role ${pathOf(at)}.\n`);
  return Object.entries(differences)
    .filter(([, names]) => names.length > 0)
    .map(([verb, names]) => `The role was not changed, and ${verb} ${names.join(', ')}`);
}
