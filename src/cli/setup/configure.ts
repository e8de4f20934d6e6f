import { existsSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join, resolve } from 'node:path';
import { stringify } from 'yaml';
import { caText } from '../../lib/index.ts';
import { type NodeConfigInput, parseNodeConfig } from '../../server/config/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { readSecretText } from '../input/secret-text.ts';
import { resolveTarget } from '../requests/target.ts';
import {
  addServiceToGroup,
  CONFIG_FILE,
  CONFIG_FOLDER,
  writeForService,
  writePublic,
} from './service.ts';

/** Returns the name of the node on a machine. */
export const nameOf = (host: string): string => host.toLowerCase().replaceAll(':', '-');

/** Writes the node's configuration and the files that it names. The configuration comes last, so it is never incomplete. */
export async function configure(cli: Cli): Promise<void> {
  const { io, options } = cli;
  const needed = (flag: string) => {
    const value = options.text(flag);
    if (value === undefined) throw usageError(`Cannot write ${CONFIG_FILE} without --${flag}`);
    return value;
  };
  const [host, module, token] = [
    needed('host'),
    resolve(needed('hsm-module')),
    needed('hsm-token'),
  ];
  if (!existsSync(module)) throw usageError(`Cannot use the HSM: ${module} does not exist`);
  const joining = options.has('join') ? await joiningOf(cli) : undefined;
  const listener = (port: number) =>
    isIPv6(host)
      ? { listen: `[::]:${port}`, advertise: `[${host}]:${port}` }
      : { listen: `0.0.0.0:${port}`, advertise: `${host}:${port}` };
  const inFolder = (name: string) => join(CONFIG_FOLDER, name);
  const text = stringify({
    name: nameOf(host),
    region: options.text('node-region'),
    dataDir: '/var/lib/strongroom',
    api: listener(8200),
    peer: listener(8201),
    ...(joining === undefined
      ? { bootstrap: true }
      : {
          join: {
            addresses: [...joining.addresses],
            tokenFile: inFolder('join-token'),
            caFile: inFolder('ca.pem'),
          },
        }),
    seal: { slots: [{ name: 'hsm', kind: 'pkcs11', module, token, pinFile: inFolder('hsm-pin') }] },
  } satisfies NodeConfigInput);
  parseNodeConfig(text, 'from the flags');

  const pin = await readSecretText(io, options.text('hsm-pin'), 'PIN', '--hsm-pin');
  if (options.has('hsm-group')) addServiceToGroup(needed('hsm-group'));
  writeForService('hsm-pin', `${pin}\n`);
  if (joining !== undefined) storeJoining(joining);
  writePublic(CONFIG_FILE, text);
}

interface Joining {
  readonly addresses: readonly string[];
  readonly caPem: string;
  readonly token: string;
}

export function storeJoining({ token, caPem }: Joining): void {
  writeForService('join-token', `${token}\n`);
  writeForService('ca.pem', caPem);
}

/** Reads what the flags say about the cluster that the node joins. */
export async function joiningOf({ io, options }: Cli): Promise<Joining> {
  const { addresses, ca } = resolveTarget(io, options);
  if (ca === undefined || !(options.has('address') || io.env['STRONGROOM_ADDR']))
    throw usageError(
      "Cannot join without --address of a node, and --ca-cert with the cluster's CA",
    );
  const token = await readSecretText(io, `@${options.text('join')}`, 'join token');
  return { addresses, caPem: caText(ca), token };
}
