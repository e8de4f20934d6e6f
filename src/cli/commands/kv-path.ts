import { shellWord } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { isFolder } from '../errors/kv-refusals.ts';
import { usageError } from '../errors/usage.ts';
import { type SecretPath, secretPath } from '../input/secret-path.ts';
import type { PathRequest } from '../io.ts';
import { safeForTerminal } from '../output/table.ts';
import { adviseUndo } from '../requests/deleted-items.ts';

/** The argument of all commands for one secret. */
export const secretArg = { '<path>': 'MOUNT/PATH, such as secret/team/db' };
export const mountFlag = {
  '-m, --mount <mount>': "the mount, if it isn't the first part of the path",
};

/** Returns the mount and path of the secret. */
export function secretOf({ options }: Cli, path: string): SecretPath {
  return secretPath(path, options.text('mount'));
}

/** Like `secretOf`, but refuses a final "/", because ignoring it would delete a secret that has the folder's name. */
export function secretToDelete(cli: Cli, path: string): SecretPath {
  const secret = secretOf(cli, path);
  if (!path.endsWith('/')) return secret;
  const folder = `${secret.mount}/${secret.path}/`;
  throw usageError(
    `Nothing was deleted: ${folder} names a folder, and this command takes one secret`,
    {
      next: `list it: "strongroom kv list ${shellWord(folder)}"; for a secret, leave out the final "/"`,
    },
  );
}

/** Like `secretOf`, but warns about a final "/", because the command creates a secret beside that folder. */
export function secretToWrite(cli: Cli, path: string): SecretPath {
  const secret = secretOf(cli, path);
  if (path.endsWith('/'))
    cli.warn({
      warnings: [
        `the final "/" is ignored: this writes the secret ${secret.mount}/${secret.path}, and nothing in a folder`,
      ],
    });
  return secret;
}

/** Prints the result of a deletion. A missing secret is no failure, so that a script can run twice. */
export function printDeletion(
  cli: Cli,
  { mount, path }: SecretPath,
  response: ResponseOf<'kv.delete'>,
  done: string,
): void {
  const { found } = response;
  if (found === 'folder') throw isFolder(`${mount}/${path}`);
  const missing = `Nothing was deleted: there is no secret at ${safeForTerminal(`${mount}/${path}`)}`;
  cli.printDone(found === 'nothing' ? missing : done, response);
  cli.warn(response);
  if (found === 'secret') adviseUndo(cli, `${mount}/${path}`);
}

/** Returns the HTTP request that reads a secret. Its path depends on whether the mount keeps versions. */
export async function pathOfVersion(cli: Cli, typed: string): Promise<PathRequest> {
  const secret = secretOf(cli, typed);
  const whole = `${secret.mount}/${secret.path}`;
  const { path, type } = await cli.call('namespace.findMount', { path: whole });
  const mount = path.replace(/\/$/, '');
  const inside = whole.slice(mount.length + 1);
  const version = cli.options.number('version');
  return {
    method: 'GET',
    path: type === 'kv1' ? `${mount}/${inside}` : `${mount}/data/${inside}`,
    ...(version === undefined ? {} : { query: { version: String(version) } }),
  };
}
