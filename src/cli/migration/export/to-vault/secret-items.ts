import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import type { http } from '../../../../lib/wire/index.ts';
import { canonical } from '../../canonical.ts';
import { type History, historyOf, isReadable } from '../../secrets/history.ts';
import { differingFields } from '../../settings/same-settings.ts';
import { type Difference, different, type Item, MISSING, type Plan } from './plan.ts';
import { pathsOfSecret } from './policy-reach.ts';
import { unlessRejected } from './target.ts';

const VERSIONS_DEFAULT = 10;

export function plainSecret({ source, target }: Plan, mount: string, name: string): Item {
  const path = `${mount}/${name}`;
  return {
    path,
    usedAt: pathsOfSecret(mount, false, name),
    isExact: true,
    async compare() {
      const inTarget = await target.read(path);
      if (inTarget === undefined) return MISSING;
      const isSame = canonical(await source.listed(path)) === canonical(inTarget);
      return isSame ? undefined : different('its value is different there');
    },
    write: async () => void (await target.write(path, await source.listed(path))),
  };
}

/** How the target's history becomes the source's. */
interface Continuation {
  readonly difference: Difference | undefined;
  readonly metadata?: http.KvMetadata;
  /** Whether the target's history is not a beginning of the source's, so that it has to be deleted first. */
  readonly isForked?: boolean;
  /** The target's latest version. */
  readonly after?: number;
  /** The versions that are readable only in the target. */
  readonly surplus?: readonly number[];
}

/**
 * A secret whose versions keep their numbers. Vault's API can only append, so a version that can't be read in the source
 * is written empty and destroyed.
 */
export function versionedSecret(plan: Plan, mount: string, name: string): Item {
  let found: Continuation = { difference: MISSING };
  return {
    path: `${mount}/${name}`,
    key: `${mount}/data/${name}`,
    usedAt: pathsOfSecret(mount, true, name),
    isExact: true,
    async compare() {
      found = await continuation(plan, mount, name);
      return found.difference;
    },
    write: () => writeVersions(plan, mount, name, found),
  };
}

async function continuation(plan: Plan, mount: string, name: string): Promise<Continuation> {
  const { source, target } = plan;
  const stored = await target.read<http.KvMetadata>(`${mount}/metadata/${name}`);
  if (stored === undefined) return { difference: MISSING };
  const metadata = await source.listed<http.KvMetadata>(`${mount}/metadata/${name}`);
  const inSource = historyOf(metadata);
  const inTarget = historyOf(stored);
  const fork = await whyForked(plan, mount, name, inSource, inTarget);
  if (fork !== undefined) return { difference: different(fork), metadata, isForked: true };
  const wanted = readableIn(inSource);
  // Versions that the source no longer retains are left to the target's own limit.
  const oldest = inSource.versions[0]?.version ?? 0;
  const surplus = readableIn(inTarget).filter((one) => one >= oldest && !wanted.includes(one));
  const after = lastOf(inTarget);
  const last = lastOf(inSource);
  const result = (difference?: Difference) => ({ difference, metadata, after, surplus });
  if (surplus.length > 0)
    return result(different(`its version ${surplus.join(', ')} is deleted only in the source`));
  if (differingFields(settingsOf(metadata), stored).length > 0)
    return result(different('its metadata differ'));
  if (after === last) return result();
  const why = `its version ${last} is missing there`;
  const limit = inTarget.maxVersions || (await versionsMax(plan, mount, inTarget));
  const live = inTarget.versions.filter(({ destroyed }) => !destroyed);
  if (live.some(({ version }) => version <= last - limit))
    return result(different(`${why}, and would push out an older one`));
  if (live.length > 0 && !wanted.includes(last))
    return result(different('its latest version is deleted in the source'));
  return result({ kind: 'behind', why });
}

/** The engine's limit. If the token may not read it, a history that has lost its beginning shows it. */
async function versionsMax({ target }: Plan, mount: string, history: History): Promise<number> {
  const config = await target.read(`${mount}/config`).catch(unlessRejected);
  const { length } = history.versions;
  if (config === undefined && length < lastOf(history)) return length;
  return Number(config?.['max_versions']) || VERSIONS_DEFAULT;
}

async function whyForked(
  { source, target }: Plan,
  mount: string,
  name: string,
  inSource: History,
  inTarget: History,
): Promise<string | undefined> {
  if (lastOf(inTarget) > lastOf(inSource)) return 'it has newer versions there';
  const present = readableIn(inTarget);
  const common = readableIn(inSource).filter((version) => version <= lastOf(inTarget));
  for (const version of common) {
    if (!present.includes(version)) return `its version ${version} is deleted there`;
    const stored = await target.read(`${mount}/data/${name}`, { version: `${version}` });
    if (canonical(stored?.['data']) !== canonical(await source.version(mount, name, version)))
      return `its version ${version} is different there`;
  }
  const isUnrelated = common.length === 0 && inTarget.versions.some(({ destroyed }) => !destroyed);
  const isDeleted = present.length === 0 && lastOf(inTarget) === lastOf(inSource);
  return isUnrelated && !isDeleted ? 'it has other versions there' : undefined;
}

async function writeVersions(plan: Plan, mount: string, name: string, found: Continuation) {
  const { source, target } = plan;
  const { after = 0, surplus = [] } = found;
  const at = (part: string) => `${mount}/${part}/${name}`;
  const metadata = found.metadata ?? (await source.listed<http.KvMetadata>(at('metadata')));
  const history = historyOf(metadata);
  const wanted = readableIn(history).filter((version) => version > after);
  // The newest value is read first, so that a secret that may not be read leaves the target as it is.
  if (wanted.length > 0) await source.version(mount, name, wanted.at(-1) ?? 0);
  if (found.isForked === true) await target.delete(at('metadata'));
  if (found.difference?.kind !== 'behind') await target.write(at('metadata'), settingsOf(metadata));
  for (let version = after + 1; version <= lastOf(history); version++) {
    const data = wanted.includes(version) ? await source.version(mount, name, version) : {};
    await target.write(at('data'), { data, options: { cas: version - 1 } });
    if (!wanted.includes(version)) await target.write(at('destroy'), { versions: [version] });
  }
  for (const { version, destroyed } of history.versions) {
    if (surplus.includes(version))
      await target.write(at(destroyed ? 'destroy' : 'delete'), { versions: [version] });
    if (version > after && !destroyed && !wanted.includes(version))
      source.remark(`${mount}/${name}`, `not exported: the deleted version ${version}`);
  }
  if (lastOf(history) <= 1) return;
  const stored = await target.read<http.KvMetadata>(at('metadata'));
  const retained = stored === undefined ? [] : readableIn(historyOf(stored));
  const lost = readableIn(history).filter((version) => !retained.includes(version));
  if (lost.length > 0)
    throw invalidRequest(
      `the target has not retained its version ${lost.join(', ')}: raise max_versions there`,
    );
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
