import {
  detectFormat,
  FILE_BYTES_MAX,
  type FileContent,
  readSecretFile,
  SecretFileError,
} from '../../../src/formats/secret-files/index.ts';
import { encodingFault, savedText } from '../../../src/lib/text/saved-text.ts';

/** Parses a file that the user has chosen. @throws SecretFileError */
export async function readChosenFile(file: File): Promise<FileContent> {
  if (file.size > FILE_BYTES_MAX) throw new SecretFileError('it is larger than 16 MiB');
  const buffer = await file.arrayBuffer().catch(() => {
    throw new SecretFileError('it has changed or moved since you chose it; choose it again');
  });
  const bytes = new Uint8Array(buffer);
  const text = savedText(bytes)?.replace(/^\ufeff/, '');
  if (text === undefined) throw new SecretFileError(encodingFault(bytes));
  return await readSecretFile(text, detectFormat(file.name, text) ?? 'env');
}
