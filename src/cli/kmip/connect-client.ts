import { chmod } from 'node:fs/promises';
import { isIP } from 'node:net';
import { resolve } from 'node:path';
import {
  commonNameOf,
  firstConfig,
  type KmipClient,
  kmipClients,
} from '../../formats/kmip-clients/index.ts';
import { hasCode, homePath, splitAddress } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { timeText } from '../output/times.ts';
import { filesIn, prepareFiles, previousSerial, writeFiles } from './client-files.ts';
import { configurationOf } from './configuration-of.ts';
import { findServers } from './find-servers.ts';
import { checkRole, createRole, pathOf, unlessMissing } from './prepare-role.ts';

/** The inventory and its alert ignore certificates with a shorter life. */
const SHORT_MS = 6 * 86_400_000;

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
  const previous = options.flag('renew')
    ? await previousSerial(cli, files.certificate, at)
    : undefined;
  const existing = await cli.call('kmip.getRole', at).catch(unlessMissing);
  if (previous !== undefined && existing === undefined)
    throw usageError('Cannot renew: the role was deleted');
  const warnings = existing === undefined ? [] : checkRole(cli, at, existing, client);
  const issuer = { mount: at.mount, ca: existing?.ca ?? '' };
  const { addresses, listener, otherHosts } = await findServers(cli, issuer, warnings);
  prepareFiles(cli, files);

  const server = await prepareListener(cli, { mount: at.mount, name: listener }, otherHosts);
  if (existing === undefined) warnings.push(...(await createRole(cli, at, client)));
  const issued = await cli.makeKeys('kmip.generateCredential', at);
  const { serialNumber, expiresAtMs } = issued;
  io.err(`Issued the certificate ${serialNumber}, which expires at ${timeText(expiresAtMs)}.\n`);
  await writeFiles(cli, files, { ...issued, caChain: [server.ca] });
  if (client.keyMode !== undefined) await chmod(files.key, client.keyMode);
  warnings.push(...issued.warnings);
  if (expiresAtMs - Date.now() < SHORT_MS) {
    const change = cli.commandLine('write', pathOf(at), 'tls_client_ttl=8760h');
    warnings.push(
      `No alert warns before such a short-lived certificate expires. For a year, renew it after: ${change}`,
    );
  }

  const { hosts, port, configuration, unused } = configurationOf(client, {
    addresses,
    ...onClient,
  });
  if (unused.length > 0)
    warnings.push(
      `${client.title} has no setting for ${unused.join(', ')}, so it cannot fail over there. Name a load balancer with --server`,
    );
  if (client.isStrictAboutServer) warnings.push(...serverWarnings(client, server.names, addresses));
  io.err(`The files are in ${out}.\n`);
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

/** @param names the configured names of the server. Without any, each node's certificate has its own as the subject. */
function serverWarnings(
  { title }: KmipClient,
  names: readonly string[],
  addresses: readonly string[],
) {
  const subject = commonNameOf(names);
  const hosts = addresses.map((address) => splitAddress(address).host);
  const others = hosts.filter((host) => subject !== undefined && host !== subject);
  return [
    `${title} may refuse the server's certificate, because it names no CRL`,
    ...others.map(
      (host) =>
        `${title} expects ${host} as the subject of the server's certificate, which is ${subject}. Use that name with --server, or put ${host} first in server_hostnames`,
    ),
  ];
}

/** Adds missing names to the server's certificate. @returns its configured names, and its CA. */
async function prepareListener(
  cli: Cli,
  at: Readonly<Record<'mount' | 'name', string>>,
  hosts: readonly string[],
) {
  const { mount } = at;
  const listener = at.name === '' ? undefined : await cli.call('kmip.getListener', at);
  const { serverHostnames, serverIps } = listener ?? (await prepareMount(cli, mount));
  const added = [...new Set(hosts)].filter(
    (host) => ![...serverHostnames, ...serverIps].includes(host),
  );
  let all = [...serverHostnames, ...serverIps];
  if (added.length > 0) {
    // The first name becomes the common name, which some clients compare.
    const items = [...serverHostnames, ...added.filter((host) => isIP(host) === 0)];
    items.sort((a, b) => Number(a === 'localhost') - Number(b === 'localhost'));
    const names = {
      serverHostnames: { items },
      serverIps: { items: [...serverIps, ...added.filter(isIP)] },
    };
    all = [...items, ...names.serverIps.items];
    if (listener === undefined) await cli.call('kmip.putConfig', { mount, ...names });
    else await cli.call('kmip.putListener', { ...at, ...names });
    cli.io.err(`Added ${added.join(', ')} to the server's certificate.\n`);
  }
  const ca =
    listener === undefined
      ? (await cli.call('kmip.getDefaultCa', { mount })).caPem
      : (await cli.call('kmip.getCa', { mount, name: listener.ca })).certificate;
  return { names: all, ca };
}

/** Mounts and configures the engine if necessary. @returns its configuration. */
function prepareMount(cli: Cli, mount: string) {
  return cli.call('kmip.getConfig', { mount }).catch(async (error: unknown) => {
    if (hasCode(error, 'mount.not-found'))
      await cli.call('namespace.mount', {
        path: mount,
        type: 'kmip',
        description: 'Keys of KMIP clients',
      });
    else unlessMissing(error);
    await cli.makeKeys('kmip.putConfig', { mount, ...firstConfig });
    return cli.call('kmip.getConfig', { mount });
  });
}
