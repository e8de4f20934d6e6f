import { readFile } from 'node:fs/promises';
import { LineCounter, parseDocument } from 'yaml';
import type { z } from 'zod';
import {
  encodingFault,
  errorMessage,
  plainLines,
  StrongroomError,
  savedText,
} from '../../src/lib/index.ts';
import { invalidFile, Problems } from './problems.ts';
import { reportIssues } from './zod-issues.ts';

const FILE_BYTES_MAX = 256 * 1024;

/**
 * @param what the expected kind of file, for the error message.
 * @throws StrongroomError `cli.file-unreadable`.
 */
export async function readText(file: string, what: string): Promise<string> {
  const bytes = await readFile(file).catch((cause: unknown) => {
    throw new StrongroomError('cli.file-unreadable', `Cannot read the ${what} ${file}`, { cause });
  });
  const text = savedText(bytes);
  if (text !== undefined) return plainLines(text);
  throw invalidFile([`${file}: ${encodingFault(bytes)}`]);
}

/**
 * Parses a YAML file against a schema. Returns the value and a collector for further problems.
 * @throws StrongroomError `config.invalid` with every problem as `file:line:column: what would be right`.
 */
export function parseYaml<Schema extends z.ZodType>(
  file: string,
  text: string,
  schema: Schema,
): { readonly raw: z.output<Schema>; readonly problems: Problems } {
  if (text.length > FILE_BYTES_MAX) {
    throw invalidFile([`${file}:1:1: longer than ${FILE_BYTES_MAX} bytes`]);
  }
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, prettyErrors: false });
  const problems = new Problems(file, document, lines);
  for (const error of document.errors) problems.add(problems.placeAt(error.pos[0]), error.message);
  problems.throwIfAny();
  const parsed = schema.safeParse(toPlain(document, problems));
  if (parsed.success) return { raw: parsed.data, problems };
  reportIssues(parsed.error, [], schema, problems);
  problems.throwIfAny();
  throw invalidFile([`${file}:1:1: cannot be read`]);
}

function toPlain(document: { toJS(): unknown }, problems: Problems): unknown {
  try {
    return document.toJS();
  } catch (error) {
    // Only an excessive number of aliases can cause an error here.
    problems.at([], errorMessage(error));
    problems.throwIfAny();
    return undefined;
  }
}
