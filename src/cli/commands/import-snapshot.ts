import { closeSync, openSync, writeFileSync } from 'node:fs';
import { homePath, StrongroomError } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import type { Remark, SnapshotOutcome } from '../migration/index.ts';
import { Progress } from '../output/progress.ts';
import { renderTable, safeForTerminal } from '../output/table.ts';
import { httpAddresses, resolveTarget } from '../requests/target.ts';
import { remarksOf } from './import-remarks.ts';
import { sealSource } from './import-seals.ts';

/** Retries of a request to the cluster, which may pause while its leader changes. */
const RETRIES = 5;

/** Runs `import snapshot`. Nothing is written before the whole file has been checked, and its seal has confirmed it. */
export async function importFromSnapshot(cli: Cli, file: string): Promise<number> {
  const { io, options } = cli;
  const { signal } = io;
  const isCheck = options.flag('check');
  const target = resolveTarget(io, options);
  if (target.namespace !== '')
    throw usageError('A snapshot is imported with all its namespaces, into the root namespace');
  const [migration, { VaultHttp }] = await Promise.all([
    import('../migration/index.ts'),
    import('../../client/vault-http/index.ts'),
  ]);
  await using client = await io.connect(target);
  // The cluster and the token are tried first, so that nobody enters a share in vain.
  await client.call('import.status', {}, { signal });
  using remarks = remarkFile(options.text('report'));
  using progress = new Progress(cli, 'also into logs');
  let unpackedBytes = 0;
  progress.show(() => `Checking the snapshot: ${Math.round(unpackedBytes / 2 ** 20)} MiB so far`);
  using archive = await migration.openArchive(homePath(file), {
    signal,
    onBytes: (bytes) => {
      unpackedBytes = bytes;
    },
  });
  progress.show(() => '');
  using old = await migration.openOldVault(archive, sealSource(cli));
  using http = new VaultHttp({
    addresses: httpAddresses(target),
    ca: target.ca,
    sni: target.serverName,
    token: target.token,
    consistency: target.consistency ?? ({ kind: 'linearizable' } as const),
    timeoutMs: target.deadlineMs,
    retriesMax: RETRIES,
  });
  const report = new migration.SnapshotReport(remarks?.write);
  progress.show(() => report.progress);
  const overwrites = options.flag('overwrite');
  const withoutSealWrap = options.flag('without-seal-wrap');
  const cluster = { call: client.call, http, signal };
  await using copy = isCheck
    ? await migration.openRehearsal(cluster, target.token ?? '')
    : undefined;
  await migration.importSnapshot(old, { ...cluster, ...copy, report, overwrites, withoutSealWrap });
  const { outcome } = report;
  cli.print({ document: outcome, table: () => textOf(outcome, isCheck) });
  return outcome.faults === 0 ? exitStatus.ok : exitStatus.failedCheck;
}

/** Runs `import cut-over`, which first repeats what the last import has left out. */
export async function cutOver(cli: Cli): Promise<void> {
  const { io, options } = cli;
  const { signal } = io;
  await using client = await io.connect(resolveTarget(io, options));
  const status = await client.call('import.status', {}, { signal });
  io.err(missingOf(status));
  if (!options.flag('yes'))
    throw usageError(
      'The cut-over lets this cluster rotate passwords and revoke leases, and no snapshot of the old vault can be imported afterwards. Stop the old vault, and confirm with --yes',
    );
  const acceptMissing = options.flag('accept-missing');
  const document = await client.call('import.cutOver', { acceptMissing }, { signal });
  cli.print({
    document,
    table: () => 'This cluster now rotates and revokes. Do not start the old vault again.\n',
  });
}

export function missingOf({ faults, missing }: ResponseOf<'import.status'>): string {
  if (faults === 0) return '';
  const more = faults > missing.length ? [`... and ${faults - missing.length} more`] : [];
  const lines = [...missing, ...more].map((line) => `  ${safeForTerminal(line)}\n`);
  return `The last import has left out:\n${lines.join('')}`;
}

function textOf(outcome: SnapshotOutcome, isCheck: boolean): string {
  const rows = outcome.counts.map((count) => [
    count.what,
    ...[count.new, count.changed, count.same, count.removed, count.left].map(String),
  ]);
  const table = renderTable(['What', 'New', 'Changed', 'Same', 'Removed', 'Left out'], rows);
  const end = isCheck
    ? 'Nothing was changed: this was a rehearsal on a temporary copy of the cluster, which starts no plug-in.'
    : 'Nothing is rotated or revoked at other servers until "strongroom import cut-over".';
  const more = outcome.untold === 0 ? '' : '--report FILE writes all of them\n';
  return `${table}${remarksOf(outcome)}${more}\n${end}\n`;
}

/** Opens the file that receives every remark as a line of JSON. */
function remarkFile(path: string | undefined) {
  if (path === undefined) return undefined;
  const attempt = <T>(work: () => T): T => {
    try {
      return work();
    } catch (cause) {
      throw new StrongroomError('cli.file-unwritable', `Cannot write ${path}: ${String(cause)}`, {
        cause,
      });
    }
  };
  const file = attempt(() => openSync(homePath(path), 'w', 0o600));
  return {
    write: (remark: Remark) => attempt(() => writeFileSync(file, `${JSON.stringify(remark)}\n`)),
    [Symbol.dispose]: () => closeSync(file),
  };
}
