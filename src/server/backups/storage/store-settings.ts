import { readFile, stat } from 'node:fs/promises';
import {
  encodingFault,
  isOpenToOthers,
  plainLines,
  StrongroomError,
  savedText,
} from '../../../lib/index.ts';
import { safeAddress } from '../../../outbound/egress/index.ts';

const FILE_BYTES_MAX = 1024 * 1024;

/** Splits "SCHEME://BUCKET/FOLDER". The prefix precedes the names of files: "FOLDER/", or "" for the top. */
export function folderIn(address: string): { readonly bucket: string; readonly prefix: string } {
  const [bucket = '', ...folders] = address.replace(/^\w+:\/\//, '').split('/');
  const path = folders.filter((folder) => folder !== '').join('/');
  return { bucket, prefix: path === '' ? '' : `${path}/` };
}

/**
 * The address of a store that gets access tokens, without "/" at the end.
 * @throws StrongroomError `config.invalid`
 */
export function tokenEndpoint(store: string, endpoint: string): string {
  const url = safeAddress(endpoint);
  if (url?.search === '' && url.hash === '')
    return `${url.origin}${url.pathname.replace(/\/+$/, '')}`;
  // The endpoint is left out of the message, because it may contain a password.
  throw unusable(store, 'its endpoint is not of the form https://HOST:PORT/PATH');
}

/**
 * Reads a file that the configuration or a variable names.
 *
 * @param kind a secret is refused if others may read it.
 * @throws StrongroomError `config.unreadable`
 */
export async function readSetting(path: string, what: string, kind?: 'secret'): Promise<string> {
  const fail = (why: string) =>
    new StrongroomError('config.unreadable', `Cannot read ${what} in ${path}: ${why}`);
  let bytes: Uint8Array;
  try {
    const facts = await stat(path);
    if (facts.size > FILE_BYTES_MAX) throw fail('it is too large');
    if (kind === 'secret' && isOpenToOthers(facts)) {
      throw fail('it is readable by other users; run chmod 600 on it');
    }
    bytes = await readFile(path);
  } catch (error) {
    if (error instanceof StrongroomError) throw error;
    throw fail(error instanceof Error && 'code' in error ? String(error.code) : 'unknown error');
  }
  const text = savedText(bytes);
  if (text === undefined) throw fail(encodingFault(bytes));
  return plainLines(text);
}

export function unusable(store: string, why: string): StrongroomError {
  return new StrongroomError('config.invalid', `Cannot use ${store}: ${why}`);
}
