import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as z from 'zod';
import { jsonObjectIn, rethrowUnless, StrongroomError } from '../../lib/index.ts';
import type { Founding } from '../../seal/ceremony/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';
import { readTextFile } from '../input/secret-text.ts';
import { printOnce } from '../output/print-once.ts';
import { safeForTerminal } from '../output/table.ts';
import { newDestination } from '../output/write-file.ts';
import { type ClusterFile, type Connect, prepareFounding, rootCli } from './founding.ts';

const savedSecrets = z.object({ rootToken: z.string(), clusterId: z.string() });
const savedResult = z.object({
  administrator: z.string(),
  failures: z.string().array().optional(),
});

export const hasCustodians = ({ members }: ClusterFile): boolean =>
  members.some(({ config }) => config.seal.slots.some(({ kind }) => kind === 'shamir'));

/**
 * Initialises a cluster without custodians, and applies its file. The root token is in `out` until an administrator has
 * logged in. A second file marks the work as unfinished, so that a repeat continues it, and never touches the settings
 * or the root token of a cluster that is in use.
 *
 * @returns false if the cluster was founded before, and nothing was changed.
 */
export async function foundCluster(
  { io }: Pick<Cli, 'io'>,
  file: ClusterFile,
  out: string,
  connect: Connect,
): Promise<boolean> {
  if (hasCustodians(file))
    throw usageError(`Cannot found the cluster of ${file.path} without its custodians`, {
      next: 'hold the ceremony of "strongroom ceremony script found-cluster --cluster-file FILE"',
    });
  const mark = `${out}.unfinished`;
  await using anybody = await rootCli(io, () => connect(''));
  const { initialized, clusterId } = await anybody.call('seal.status', {});
  if (initialized && !existsSync(mark)) return false;
  const founding = await prepareFounding(io, file, connect);
  if (!initialized) {
    if (newDestination(out).kind !== 'file') throw usageError(`Cannot use ${out}: name a file`);
    writeFileSync(mark, '', { flush: true });
    const secrets = await anybody.makeKeys('seal.init', { shares: 0, threshold: 0 });
    await printOnce(anybody, secrets, out);
  }
  if (!existsSync(out))
    throw usageError(
      `Cannot continue the founding: the cluster is initialised, but its root token is not in ${out}`,
      {
        next: `stop the node, empty its data directory, and begin again. If the cluster is in use, delete ${mark} instead`,
      },
    );

  const saved = savedSecrets.safeParse(jsonObjectIn(readTextFile(out))).data;
  if (saved === undefined || (initialized && saved.clusterId !== clusterId))
    throw usageError(`Cannot continue the founding: ${out} is not that of this cluster`);
  const { rootToken } = saved;
  await using root = await rootCli(io, () => connect(rootToken));
  const isRevoked = await root.call('token.lookupSelf', {}).then(
    () => apply(root, founding, rootToken, mark),
    (error: unknown) => {
      // An earlier attempt was interrupted after the revocation.
      rethrowUnless(error, ['auth.permission-denied']);
      return true;
    },
  );
  rmSync(mark);
  if (isRevoked) rmSync(out);
  else
    io.err(`The root token stays in ${out}, because no administrator of the file has logged in.\n`);
  return true;
}

/** @returns whether the root token was revoked. */
async function apply(root: Cli, founding: Founding, token: string, mark: string): Promise<boolean> {
  // Administrators may have changed the settings since an earlier attempt applied them.
  const earlier = savedResult.safeParse(jsonObjectIn(readFileSync(mark, 'utf8'))).data;
  const { failures = [], administrator } = earlier ?? (await founding.applySettings(token));
  if (failures.length > 0)
    throw new StrongroomError(
      'cli.invalid-file',
      safeForTerminal(
        `Cannot apply the settings: ${failures.join('; ')}. Correct the file, and repeat this command`,
      ),
    );
  writeFileSync(mark, JSON.stringify({ administrator }), { flush: true });
  for (const { name, state } of await founding.admitMembers(token))
    if (state === 'invited') root.io.err(`${name}.token admits ${name} within a day.\n`);
  if (administrator === '') return false;
  await root.call('token.revokeSelf', {});
  root.io.err(
    `The settings are applied. ${administrator} has logged in, so the root token is revoked.\n`,
  );
  return true;
}
