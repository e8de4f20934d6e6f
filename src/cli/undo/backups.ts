import { restoreFromSource, restoreSources } from '../backups/restore-item.ts';
import { sourceOf } from '../commands/restore.ts';
import { timeText } from '../output/times.ts';
import { itemOf, mountAt } from './paths.ts';
import { failure, type Undoing, unless } from './report.ts';
import { mayHavePlainValue } from './secrets.ts';
import type { Outcome } from './selection.ts';

/** The leader reads each backup whole. */
const SOURCES_MAX = 5;
const NO_VERSIONS =
  'KV 1 has no versions, so a backup would replace the present value for good. Name one with --from, or see "restore secret --as"';

/** Restores the first of these paths that the named backup has, or else the newest replaced state or backup. */
export async function fromBackups(
  { cli, report }: Undoing,
  paths: readonly string[],
  beforeMs = 0,
): Promise<Outcome | undefined> {
  const named = cli.options.text('from');
  for (const path of named ? [] : paths)
    if (await mayHavePlainValue(cli, path)) return ['left', NO_VERSIONS];
  const listed = named ? undefined : await report.look(cli, 'backups', restoreSources(cli));
  for (const warning of listed?.warnings ?? []) report.add(cli, 'backups', ['unchecked', warning]);
  const earlier =
    listed?.sources.filter(({ takenAtMs }) => beforeMs === 0 || takenAtMs <= beforeMs) ?? [];
  const names = named ? [named] : earlier.map(({ name }) => `cluster:${name}`);
  const choices = {
    write: cli.options.flag('yes'),
    reviveDestroyed: cli.options.flag('revive-destroyed'),
  };
  for (const name of names.slice(0, SOURCES_MAX))
    for (const path of paths) {
      const item = (await mountAt(cli, path))?.isKv ? { kind: 'secret', from: path } : itemOf(path);
      const sameServer = item.kind === 'mount' || item.kind === 'namespace';
      try {
        const found = await unless(
          restoreFromSource(cli, sourceOf(cli, name), { ...item, ...choices, sameServer }),
          'restore.not-found',
        );
        if (found === undefined || found.items.length + found.unchanged === 0) continue;
        const has = (...results: string[]) =>
          found.items.some(({ result }) => results.includes(result));
        const lines = found.items.map((one) => `${one.result} ${one.path}: ${one.detail}`);
        const way = [`restore it as of ${timeText(found.takenAtMs)}, from ${name}`, ...lines].join(
          '\n',
        );
        if (has('planned')) return ['planned', way];
        if (has('skipped', 'left')) return ['left', way];
        return has('restored') ? ['undone', way] : ['unchanged', `it is the same in ${name}`];
      } catch (error) {
        // An older backup is not tried, because the user would get other values than the preview has shown.
        return failure(error, `restore it from ${name}`);
      }
    }
  if (names.length > SOURCES_MAX)
    report.add(cli, 'older backups', ['unchecked', 'give --from one of "restore sources"']);
  return undefined;
}
