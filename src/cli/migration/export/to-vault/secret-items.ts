import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import type { http } from '../../../../lib/wire/index.ts';
import { canonical } from '../../canonical.ts';
import { type History, historyOf, isReadable } from '../../secrets/history.ts';
import { differingFields } from '../../settings/same-settings.ts';
import { type Difference, different, type Item, MISSING, type Plan } from './plan.ts';
import { pathsOfSecret } from './policy-reach.ts';
import { unlessRejected } from './target.ts';

const VERSIONS_DEFAULT = 10;
const CUSTOM_KEYS_MAX = 64;
/** The key in the custom metadata that tells a limit that an export has raised from one that the target's owner chose. */
const UNFINISHED = 'strongroom_export_unfinished';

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
  /** Whether the target's metadata stay as they are. */
  readonly appendsOnly?: boolean;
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
  const known = { metadata, after, surplus };
  const changing = (why: string): Continuation => ({ ...known, difference: different(why) });
  if (surplus.length > 0)
    return changing(`its version ${surplus.join(', ')} is deleted only in the source`);
  if (await isInterrupted(plan, mount, metadata, stored))
    return { ...known, difference: { kind: 'behind', why: 'its export was interrupted' } };
  const fields = differingFields(settingsOf(metadata), stored);
  // Custom metadata hold no version back, but settings do, because they decide how long it is readable.
  const isPartial = fields.join() === 'custom_metadata' && after < last && !plan.overwrites;
  if (fields.length > 0 && !isPartial) return changing('its metadata differ');
  if (after === last) return { ...known, difference: undefined };
  const why = `its version ${last} is missing there`;
  const limit = inTarget.maxVersions || (await versionsMax(plan, mount, inTarget));
  const live = inTarget.versions.filter(({ destroyed }) => !destroyed);
  if (live.some(({ version }) => version <= last - limit))
    return changing(`${why}, and would push out an older one`);
  if (live.length > 0 && !wanted.includes(last))
    return changing('its latest version is deleted in the source');
  const remaining = isPartial ? different('its custom metadata differ') : undefined;
  return { ...known, difference: { kind: 'behind', why, remaining }, appendsOnly: true };
}

/** Whether the target still has the settings under which an earlier export began to write this history. */
async function isInterrupted(
  plan: Plan,
  mount: string,
  metadata: http.KvMetadata,
  stored: http.KvMetadata,
): Promise<boolean> {
  if (stored.custom_metadata?.[UNFINISHED] === undefined) return false;
  const raised = await raisedSettings(plan, mount, metadata);
  return raised !== undefined && differingFields(raised, stored).length === 0;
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
  const settings = settingsOf(metadata);
  const raised = found.appendsOnly ? undefined : await raisedSettings(plan, mount, metadata);
  if (found.isForked === true) await target.delete(at('metadata'));
  if (!found.appendsOnly) await target.write(at('metadata'), raised ?? settings);
  for (let version = after + 1; version <= lastOf(history); version++) {
    const data = wanted.includes(version) ? await source.version(mount, name, version) : {};
    await target.write(at('data'), { data, options: { cas: version - 1 } });
    if (!wanted.includes(version)) await target.write(at('destroy'), { versions: [version] });
  }
  if (raised !== undefined) await target.write(at('metadata'), settings);
  for (const { version, destroyed } of history.versions) {
    // A destroyed version can't be compared, so the target's may be the only copy of another value.
    if (surplus.includes(version))
      await target.write(at(destroyed && plan.overwrites ? 'destroy' : 'delete'), {
        versions: [version],
      });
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

/**
 * A lowered limit removes versions only at the next write, so a secret may have more than its limit allows.
 * @returns the settings under which such a history can be written.
 */
async function raisedSettings({ source }: Plan, mount: string, metadata: http.KvMetadata) {
  const history = historyOf(metadata);
  const count = lastOf(history) - (readableIn(history)[0] ?? lastOf(history)) + 1;
  if (count === 1) return undefined;
  const config = history.maxVersions
    ? undefined
    : await source.source.read(`${mount}/config`).catch(unlessRejected);
  const limit = history.maxVersions || Number(config?.['max_versions']) || VERSIONS_DEFAULT;
  if (count <= limit) return undefined;
  const custom = { ...metadata.custom_metadata };
  if (Object.keys(custom).length < CUSTOM_KEYS_MAX) custom[UNFINISHED] = 'true';
  return { ...settingsOf(metadata), max_versions: count, custom_metadata: custom };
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
