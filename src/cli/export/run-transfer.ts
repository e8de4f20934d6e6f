import { hasCode } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { Options } from '../input/options.ts';
import { readSecretText } from '../input/secret-text.ts';
import { carryPages, finishMove, type Transfer } from '../migration/index.ts';
import { safeForTerminal } from '../output/table.ts';
import { httpAddresses, resolveTarget } from '../requests/target.ts';
import { consentTo, showProgress, trimmed } from './run-export.ts';

/** Copies or moves into another cluster. After any interruption, the same command finishes the job. */
export async function toCluster(cli: Cli, address: string, typed = ''): Promise<number> {
  const { io, options } = cli;
  const isMove = options.flag('move');
  if (isMove ? options.has('as') : options.has('redirect-to'))
    throw usageError('--as is only for a copy, and --redirect-to only for --move');
  const caCert = options.text('to-ca-cert') ?? options.text('ca-cert');
  const other = resolveTarget(io, new Options({ ...options.values, address, caCert }));
  const from = options.text('to-token');
  const token = await readSecretText(io, from, 'token for the other cluster', '--to-token');
  await using client = await io.connect({ ...other, token, namespace: '', region: undefined });
  const path = trimmed(typed);
  const transfer: Transfer = {
    from: cli,
    to: { call: (name, request) => client.call(name, request, { signal: io.signal }) },
    path,
    at: await pathThere(cli, path, address),
  };
  const { recipient } = await transfer.to.call('export.getArrival', { at: transfer.at });
  if (options.flag('cancel')) return await cancel(cli, transfer, recipient);
  const newAddress = isMove ? (options.text('redirect-to') ?? httpAddresses(other)[0] ?? '') : '';
  const done = isMove
    ? `${transfer.at}/ has moved to the other cluster, and its requests are redirected.`
    : `The other cluster has a copy at ${transfer.at}/.`;
  if (isMove && (await finishMove(transfer))) {
    cli.printDone(done, { records: 0, remarks: [] });
    return exitStatus.ok;
  }
  const consent = await consentTo(cli, { path, to: 'cluster', recipient, newAddress });
  if (consent === undefined) return exitStatus.failedCheck;
  let records = 0;
  using _ = showProgress(cli, () => `${records} records so far`);
  const carried = await carryPages(transfer, consent, (count) => {
    records = count;
  }).catch(async (error: unknown) => {
    if (isMove) io.err(`If ${transfer.at}/ is read-only now, run this again, or add --cancel.\n`);
    throw error;
  });
  if (isMove && !(await finishMove(transfer)))
    throw usageError('Cannot finish the move: it was cancelled meanwhile');
  await cli.call('export.withdrawConsent', { id: consent });
  const lines = carried.remarks.map(
    ({ path: at, why, count }) => `${safeForTerminal(`${at}/: ${why} (${count})`)}\n`,
  );
  cli.printDone(`${lines.join('')}${done} Records: ${records}.`, { ...carried });
  return exitStatus.ok;
}

/** The path of the new namespace or mount. A folder arrives in a mount of its own. */
async function pathThere(cli: Cli, path: string, address: string): Promise<string> {
  const { options } = cli;
  // A namespace that has moved can no longer be looked up.
  if (options.flag('move')) {
    if (path === '') throw usageError('Name the namespace that moves');
    return trimmed(`${cli.namespace}/${path}`);
  }
  const scope = await cli.call('export.begin', { path, to: 'cluster', recipient: address });
  const at = trimmed(options.text('as') ?? `${scope.namespace}/${scope.mount}`);
  if (at !== '') return at;
  throw usageError('A copy of everything becomes a namespace there: name it with --as');
}

/** The other cluster gives up first, so that the two never serve the same tokens and leases. */
async function cancel(cli: Cli, { to, path, at }: Transfer, recipient: string): Promise<number> {
  const leaving = await cli.call('export.getMove', { path }).catch((error: unknown) => {
    // The path of a copy need not be a valid name of a namespace.
    if (!hasCode(error, 'request.invalid')) throw error;
  });
  if (leaving?.state === 'moved') throw usageError('Cannot cancel the move: it has finished');
  if (leaving?.state === 'moving' && leaving.recipient !== recipient)
    throw usageError(`Cannot cancel the move: it goes to another cluster, ${leaving.newAddress}`);
  await to.call('export.discardArrival', { at, move: leaving?.move ?? '' });
  if (leaving?.state === 'moving') await cli.call('export.cancelMove', { path });
  cli.printDone(`No transfer to ${at}/ is under way.`, {});
  return exitStatus.ok;
}
