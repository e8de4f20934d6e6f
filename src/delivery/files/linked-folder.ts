import { randomBytes } from 'node:crypto';
import {
  chmod,
  lstat,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rename,
  rm,
  stat,
  symlink,
} from 'node:fs/promises';
import { basename, join } from 'node:path';
import { hasErrno } from './errno.ts';
import { type FileToWrite, writeFile } from './write-file.ts';

/** The link to the current files. It has kubelet's name, because programs for Kubernetes watch it. */
const DATA = '..data';
const FOLDER_MODE = 0o755;
const VERSION_FOLDER = /^\.\.\d{4}_\d\d_\d\d/;

/**
 * Writes files of one folder that must fit together, such as a certificate and its key. Each is a link through
 * `..data`, so a single rename replaces all of them.
 *
 * @param files all of them, each directly in `folder`.
 * @returns the names of the files whose text has changed.
 */
export async function writeTogether(
  folder: string,
  files: readonly FileToWrite[],
): Promise<readonly string[]> {
  await mkdir(folder, { recursive: true, mode: FOLDER_MODE });
  const changed: string[] = [];
  for (const { path, content } of files)
    if ((await bytesOf(path))?.equals(Buffer.from(content)) !== true) changed.push(basename(path));
  if (changed.length === 0 && (await areLinked(folder, files))) return [];
  const made = await mkdtemp(join(folder, `..${new Date().toISOString().replace(/\W/g, '_')}.`));
  // mkdtemp only gives access to the owner, but the files have their own permissions.
  await chmod(made, FOLDER_MODE);
  for (const file of files) {
    const { mode, uid, gid } = await rightsOf(file);
    await writeFile({
      content: file.content,
      path: join(made, basename(file.path)),
      mode,
      uid,
      gid,
    });
  }
  await replaceLink(folder, DATA, basename(made));
  for (const { path } of files) {
    const name = basename(path);
    const target = join(DATA, name);
    if ((await readlink(path).catch(() => undefined)) !== target)
      await replaceLink(folder, name, target);
  }
  // Removes the previous folder, and folders that a crash has left.
  for (const name of await readdir(folder))
    if (VERSION_FOLDER.test(name) && name !== basename(made))
      await rm(join(folder, name), { recursive: true, force: true });
  return changed;
}

async function areLinked(folder: string, files: readonly FileToWrite[]): Promise<boolean> {
  for (const { path } of files) {
    const target = await readlink(path).catch(() => undefined);
    if (target !== join(DATA, basename(path))) return false;
  }
  return (await lstat(join(folder, DATA)).catch(() => undefined)) !== undefined;
}

/** The requested permissions, by default those of the existing file. */
async function rightsOf(file: FileToWrite): Promise<Pick<FileToWrite, 'mode' | 'uid' | 'gid'>> {
  const before = await stat(file.path).catch(() => undefined);
  return {
    mode: file.mode ?? (before === undefined ? undefined : before.mode & 0o7777),
    uid: file.uid ?? before?.uid,
    gid: file.gid ?? before?.gid,
  };
}

async function bytesOf(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if (hasErrno(error, 'ENOENT')) return undefined;
    throw error;
  }
}

async function replaceLink(folder: string, name: string, target: string): Promise<void> {
  const passing = join(folder, `..${randomBytes(6).toString('hex')}.strongroom-new`);
  await symlink(target, passing);
  await rename(passing, join(folder, name));
}
