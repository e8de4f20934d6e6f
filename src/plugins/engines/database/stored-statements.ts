import { createHash } from 'node:crypto';
import { MountRecords, type ReadsMount, type WritesMount } from '../../../vault/index.ts';
import type { Connection } from './connections.ts';
import { kinds } from './records.ts';
import { statementsIn } from './statement-fields.ts';

const statementRecords = new MountRecords<{
  readonly statements: readonly string[];
  /** For external plug-ins: the statements before they were decoded, if that has changed them. */
  readonly written?: readonly string[];
}>(kinds.statements);

/**
 * Stores statements for as long as the mount exists, each list once, and returns their id. A lease needs the statements
 * that its role had when it was made, even if the role has been deleted.
 */
export function storeStatements(c: WritesMount, written: readonly string[]): string {
  const statements = statementsIn(written);
  if (statements.length === 0) return '';
  const text = JSON.stringify(written);
  const id = createHash('sha256').update(text).digest('hex').slice(0, 32);
  const stored = text === JSON.stringify(statements) ? { statements } : { statements, written };
  if (statementRecords.read(c, id) === undefined) statementRecords.write(c, [id], stored);
  return id;
}

export function statementsOf(
  c: ReadsMount,
  id: string,
  { details }: Connection,
): readonly string[] {
  const stored = id === '' ? undefined : statementRecords.read(c, id);
  return (details.external && stored?.written) ?? stored?.statements ?? [];
}
