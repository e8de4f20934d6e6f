import { compactJson, jsonOf, type Member, plainValue } from './members.ts';
import { byteLength, type ReadFormat, SECRET_BYTES_MAX, SecretFileError } from './secret-file.ts';

export const changeKinds = ['added', 'changed', 'removed', 'unchanged'] as const;
/** The names of fields, by what an import does to them. Fields that only the secret has and keeps are unchanged. */
export type FieldChanges = Readonly<Record<(typeof changeKinds)[number], readonly string[]>>;

export interface ImportPlan {
  readonly changes: FieldChanges;
  /** The new version. Undefined if nothing changes. */
  readonly json: string | undefined;
}

/**
 * Computes what importing fields does to a secret. Unchanged fields keep their place and their exact text.
 *
 * @param stored undefined if there is no secret, or its current version is deleted.
 * @param options.isReplacing removes the fields that the file doesn't have.
 * @throws SecretFileError if the secret would be too large
 */
export function planImport(
  stored: readonly Member[] | undefined,
  imported: readonly Member[],
  { format, isReplacing }: { readonly format: ReadFormat; readonly isReplacing: boolean },
): ImportPlan {
  const changes: Record<keyof FieldChanges, string[]> = {
    added: [],
    changed: [],
    removed: [],
    unchanged: [],
  };
  // A `.env` file has only text, so PORT=5432 is no change to the number 5432.
  const valueOf = ({ name, raw }: Member) =>
    format === 'env' ? plainValue({ name, raw: compactJson(raw) }) : compactJson(raw);
  const fields = new Map(stored?.map((field) => [field.name, field]));
  const inFile = new Map(imported.map((field) => [field.name, field]));
  for (const [name, before] of fields) {
    const after = inFile.get(name) ?? (isReplacing ? undefined : before);
    if (after === undefined) {
      changes.removed.push(name);
      fields.delete(name);
    } else if (valueOf(after) === valueOf(before)) changes.unchanged.push(name);
    else {
      changes.changed.push(name);
      fields.set(name, after);
    }
    inFile.delete(name);
  }
  changes.added = [...inFile.keys()];
  const count = changes.added.length + changes.changed.length + changes.removed.length;
  if (stored !== undefined && count === 0) return { changes, json: undefined };
  const json = jsonOf([...fields.values(), ...inFile.values()]);
  if (byteLength(json) > SECRET_BYTES_MAX)
    throw new SecretFileError('a secret can have at most 1 MiB');
  return { changes, json };
}
