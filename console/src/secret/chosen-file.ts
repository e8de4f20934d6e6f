import {
  detectFormat,
  FILE_BYTES_MAX,
  type FileContent,
  readSecretFile,
  SecretFileError,
} from '../../../src/formats/secret-files/index.ts';

/** Parses a file that the user has chosen. @throws SecretFileError */
export async function readChosenFile(file: File): Promise<FileContent> {
  if (file.size > FILE_BYTES_MAX) throw new SecretFileError('it is larger than 16 MiB');
  const buffer = await file.arrayBuffer().catch(() => {
    throw new SecretFileError('it has changed or moved since you chose it; choose it again');
  });
  const text = decoded(new Uint8Array(buffer));
  if (text === undefined || text.includes('\0'))
    throw new SecretFileError('its encoding is unknown; save it as UTF-8');
  return await readSecretFile(text, detectFormat(file.name, text) ?? 'env');
}

/** Decodes UTF-8, or UTF-16 with a byte order mark. Guessing another encoding could silently change a password. */
function decoded(bytes: Uint8Array): string | undefined {
  const utf16: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be' };
  try {
    const encoding = utf16[bytes.subarray(0, 2).join()] ?? 'utf-8';
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
