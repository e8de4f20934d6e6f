import type { Member } from './members.ts';
import { FILE_BYTES_MAX, type FileSecret, SECRETS_MAX, SecretFileError } from './secret-file.ts';
import { tooLarge } from './write-file.ts';

/** The caller's access to a folder. Paths are relative to it, and those of folders end with "/". */
export interface FolderSource {
  /** One page of the names in a folder. */
  list(
    path: string,
    after: string,
  ): Promise<{ readonly names: readonly string[]; readonly more: boolean }>;
  /** Undefined if the secret is deleted. */
  read(path: string): Promise<readonly Member[] | undefined>;
  /** Whether an error says that the caller lacks a permission. */
  isRefusal(error: unknown): boolean;
}

export interface CollectedFolder {
  readonly secrets: readonly FileSecret[];
  /** The secrets and folders that the caller may not read. They must be reported. */
  readonly refused: readonly string[];
  readonly deleted: readonly string[];
}

const AT_ONCE = 16;

/** Reads all secrets below a folder. @throws SecretFileError if there is too much, before most of it is read */
export async function collectFolder(source: FolderSource): Promise<CollectedFolder> {
  const refused: string[] = [];
  const deleted: string[] = [];
  const unlessRefused = (path: string) => (error: unknown) => {
    if (path === '' || !source.isRefusal(error)) throw error;
    refused.push(path);
  };
  const paths: string[] = [];
  const listAll = async (folder: string) => {
    const folders: string[] = [];
    for (let after = '', more = true; more; ) {
      const page = await source.list(folder, after);
      for (const name of page.names) (name.endsWith('/') ? folders : paths).push(folder + name);
      if (paths.length + refused.length > SECRETS_MAX)
        throw new SecretFileError(
          `it has more than ${SECRETS_MAX} secrets; export each subfolder alone`,
        );
      after = page.names.at(-1) ?? '';
      more = page.more && after !== '';
    }
    return folders;
  };
  for (let level: readonly string[] = ['']; level.length > 0; ) {
    const below = await inBatches(level, (folder) => listAll(folder).catch(unlessRefused(folder)));
    level = below.flatMap((folders) => folders ?? []);
  }
  let length = 0;
  const read = async (path: string) => {
    const fields = await source.read(path);
    if (fields === undefined) deleted.push(path);
    for (const { name, raw } of fields ?? []) length += name.length + raw.length;
    if (length > FILE_BYTES_MAX) throw tooLarge();
    return fields && { path, fields };
  };
  const found = await inBatches(paths.sort(byText), (path) =>
    read(path).catch(unlessRefused(path)),
  );
  return {
    secrets: found.flatMap((secret) => secret ?? []),
    refused: refused.sort(byText),
    deleted: deleted.sort(byText),
  };
}

/** Maps items, a few at a time. After an error, it waits for the calls that have begun, and starts no more. */
export async function inBatches<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<Result[]> {
  const results: Result[] = [];
  for (let at = 0; at < items.length; at += AT_ONCE)
    for (const outcome of await Promise.allSettled(items.slice(at, at + AT_ONCE).map(work))) {
      if (outcome.status === 'rejected') throw outcome.reason;
      results.push(outcome.value);
    }
  return results;
}

const byText = (a: string, b: string) => (a < b ? -1 : 1);
