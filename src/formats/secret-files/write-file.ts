import { compactJson, jsonText, plainValue } from './members.ts';
import {
  byteLength,
  FILE_BYTES_MAX,
  type FileSecret,
  SecretFileError,
  type WriteFormat,
} from './secret-file.ts';
import { envText, shellText } from './write-env.ts';
import { yamlKey, yamlText } from './write-yaml.ts';

/**
 * Returns the file for one secret, or for the secrets of a folder. Variables have no folders, so the formats `env` and
 * `shell` have the fields of all secrets together.
 *
 * @throws SecretFileError if a program would read something else from it than what is stored
 */
export function secretFileText(stored: readonly FileSecret[], format: WriteFormat): string {
  const secrets = stored.map(({ path, fields }) => ({
    path,
    fields: fields.map(({ name, raw }) => ({ name, raw: compactJson(raw) })),
  }));
  const text = textOf(secrets, format);
  if (byteLength(text) > FILE_BYTES_MAX) throw tooLarge();
  return text;
}

export function tooLarge(): SecretFileError {
  return new SecretFileError('the file would be larger than 16 MiB; export each subfolder alone');
}

function textOf(secrets: readonly FileSecret[], format: WriteFormat): string {
  const single = secrets.find(({ path }) => path === '')?.fields;
  switch (format) {
    case 'env':
    case 'shell': {
      const write = format === 'env' ? envText : shellText;
      return eachSecret(withoutRepeats(secrets), ({ fields }) => write(fields)).join('');
    }
    case 'yaml':
      if (single !== undefined) return yamlText(single);
      return eachSecret(
        secrets,
        ({ path, fields }) => `${yamlKey(path)}:\n${yamlText(fields, '  ')}`,
      ).join('');
    case 'json':
      return `${jsonText(single ?? secrets.map(({ path, fields }) => ({ name: path, raw: jsonText(fields, '  ') })))}\n`;
  }
}

/** Writes each secret, and names it in an error. */
function eachSecret(
  secrets: readonly FileSecret[],
  write: (secret: FileSecret) => string,
): string[] {
  return secrets.map((secret) => {
    try {
      return write(secret);
    } catch (cause) {
      if (!(cause instanceof SecretFileError) || secret.path === '') throw cause;
      throw new SecretFileError(`in ${secret.path}, ${cause.message}`, { cause });
    }
  });
}

/** Removes the fields that an earlier secret has with the same value. */
function withoutRepeats(secrets: readonly FileSecret[]): readonly FileSecret[] {
  const seen = new Map<string, { readonly path: string; readonly value: string }>();
  return secrets.map(({ path, fields }) => ({
    path,
    fields: fields.filter((field) => {
      const [value, other] = [plainValue(field), seen.get(field.name)];
      if (other === undefined) seen.set(field.name, { path, value });
      else if (other.value !== value)
        throw new SecretFileError(
          `${other.path} and ${path} have different values for the field ${JSON.stringify(field.name)}; export one secret, or use the format json or yaml`,
        );
      return other === undefined;
    }),
  }));
}
