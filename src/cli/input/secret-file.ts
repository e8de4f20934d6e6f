import {
  detectFormat,
  type FileContent,
  fieldsInResponse,
  jsonOf,
  membersOf,
  RESPONSE_NOTE,
  readFormats,
  readSecretFile,
  SecretFileError,
} from '../../formats/secret-files/index.ts';
import { parseExactly, StrongroomError, stringifyExactly } from '../../lib/index.ts';
import type { Invocation } from '../cli.ts';
import type { CliIo } from '../io.ts';
import { safeForTerminal } from '../output/table.ts';
import { type JsonObject, parseObject, readKeyValues } from './key-values.ts';
import { readTextFile } from './secret-text.ts';

/** Like `readKeyValues`, but a whole file can also be `.env`, YAML, or the output of `kv get`. */
export function readSecretData(args: readonly string[], io: CliIo): Promise<JsonObject> {
  const parseWhole = (text: string, source: string) =>
    fromFile(source, async () => {
      const format = detectFormat(source, text) ?? 'json';
      if (format !== 'json') {
        const { members, notes } = await readSecretFile(text, format);
        printNotes(io, source, notes);
        return parseExactly(jsonOf(members)) as JsonObject;
      }
      const whole = parseObject(text, source);
      const fields = fieldsInResponse(membersOf(stringifyExactly(whole)));
      if (fields === undefined) return whole;
      printNotes(io, source, [RESPONSE_NOTE]);
      return parseExactly(jsonOf(fields)) as JsonObject;
    });
  return readKeyValues(args, io, { isSecret: true, parseWhole });
}

/** Reads the file of an import. "-" is standard input. @throws StrongroomError `cli.invalid-file` */
export async function readImportedFile(
  { io, options }: Invocation,
  typed: string,
): Promise<FileContent & { readonly source: string }> {
  // `kv put` takes its files as @FILE, so people will write that here, too.
  const source = typed === '-' ? 'standard input' : typed.replace(/^@/, '');
  const text = typed === '-' ? await io.readStdin() : readTextFile(source);
  const chosen = readFormats.find((format) => format === options.text('file-format'));
  const format = chosen ?? detectFormat(source, text) ?? 'env';
  const content = await fromFile(source, () => readSecretFile(text, format));
  printNotes(io, source, content.notes);
  return { ...content, source };
}

/** Runs work on a file's content, and names the file if the content is invalid. */
export async function fromFile<Result>(
  source: string,
  work: () => Result | Promise<Result>,
): Promise<Result> {
  try {
    return await work();
  } catch (cause) {
    if (!(cause instanceof SecretFileError)) throw cause;
    throw new StrongroomError('cli.invalid-file', `Cannot use ${source}: ${cause.message}`, {
      cause,
    });
  }
}

function printNotes(io: CliIo, source: string, notes: readonly string[]): void {
  for (const note of notes) io.err(`Note: ${safeForTerminal(`${source}: ${note}`)}\n`);
}
