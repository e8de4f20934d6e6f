import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { readTextFile } from './secret-text.ts';

/** Reads a policy from a file; "-" is standard input. */
export async function policyText(cli: Cli, file: string): Promise<string> {
  const text = file === '-' ? await cli.io.readStdin() : readTextFile(file);
  if (text.trim() !== '') return text;
  throw usageError('The policy is empty: add at least one path');
}
