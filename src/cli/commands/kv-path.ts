import type { Cli } from '../cli.ts';
import { type SecretPath, secretPath } from '../input/secret-path.ts';
import type { PathRequest } from '../io.ts';

/** The argument of all commands for one secret. */
export const secretArg = { '<path>': 'MOUNT/PATH, such as secret/team/db' };
export const mountFlag = {
  '-m, --mount <mount>': "the mount, if it isn't the first part of the path",
};

/** Returns the mount and path of the secret. */
export function secretOf({ options }: Cli, path: string): SecretPath {
  return secretPath(path, options.text('mount'));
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
