import { hasCode, StrongroomError, shellWord } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { SecretPath } from '../input/secret-path.ts';

/**
 * Follows the links of a leaked secret. It warns about its sources, because their values have leaked with it and are
 * not changed here.
 *
 * @returns the secrets that link to it, whose programs need the new value too.
 */
export async function followLinks(cli: Cli, secret: SecretPath): Promise<readonly string[]> {
  const found = await cli.call('kv.getLinks', secret, {}).catch((error: unknown) => {
    if (!(error instanceof StrongroomError)) throw error;
    // The secret has to be replaced in any case.
    if (!hasCode(error, 'kv.not-found'))
      cli.warn({ warnings: [`Its links were not checked: ${error.message}`] });
  });
  if (found === undefined) return [];
  const paths = found.links.flatMap(({ references }) => references.map((one) => one.split('#')[0]));
  const warnings = [...new Set(paths)].flatMap((path) => {
    if (!path) return [];
    const source = `${secret.mount}/${path}`;
    return `It has values of ${source}. If they leaked too, run: strongroom leaked ${shellWord(source)}`;
  });
  if (found.permissionsHidden) {
    warnings.push(
      `Programs that read it through links are not checked: that requires "read" on ${secret.mount}/links/${secret.path}`,
    );
  }
  cli.warn({ warnings });
  return found.permissions.flatMap(({ to, inUse }) => (inUse ? [`${secret.mount}/${to}`] : []));
}
