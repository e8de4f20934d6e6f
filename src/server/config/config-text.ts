/** Reads the text of a configuration, and explains its faults by field and position, without quoting a value. */
import { readFileSync, statSync } from 'node:fs';
import { type Document, isMap, isNode, isScalar, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod';
import {
  encodingFault,
  jsonFault,
  nearestWord,
  plainLines,
  StrongroomError,
  savedText,
  schemaFault,
  spacingFault,
} from '../../lib/index.ts';

const CONFIG_BYTES_MAX = 1024 * 1024;

/** @throws StrongroomError `config.invalid`, which names every wrong field and the nearest valid name. */
export function parseWith<Config>(schema: z.ZodType<Config>, text: string, source: string): Config {
  const { raw, locationOf } = parseYaml(text, source);
  const result = schema.safeParse(raw);
  if (result.success) return result.data;
  const problems = result.error.issues.flatMap((issue) => explain(schema, issue, raw, locationOf));
  throw invalidConfig(source, text, problems);
}

export function invalidConfig(
  source: string,
  text: string,
  problems: readonly string[],
): StrongroomError {
  return new StrongroomError(
    'config.invalid',
    `Cannot use configuration ${source}: ${problems.join('; ')}${spacingHint(text)}`,
    { details: { problems: problems.length } },
  );
}

/** @throws StrongroomError `config.unreadable`, `config.invalid` */
export function readText(file: string): string {
  try {
    const { size } = statSync(file);
    if (size > CONFIG_BYTES_MAX) {
      throw new StrongroomError(
        'config.invalid',
        `Cannot use configuration ${file}: it has ${size} bytes, at most ${CONFIG_BYTES_MAX} are read`,
      );
    }
    const bytes = readFileSync(file);
    const text = savedText(bytes);
    if (text !== undefined) return plainLines(text);
    // With the wrong encoding, paths would be wrong, and folders would be created under wrong names.
    throw new StrongroomError(
      'config.invalid',
      `Cannot use configuration ${file}: ${encodingFault(bytes)}`,
    );
  } catch (error) {
    if (error instanceof StrongroomError) throw error;
    const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown error';
    throw new StrongroomError(
      'config.unreadable',
      `Cannot read configuration ${file}: ${code}; name a file that this user may read`,
      { cause: error },
    );
  }
}

/** The position of a field, or of its value, in the file: " (line 3, column 5)"; empty if it is not there. */
export type PositionOf = (path: readonly PropertyKey[], what: 'key' | 'value') => string;

export function parseYaml(
  text: string,
  source: string,
): { readonly raw: unknown; readonly locationOf: PositionOf } {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines, logLevel: 'error' });
  const [first] = document.errors;
  const at = first?.linePos?.[0];
  const where = at === undefined ? '' : ` at line ${at.line}, column ${at.col}`;
  // Reports only the position, because the parser's own message quotes the line, which might hold a misplaced secret.
  if (first !== undefined) throw notYaml(source, `${where} (${first.code})${spacingHint(text)}`);
  const locationOf: PositionOf = (path, what) => {
    const offset = offsetOf(document, path, what);
    if (offset === undefined) return '';
    const { line, col } = lines.linePos(offset);
    return ` (line ${line}, column ${col})`;
  };
  try {
    return { raw: document.toJS({ maxAliasCount: 0 }), locationOf };
  } catch {
    throw notYaml(source, '');
  }
}

function spacingHint(text: string): string {
  // JSON may be indented with tabs.
  const fault = jsonFault(text) && spacingFault(text);
  return fault ? `; ${fault}` : '';
}

function notYaml(source: string, where: string): StrongroomError {
  return new StrongroomError(
    'config.invalid',
    `Cannot use configuration ${source}: it is not valid YAML or JSON${where}`,
  );
}

function offsetOf(
  document: Document,
  path: readonly PropertyKey[],
  what: 'key' | 'value',
): number | undefined {
  if (what === 'value') {
    const node = document.getIn(path, true);
    return isNode(node) ? node.range?.[0] : undefined;
  }
  const parent = document.getIn(path.slice(0, -1), true);
  const pairs = isMap(parent) ? parent.items : [];
  const key = pairs.find((pair) => isScalar(pair.key) && pair.key.value === path.at(-1))?.key;
  return isNode(key) ? key.range?.[0] : undefined;
}

export function explain(
  schema: z.ZodType,
  issue: z.core.$ZodIssue,
  raw: unknown,
  locationOf: PositionOf,
): string[] {
  const field = issue.path.map(String).join('.');
  const at = (key: string) => (field === '' ? key : `${field}.${key}`);
  if (issue.code === 'unrecognized_keys') {
    const known = knownKeys(schema, issue.path, raw);
    return issue.keys.map((key) => {
      const nearest = nearestWord(key, known);
      const help =
        nearest === undefined ? `known here: ${known.join(', ')}` : `did you mean "${nearest}"?`;
      const where = locationOf([...issue.path, key], 'key');
      return `"${at(key)}" is unknown, ${help}${where}`;
    });
  }
  const message = schemaFault(issue.message);
  return [
    field === '' ? `it ${message}` : `"${field}" ${message}${locationOf(issue.path, 'value')}`,
  ];
}

/** The field names that the schema allows at a path of the document. */
function knownKeys(schema: z.core.$ZodType, path: readonly PropertyKey[], raw: unknown): string[] {
  let at: unknown = schema;
  let value = raw;
  for (const step of [...path, undefined]) {
    at = unwrap(at, value);
    if (step === undefined) break;
    if (at instanceof z.ZodObject) at = at.shape[String(step)];
    else if (at instanceof z.ZodArray) at = at.element;
    else return [];
    value = (value as Record<PropertyKey, unknown> | undefined)?.[step];
  }
  return at instanceof z.ZodObject ? Object.keys(at.shape) : [];
}

function unwrap(schema: unknown, value: unknown): unknown {
  let at = schema;
  while (at instanceof z.ZodOptional || at instanceof z.ZodDefault || at instanceof z.ZodPrefault) {
    at = at.unwrap();
  }
  if (at instanceof z.ZodPipe) return at.in instanceof z.ZodTransform ? at.out : at.in;
  if (!(at instanceof z.ZodDiscriminatedUnion)) return at;
  const kind = (value as { readonly kind?: unknown } | undefined)?.kind;
  return at.options.find(
    (option) =>
      option instanceof z.ZodObject &&
      option.shape['kind'] instanceof z.ZodLiteral &&
      option.shape['kind'].value === kind,
  );
}
