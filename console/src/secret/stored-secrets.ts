/** How imports and downloads read and write secrets, in either KV engine. */
import {
  jsonOf,
  membersOf,
  SecretFileError,
  type StoredSecret,
} from '../../../src/formats/secret-files/index.ts';
import { call } from '../components/call.ts';
import { CallError } from '../components/post.ts';
import { textOf, writeSecret } from './kv.ts';
import type { SecretLocation } from './location.ts';

export function isFolder({ inside }: SecretLocation): boolean {
  return inside === '' || inside.endsWith('/');
}

export function below({ mount, inside }: SecretLocation, path: string): SecretLocation {
  return { mount, inside: inside + path };
}

export function nameOf({ mount, inside }: SecretLocation): string {
  return `${mount.path}/${inside}`;
}

/** Reads all fields of the current version. @throws CallError, also if the user may read only some */
export async function readStored({ mount, inside }: SecretLocation): Promise<StoredSecret> {
  const about = { mount: mount.path, path: inside };
  try {
    if (mount.type !== 'kv')
      return { fields: membersOf(textOf((await call('kv1.get', about)).data)), version: 0 };
    const { data, version } = await call('kv.get', { ...about, version: 0, allFields: true });
    const fields = data === undefined ? undefined : membersOf(textOf(data));
    return { fields, version: version?.version ?? 0 };
  } catch (error) {
    if (error instanceof CallError && error.code === 'kv.not-found')
      return { fields: undefined, version: 0 };
    throw error;
  }
}

/** Writes a secret, unless it has changed since it was read. @throws CallError */
export async function writeStored(
  location: SecretLocation,
  json: string,
  before: StoredSecret,
): Promise<void> {
  const isOutdated = async () =>
    jsonOf((await readStored(location)).fields ?? []) !== jsonOf(before.fields ?? []);
  await writeSecret(location, json, before.version, {}, isOutdated).catch((error: unknown) => {
    if (!(error instanceof CallError && error.code === 'kv.check-and-set-mismatch')) throw error;
    throw new CallError({
      code: 'kv.changed-since-preview',
      message: `${nameOf(location)} has changed since the preview, so it was not written`,
    });
  });
}

/** Runs work on a file, and turns its faults into errors that a form shows. */
export async function withFile<Result>(
  failure: string,
  work: () => Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof SecretFileError)) throw error;
    throw new CallError({ code: 'console.invalid-file', message: `${failure}: ${error.message}` });
  }
}
