/** A file holds only references to credentials. They are read just before the first write, and never printed. */
import { dirname, resolve } from 'node:path';
import { homePath, jsonObjectIn, typedLine, utf8Text } from '../../lib/index.ts';
import { credentialFields, isAddressField, type SettingKind } from '../../vault/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { secretPath } from '../input/secret-path.ts';
import { readTextFile } from '../input/secret-text.ts';

export const REFERENCE_FORMS = 'env:NAME, "@FILE" or kv:MOUNT/PATH#FIELD';
const REFERENCE = /^(?:env:(?<variable>\w+)|@(?<file>.+)|kv:(?<secret>.+)#(?<field>.+))$/;

type Reader = Pick<Cli, 'io' | 'call'>;

/** An address may also come by reference, because it can contain a password. */
export function isReference(kind: SettingKind, field: string, text: string): boolean {
  return (credentialFields(kind).includes(field) || isAddressField(field)) && REFERENCE.test(text);
}

export function variableOf(reference: string): string | undefined {
  return REFERENCE.exec(reference)?.groups?.['variable'];
}

/** @param from the configuration file, at whose folder relative paths start. @throws StrongroomError */
export async function readCredential(
  cli: Reader,
  reference: string,
  from: string,
): Promise<string> {
  const value = await referredValue(cli, reference, dirname(resolve(from)));
  if (typeof value === 'string' && value.trim() !== '') return value;
  throw usageError(`${reference} is missing, empty or not a text`);
}

async function referredValue(cli: Reader, reference: string, folder: string): Promise<unknown> {
  const { variable, file, secret = '', field = '' } = REFERENCE.exec(reference)?.groups ?? {};
  if (variable !== undefined) return cli.io.env[variable];
  if (file !== undefined) return typedLine(readTextFile(resolve(folder, homePath(file, folder))));
  const { data } = await cli.call('kv.get', secretPath(secret, undefined));
  return data && jsonObjectIn(utf8Text(data))?.[field];
}
