import { basename, dirname, resolve } from 'node:path';
import { isMap, isScalar, LineCounter, parseDocument } from 'yaml';
import * as z from 'zod';
import { keepNumberTexts } from '../../formats/yaml/index.ts';
import { nearestWord, type Payload, StrongroomError, schemaFault } from '../../lib/index.ts';
import { usageError } from '../errors/usage.ts';
import { readLines } from '../input/secret-text.ts';

/** Limit of expectations in one file. */
const EXPECTATIONS_MAX = 10_000;
const TEXT_MAX = 4096;

const text = z.string().min(1).max(TEXT_MAX);
const texts = z.union([text.transform((one) => [one]), z.array(text).min(1).max(64)]);

const expectationSchema = z
  .strictObject({
    as: texts,
    allow: texts.optional(),
    deny: texts.optional(),
    on: texts,
    with: z.record(z.string(), z.unknown()).optional(),
    why: z.string().max(TEXT_MAX).optional(),
  })
  .refine(({ allow, deny }) => allow !== undefined || deny !== undefined, {
    message: 'needs "allow" or "deny"',
  });

const fileSchema = z.strictObject({
  policies: z.record(z.string(), text).default({}),
  mounts: z.record(text, z.enum(['kv', 'kv1'])).optional(),
  expect: z.array(z.unknown()).min(1).max(EXPECTATIONS_MAX),
});

/** A permission that the policies should allow or deny. */
export interface Expectation {
  readonly file: string;
  readonly line: number;
  /** The policies that a token has at the same time. */
  readonly as: readonly string[];
  readonly isAllowed: boolean;
  /** A capability, or an operation such as "kv.put". */
  readonly what: string;
  readonly on: string;
  readonly with: Payload;
  readonly why: string;
}

export interface Expectations {
  readonly expected: readonly Expectation[];
  /** Policy texts by name. */
  readonly policies: ReadonlyMap<string, string>;
  /** The type of the engine at each mount. Undefined if the file does not say. */
  readonly mounts: ReadonlyMap<string, string> | undefined;
}

/** @throws StrongroomError `cli.usage` naming the line, `cli.file-unreadable` */
export function readExpectations(file: string): Expectations {
  const lines = new LineCounter();
  const document = parseDocument(readLines(file), { lineCounter: lines });
  const [fault] = isPolicy(file) ? [] : document.errors;
  if (fault !== undefined)
    throw unusable(file, lines.linePos(fault.pos[0]).line, firstLine(fault.message));
  keepNumberTexts(document);
  const input: unknown = document.toJS();
  const parsed = fileSchema.safeParse(input);
  if (!parsed.success) {
    const known = Object.keys(fileSchema.shape);
    throw isPolicy(file) ? onePolicy(file) : unusable(file, 1, faultOf(parsed.error, input, known));
  }
  const { policies, expect, mounts } = parsed.data;
  const lineOf = (at: number) => {
    const node = document.getIn(['expect', at], true);
    const from = isMap(node) || isScalar(node) ? node.range?.[0] : undefined;
    return lines.linePos(from ?? 0).line;
  };
  return {
    expected: expect.flatMap((one, at) => expectationsOf(one, file, lineOf(at))),
    mounts: mounts && new Map(Object.entries(mounts).map(([at, type]) => [bare(at), type])),
    policies: new Map(
      Object.entries(policies).map(([name, source]) => [
        name.toLowerCase(),
        policyText(file, source),
      ]),
    ),
  };
}

/**
 * Reads the tests in the comments of a policy ("test: allow read on secret/data/team/db").
 * @returns undefined if the file is no policy, or has none. @throws StrongroomError `cli.usage`
 */
export async function readOwnTests(file: string): Promise<Expectations | undefined> {
  if (!isPolicy(file)) return undefined;
  const { testsInPolicy } = await import('../../vault/index.ts');
  const text = readLines(file);
  const tests = testsInPolicy(text);
  if (tests.length === 0) return undefined;
  const name = basename(file)
    .replace(/\.[^.]*$/, '')
    .toLowerCase();
  const expected = tests.map((test): Expectation => {
    if ('problem' in test) throw unusable(file, test.line, test.problem);
    const { line, isAllowed, capability, path } = test;
    return { file, line, as: [name], isAllowed, what: capability, on: path, with: {}, why: '' };
  });
  return { expected, policies: new Map([[name, text]]), mounts: undefined };
}

/** Returns one expectation for each combination of the listed words. */
function expectationsOf(input: unknown, file: string, line: number): readonly Expectation[] {
  const parsed = expectationSchema.safeParse(input);
  if (!parsed.success) {
    const known = ['as', 'allow', 'deny', 'on', 'with', 'why'];
    throw unusable(file, line, faultOf(parsed.error, input, known));
  }
  const { as, allow = [], deny = [], on, with: fields = {}, why = '' } = parsed.data;
  const names = as.map((name) => name.toLowerCase());
  const shared = { file, line, as: names, with: fields, why };
  return on.flatMap((path) => [
    ...allow.map((what) => ({ ...shared, on: path, what, isAllowed: true })),
    ...deny.map((what) => ({ ...shared, on: path, what, isAllowed: false })),
  ]);
}

/** Returns a policy that is written inline, or reads it from a file relative to the file of expectations. */
function policyText(file: string, source: string): string {
  const isText = source.includes('{');
  return isText ? source : readLines(resolve(dirname(resolve(file)), source));
}

function bare(mount: string): string {
  return mount.replace(/^\/|\/$/g, '');
}

/** Explains an invalid expectation. An unknown key is reported first, because it is often a misspelled missing one. */
function faultOf(error: z.ZodError, input: unknown, known: readonly string[]): string {
  const unknown = error.issues.find(({ code }) => code === 'unrecognized_keys');
  if (unknown?.code === 'unrecognized_keys') {
    const [key = ''] = unknown.keys;
    const nearest = nearestWord(key, known);
    return `"${key}" is not known, ${nearest === undefined ? `these are: ${known.join(', ')}` : `did you mean "${nearest}"?`}`;
  }
  const [issue] = error.issues;
  const where = issue?.path.join('.') ?? '';
  const isMissing =
    issue?.path.length === 1 && (input as Payload)[String(issue.path[0])] === undefined;
  const what = isMissing ? 'is missing' : schemaFault(issue?.message ?? 'is malformed');
  return where === '' ? `it ${what}` : `"${where}" ${what}`;
}

/** Whether the file is a policy. People who try the command for the first time may pass one by mistake. */
function isPolicy(file: string): boolean {
  const saved = readLines(file);
  const lines = saved.split('\n').map((line) => line.trim());
  const first = lines.find((line) => line !== '' && !/^(?:#|\/\/)/.test(line)) ?? '';
  const isJson = first.startsWith('{') && saved.includes('"path"') && !saved.includes('expect');
  return isJson || /^"?path"?\s+"/.test(first);
}

function onePolicy(file: string): StrongroomError {
  return usageError(`Cannot test ${file} by itself: it is a policy, not a file of expectations`, {
    next: 'test one request with --path and --capability; or write a file with "policies:" and "expect:", as docs/guides/access/policies.md shows',
  });
}

function firstLine(message: string): string {
  return message.split('\n')[0] ?? '';
}

function unusable(file: string, line: number, why: string): StrongroomError {
  return usageError(`Cannot read the expectations in ${file}, line ${line}: ${why}`);
}
