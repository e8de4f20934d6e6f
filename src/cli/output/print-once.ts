import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { renderKeyValues } from './table.ts';
import { writeNewSecret } from './write-file.ts';

type OneTimeSecrets = Partial<ResponseOf<'seal.init'>>;

/** Shows secrets that are returned only once, or writes them to a file. If that fails, they are shown. */
export async function printOnce(
  cli: Cli,
  response: OneTimeSecrets,
  out: string | undefined,
): Promise<void> {
  if (out !== undefined) {
    try {
      await writeNewSecret(cli.io, out, `${JSON.stringify(response, undefined, 2)}\n`);
      cli.io.err(`Written to ${out === '-' ? 'standard output' : out}\n`);
      return;
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      cli.io.err(`Warning: ${why}; shown here instead\n`);
    }
  }
  const { rootToken, clusterId, shares = [] } = response;
  cli.print({
    document: response,
    table: () =>
      renderKeyValues({
        ...Object.fromEntries(shares.map((share, at) => [`share_${at + 1}`, share])),
        ...(rootToken === undefined ? {} : { root_token: rootToken }),
        ...(clusterId === undefined ? {} : { cluster_id: clusterId }),
      }),
  });
  cli.io.err('Store them safely now: they are not shown again.\n');
}
