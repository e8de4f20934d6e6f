import { hasCode, type Payload } from '../../lib/index.ts';
import type { messages, RequestOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { isYes } from '../input/is-yes.ts';
import { diffText } from '../output/policy-preview.ts';
import { safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';

export async function history(cli: Cli, typed = ''): Promise<void> {
  const maxAgeMs = cli.options.number('since') ?? 0;
  const found = await versionsAt(cli, typed.replace(/^\//, ''), maxAgeMs);
  const versions = found
    .filter(({ writtenAtMs }) => maxAgeMs === 0 || writtenAtMs >= cli.io.nowMs() - maxAgeMs)
    .reverse();
  cli.print({
    document: { versions },
    table: () => versions.map(versionText).join('\n') || 'No changes are recorded.\n',
  });
}

/** The versions of one setting or of all in a folder, the oldest first. */
async function versionsAt(
  cli: Cli,
  path: string,
  maxAgeMs: number,
): Promise<readonly messages.SettingVersion[]> {
  if (path !== '' && !path.endsWith('/')) {
    try {
      return (await cli.call('config.history', { path })).versions;
    } catch (error) {
      if (!hasCode(error, 'config.not-found')) throw error;
      return await versionsAt(cli, `${path}/`, maxAgeMs);
    }
  }
  const found = await listChanges(cli, { prefix: path, maxAgeMs });
  cli.warn(found);
  return found.versions.sort((a, b) => a.writtenAtMs - b.writtenAtMs);
}

export async function listChanges(cli: Cli, request: RequestOf<'config.listChanges'>) {
  const versions: messages.SettingVersion[] = [];
  const warnings: string[] = [];
  let from = '';
  do {
    const page = await cli.call('config.listChanges', { ...request, from });
    versions.push(...page.versions);
    warnings.push(...page.warnings);
    from = page.next;
  } while (from !== '');
  return { versions, warnings };
}

/** Rolls back with an ordinary write, so that limits on parameters apply, and approvers see the values. */
export async function rollBack(cli: Cli, path: string): Promise<number> {
  const { io, options } = cli;
  const plan = await cli.call('config.planRollback', {
    path,
    version: options.number('version') ?? 0,
  });
  const { version, changes } = plan;
  if (options.flag('dry-run') || changes.length === 0) {
    const preview = changesText(changes) || `The setting has the values of version ${version}\n`;
    cli.print({ document: { version, changes }, table: () => `${preview}Nothing was changed\n` });
    return exitStatus.ok;
  }
  if (!options.flag('yes')) {
    io.err(changesText(changes));
    const answer = await io.ask(`Roll back to version ${version}? (yes/no) `);
    if (!isYes(answer)) {
      io.err(
        `Nothing was changed${answer === undefined ? ': without a terminal, add --yes' : ''}\n`,
      );
      return exitStatus.local;
    }
  }
  cli.warn(await cli.call<string>(plan.operation, JSON.parse(plan.request) as Payload));
  // Some fields can only be set once, and their writes ignore other values.
  const { changes: missed } = await cli
    .call('config.planRollback', { path, version })
    .catch((error: unknown) => {
      if (!hasCode(error, 'config.not-found')) throw error;
      cli.warn({
        warnings: [`The result was not compared, because version ${version} has left the history`],
      });
      return { changes: [] };
    });
  if (missed.length > 0) {
    io.err(
      `The setting was written, but these fields were not rolled back:\n${changesText(missed)}`,
    );
    return exitStatus.local;
  }
  cli.printDone(`Rolled ${safeForTerminal(path)} back to version ${version}`, { version, changes });
  return exitStatus.ok;
}

function versionText({
  path,
  version,
  action,
  writtenAtMs,
  writtenBy,
  changes,
  credentials,
}: messages.SettingVersion): string {
  const verb = action === 'oldest' ? 'written' : action;
  const origin =
    writtenAtMs === 0 ? 'at an unknown time' : `${timeText(writtenAtMs)} by ${writtenBy}`;
  const heading = safeForTerminal(`${path}, version ${version}: ${verb} ${origin}`).replaceAll(
    '\n',
    '\\n',
  );
  return `${heading}\n${changesText(changes)}${credentials.map((name) => `  ${name}: set\n`).join('')}`;
}

export function changesText(changes: readonly messages.SettingFieldChange[]): string {
  const lines = changes.map(({ field, before, after }) =>
    (before + after).includes('\n')
      ? `  ${field}:\n${diffText(before, after).replace(/^(?=.)/gm, '    ')}`
      : safeForTerminal(`  ${field}: ${before && `${before} -> `}${after || '(empty)'}\n`),
  );
  return lines.join('');
}
