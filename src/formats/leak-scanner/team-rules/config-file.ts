import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parse, TomlError } from 'smol-toml';
import { z } from 'zod';
import {
  encodingFault,
  plainLines,
  StrongroomError,
  savedText,
  schemaFault,
} from '../../../lib/index.ts';

const texts = z.array(z.string()).default([]);

const allowList = z.object({
  condition: z.string().default('OR'),
  commits: texts,
  paths: texts,
  regexTarget: z.string().default('secret'),
  regexes: texts,
  stopwords: texts,
  targetRules: texts,
});

const required = z.object({
  id: z.string().min(1).max(200),
  withinLines: z.int().min(0).optional(),
  withinColumns: z.int().min(0).optional(),
});

const rule = z.object({
  id: z.string().min(1).max(200),
  description: z.string().default(''),
  regex: z.string().optional(),
  secretGroup: z.int().min(0).default(0),
  entropy: z.number().default(0),
  path: z.string().optional(),
  keywords: texts,
  skipReport: z.boolean().default(false),
  allowlist: allowList.optional(),
  allowlists: z.array(allowList).default([]),
  required: z.array(required).default([]),
});

const config = z.object({
  extend: z
    .object({
      path: z.string().optional(),
      useDefault: z.boolean().default(false),
      disabledRules: texts,
    })
    .default({ useDefault: false, disabledRules: [] }),
  rules: z.array(rule).default([]),
  allowlist: allowList.optional(),
  allowlists: z.array(allowList).default([]),
});

export type AllowListText = z.infer<typeof allowList>;
export type RuleText = z.infer<typeof rule>;
export type RequiredText = z.infer<typeof required>;
export type ConfigText = z.infer<typeof config>;

const EXTENDS_MAX = 2;

/**
 * Reads a `.gitleaks.toml`, and before it the files that it extends.
 * @throws StrongroomError `cli.file-unreadable`, `cli.usage`
 */
export function readConfigFile(path: string, depth = 0): readonly ConfigText[] {
  const parsed = config.safeParse(parsedToml(path));
  if (!parsed.success) {
    const [fault] = parsed.error.issues;
    throw refused(path, `${fault?.path.join('.') ?? ''} ${schemaFault(fault?.message ?? '')}`);
  }
  const { extend } = parsed.data;
  if (extend.path === undefined) return [parsed.data];
  if (depth === EXTENDS_MAX)
    throw refused(path, `files extend each other more than ${EXTENDS_MAX} times`);
  return [...readConfigFile(resolve(dirname(path), extend.path), depth + 1), parsed.data];
}

function parsedToml(path: string): unknown {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const { code = 'unknown' } = error as NodeJS.ErrnoException;
    throw new StrongroomError('cli.file-unreadable', `Cannot read ${path}: ${code}`, {
      cause: error,
    });
  }
  const text = savedText(bytes);
  if (text === undefined) throw refused(path, encodingFault(bytes));
  try {
    return parse(plainLines(text));
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    throw refused(path, `it is not valid TOML, see line ${error.line}, column ${error.column}`);
  }
}

export function refused(path: string, why: string): StrongroomError {
  return new StrongroomError('cli.usage', `Cannot use the rules of ${path}: ${why}`);
}
