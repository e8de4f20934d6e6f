import { X509Certificate } from 'node:crypto';
import { accessSync, constants, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ClientFiles, KmipClient } from '../../formats/kmip-clients/index.ts';
import { StrongroomError, utf8Bytes } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { unwritable } from '../errors/file-trouble.ts';
import { usageError } from '../errors/usage.ts';
import { destinationOf } from '../output/destination.ts';
import { newDestination, writeNewSecret, writeTo } from '../output/write-file.ts';
import { type RoleRef, unlessMissing } from './prepare-role.ts';

export function filesIn(folder: string, { names }: KmipClient): ClientFiles {
  if (/\p{Cc}/u.test(folder)) throw usageError('Invalid folder: it contains a control character');
  return {
    ca: join(folder, names?.ca ?? 'ca.pem'),
    certificate: join(folder, names?.certificate ?? 'cert.pem'),
    key: join(folder, names?.key ?? 'key.pem'),
    bundle: join(folder, 'client.pem'),
  };
}

/** Checks the destinations before anything is issued, because the key is returned only once. */
export function prepareFiles({ options }: Cli, files: ClientFiles): void {
  for (const path of Object.values(files)) {
    try {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      accessSync(dirname(path), constants.W_OK);
    } catch (error) {
      throw unwritable(path, error);
    }
    if (options.flag('renew')) destinationOf(path);
    else if (!existsSync(path)) newDestination(path);
    else
      throw new StrongroomError(
        'cli.file-exists',
        `Cannot write ${path}: it already exists; add --renew to replace it, or choose another folder with --out`,
      );
  }
}

/**
 * Returns the serial number of the certificate that a renewal replaces. Files of another client, mount or cluster are
 * refused, because the client would lose its keys.
 */
export async function previousSerial(
  cli: Cli,
  path: string,
  { mount, scope, role }: RoleRef,
): Promise<string> {
  let previous: X509Certificate;
  try {
    previous = new X509Certificate(readFileSync(path));
  } catch {
    throw usageError(`Cannot renew: ${path} is not a readable certificate`);
  }
  if (previous.subject !== `OU=${scope}\nCN=${role}`)
    throw usageError(`Cannot renew: ${path} belongs to another scope or role`);
  const serial = BigInt(`0x${previous.serialNumber}`).toString();
  const isIssuer = (pem: string) => previous.verify(new X509Certificate(pem).publicKey);
  const usual = await cli.call('kmip.getDefaultCa', { mount }).catch(unlessMissing);
  if (usual !== undefined && isIssuer(usual.caPem)) return serial;
  for (const name of (await cli.call('kmip.listCas', { mount })).keys)
    if (isIssuer((await cli.call('kmip.getCa', { mount, name })).certificate)) return serial;
  throw usageError(
    `Cannot renew: no CA of this mount issued ${path}; check the cluster, namespace and mount`,
  );
}

/** New files are only readable by their owner. Replaced ones keep their owner and permissions. */
export async function writeFiles(
  { io, options }: Cli,
  files: ClientFiles,
  { caChain, certificate, privateKey }: ResponseOf<'kmip.generateCredential'>,
): Promise<void> {
  // A renewal keeps the CAs that the client trusts, because an operator may have added the next one.
  const trusted = existsSync(files.ca) ? [readFileSync(files.ca, 'utf8').trim()] : [];
  for (const [path, ...blocks] of [
    [files.ca, ...trusted, ...caChain.filter((ca) => trusted[0]?.includes(ca) !== true)],
    [files.bundle, certificate, privateKey],
    [files.key, privateKey],
    [files.certificate, certificate],
  ] as const) {
    const text = `${blocks.join('\n')}\n`;
    if (options.flag('renew')) await writeTo(io, destinationOf(path), [utf8Bytes(text)]);
    else await writeNewSecret(io, path, text);
  }
}
