import { type Member, plainValue } from './members.ts';
import { couldBeBase64, otherReading, readingNotes } from './read-env.ts';
import { type FileSecret, SecretFileError } from './secret-file.ts';

/**
 * Writes a `.env` file that dotenv, Node and shells all read alike. They agree on no escape, so a value that would need
 * one is refused. Backticks are never used as quotes, because a shell would run the value.
 *
 * @throws SecretFileError
 */
export function envText(fields: readonly Member[]): string {
  const lines = fields.map((field) => {
    const { name } = field;
    const value = variableValue(field);
    if (!/^[\w.-]+$/.test(name) || name === '__proto__')
      throw unfit(field, 'its name is not the name of a variable');
    if (value.includes("'") && /["\\$`]/.test(value))
      throw unfit(field, `its value has a ' and also one of " \\ $ \``, 'shell, json or yaml');
    if (value.endsWith('\\'))
      throw unfit(field, 'its value ends with a backslash', 'shell, json or yaml');
    const line = `${name}=${envValue(value)}`;
    return couldBeBase64(line) ? `${name}='${value}'\n` : `${line}\n`;
  });
  return lines.join('');
}

/** Warns of values that some library misreads in a `.env` file. No other quoting would suit all of them. */
export function envWarnings(secrets: readonly FileSecret[]): readonly string[] {
  const fields = secrets.flatMap((secret) => secret.fields);
  // `envText` writes each value with a "$" or a backslash in single quotes.
  return readingNotes(fields.map((field) => [field.name, otherReading(plainValue(field), "'")]));
}

/** Writes commands for a POSIX shell. @throws SecretFileError */
export function shellText(fields: readonly Member[]): string {
  const lines = fields.map((field) => {
    if (!/^[A-Za-z_]\w*$/.test(field.name))
      throw unfit(field, 'its name is not the name of a shell variable');
    return `export ${field.name}='${variableValue(field).replaceAll("'", `'\\''`)}'\n`;
  });
  return lines.join('');
}

/**
 * Quotes a text so that it stays one value of a `.env` file, in the way that most programs read alike: shells, systemd,
 * Compose and the dotenv libraries. Plain texts stay as they are, because `docker run --env-file` knows no quotes.
 */
export function envValue(text: string): string {
  if (/^[\w@%+=:,./-]*$/.test(text)) return text;
  // Nothing is special between single quotes, not even a line break, but nothing can end them either.
  if (!text.includes("'")) return `'${text}'`;
  return `"${text.replace(/["\\$`]/g, '\\$&')}"`;
}

/** Text stays as it is, and everything else becomes JSON. */
function variableValue(field: Member): string {
  const value = plainValue(field);
  if (field.raw === 'null') throw unfit(field, 'its value is null');
  if (value.includes('\0')) throw unfit(field, 'its value has a zero byte');
  // Parsers take it for the end of a line, even in quotes.
  if (value.includes('\r')) throw unfit(field, 'its value has a carriage return');
  if (/\p{Cs}/u.test(value)) throw unfit(field, 'its value is not valid Unicode', 'json');
  return value;
}

function unfit({ name }: Member, why: string, formats = 'json or yaml'): SecretFileError {
  return new SecretFileError(
    `the field ${JSON.stringify(name)} does not fit this format, because ${why}; use the format ${formats}`,
  );
}
