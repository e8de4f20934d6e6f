import { savedText } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { readFileBytes, requireContent } from '../input/secret-text.ts';

export const pgpKeys = flag.list(
  'files with the PGP public keys of the holders: each share is encrypted for one of them',
);
export const pgpKey = flag.text('a file with the PGP public key that the token is encrypted for');

/** Returns public keys in the server's format. Undefined if there are none. @throws StrongroomError `cli.usage` */
export function pgpKeysIn(files: readonly string[]): readonly string[] | undefined {
  return files.length === 0 ? undefined : files.flatMap((file) => file.split(',')).map(pgpKeyIn);
}

/** @throws StrongroomError `cli.usage` */
export function pgpKeyIn(file: string): string {
  if (file.startsWith('keybase:'))
    throw usageError(
      `Cannot fetch the key of ${file} from Keybase: save it to a file, and pass that`,
    );
  const bytes = readFileBytes(file);
  const text = savedText(bytes);
  if (text === undefined) return bytes.toString('base64');
  // A file may also hold the PGP key as base64, which is how Vault's manual exports keys.
  const joined = requireContent(text, file).replace(/\s/g, '');
  return /^[A-Za-z0-9+/]+={0,2}$/.test(joined) ? joined : Buffer.from(text).toString('base64');
}
