import type { Payload } from '../../../lib/index.ts';
import type { http } from '../../../lib/wire/index.ts';
import { canonical } from '../canonical.ts';
import { type History, historyOf, isReadable } from '../secrets/history.ts';
import { differingFields } from '../settings/same-settings.ts';
import type { Became } from './exported-namespace.ts';
import { CONFLICT, type VaultExport } from './put-item.ts';

/** Copies or verifies a secret without versions. */
export async function putPlain(run: VaultExport, path: string): Promise<Became> {
  const { namespace, settings } = run;
  const inSource = await namespace.listed(path);
  const inTarget = await settings.read(path);
  if (canonical(inSource) === canonical(inTarget)) return 'same';
  if (run.isVerifying)
    return namespace.fault(path, inTarget === undefined ? 'it is missing there' : DIFFERENT);
  if (inTarget !== undefined && !run.overwrites) return namespace.fault(path, DIFFERENT, CONFLICT);
  await settings.write(path, inSource);
  return 'brought';
}

const DIFFERENT = 'its value is different there';

/**
 * Copies or verifies a secret with its versions, which keep their numbers. Vault's API can only append, so a version
 * that can't be read here is written empty and destroyed. A history that is a beginning of the source's is continued.
 */
export async function putVersioned(run: VaultExport, mount: string, name: string): Promise<Became> {
  const { namespace, settings } = run;
  const at = (part: string) => `${mount}/${part}/${name}`;
  const metadata = await namespace.listed<http.KvMetadata>(at('metadata'));
  const inSource = historyOf(metadata);
  let inTarget = await settings.read<http.KvMetadata>(at('metadata'));
  const wanted = new Set(readableIn(inSource));
  const found = await compare(run, mount, name, inSource, historyOf(inTarget ?? {}));
  if (found.conflict !== undefined) {
    if (run.isVerifying || !run.overwrites)
      return namespace.fault(`${mount}/${name}`, found.conflict, CONFLICT);
    await run.remove(at('metadata'));
    inTarget = undefined;
    found.surplus = [];
    found.empty = [];
  }
  const last = lastOf(inSource);
  const next = lastOf(historyOf(inTarget ?? {})) + 1;
  const isSameSettings = inTarget && differingFields(settingsOf(metadata), inTarget).length === 0;
  const obsolete = found.surplus.length + found.empty.length;
  if (isSameSettings && next > last && obsolete === 0) return 'same';
  if (run.isVerifying) {
    const why = next <= last ? `its version ${last} is missing there` : 'its metadata differ';
    return namespace.fault(`${mount}/${name}`, inTarget ? why : 'it is missing there');
  }
  const values = [...wanted].filter((version) => version >= next);
  // The newest value is read first, so that a secret that may not be read leaves no trace there.
  if (values.length > 0) await namespace.version(mount, name, values.at(-1) ?? 0);
  if (!isSameSettings) await settings.write(at('metadata'), settingsOf(metadata));
  for (let version = next; version <= last; version++) {
    const data = wanted.has(version) ? await namespace.version(mount, name, version) : {};
    await settings.write(at('data'), { data, options: { cas: version - 1 } });
    if (!wanted.has(version)) await settings.write(at('destroy'), { versions: [version] });
  }
  if (found.empty.length > 0) await settings.write(at('destroy'), { versions: found.empty });
  if (found.surplus.length > 0) await settings.write(at('delete'), { versions: found.surplus });
  for (const { version, destroyed } of inSource.versions)
    if (version >= next && !destroyed && !wanted.has(version))
      namespace.remark(`${mount}/${name}`, `not exported: the deleted version ${version}`);
  return 'brought';
}

interface Comparison {
  /** Why the other vault's history is not a beginning of the source's. */
  conflict?: string;
  /** Versions that are readable only there: real ones, and empty ones of an interrupted export. */
  surplus: number[];
  empty: number[];
}

async function compare(
  run: VaultExport,
  mount: string,
  name: string,
  inSource: History,
  inTarget: History,
): Promise<Comparison> {
  const found: Comparison = { surplus: [], empty: [] };
  const conflict = (why: string) => ({ ...found, conflict: why });
  if (lastOf(inTarget) > lastOf(inSource)) return conflict('it has newer versions there');
  const wanted = readableIn(inSource);
  const present = readableIn(inTarget);
  const lost = wanted.find((version) => version <= lastOf(inTarget) && !present.includes(version));
  if (lost !== undefined) return conflict(`its version ${lost} is deleted there`);
  for (const version of present) {
    const value = await run.readTargetVersion(`${mount}/data/${name}`, version);
    if (!wanted.includes(version))
      found[canonical(value) === '{}' ? 'empty' : 'surplus'].push(version);
    else if (canonical(value) !== canonical(await run.namespace.version(mount, name, version)))
      return conflict(`its version ${version} is different there`);
  }
  const isRelated = found.surplus.length + found.empty.length < present.length;
  if (found.surplus.length > 0 && !isRelated) return conflict('it has other versions there');
  // Versions that this vault no longer keeps are left to the limit of the other one.
  const oldest = inSource.versions[0]?.version ?? 0;
  return { ...found, surplus: found.surplus.filter((version) => version >= oldest) };
}

function readableIn({ versions }: History): readonly number[] {
  return versions.filter((one) => isReadable(one, Date.now())).map(({ version }) => version);
}

function lastOf({ versions }: History): number {
  return versions.at(-1)?.version ?? 0;
}

function settingsOf(metadata: http.KvMetadata): Payload {
  const { max_versions, cas_required, delete_version_after, custom_metadata } = metadata;
  return {
    max_versions,
    cas_required,
    delete_version_after,
    custom_metadata: custom_metadata ?? {},
  };
}
