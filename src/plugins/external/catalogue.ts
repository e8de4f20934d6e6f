import { invalidRequest } from '../../lib/index.ts';
import type { KnownExternal } from '../../vault/plugin/index.ts';
import { SingleRecord } from '../../vault/records/index.ts';

/** Identifies an entry of the catalogue. */
export type PluginId = Pick<KnownExternal, 'kind' | 'name' | 'version'>;

/** A plug-in as it was registered. */
export interface Registered extends KnownExternal {
  /** The name of its file in the nodes' folder of plug-ins. */
  readonly command: string;
  readonly args: readonly string[];
  /** Its environment, as "NAME=value". */
  readonly env: readonly string[];
}

export const catalogue = new SingleRecord<{ readonly plugins: readonly Registered[] }>('plugins');

export function isSamePlugin(one: PluginId, other: PluginId): boolean {
  return one.kind === other.kind && one.name === other.name && one.version === other.version;
}

/** Names a plug-in in messages. */
export function nameOf({ name, version }: Omit<PluginId, 'kind'>): string {
  return version === '' ? name : `${name} ${version}`;
}

/** Returns a version with a leading "v", as it is stored. @throws StrongroomError `request.invalid` */
export function checkVersion(version: string): string {
  if (version === '') return '';
  if (!/^v?\d{1,9}\.\d{1,9}\.\d{1,9}(?:-[\w.-]+)?(?:\+[\w.-]+)?$/.test(version))
    throw invalidRequest('The version of a plug-in must be a semantic version, such as v1.2.0');
  return version.replace(/^v?/, 'v');
}

/**
 * Chooses among the versions of a plug-in. Without a wanted version, that is the entry without one, or else the newest.
 * @returns undefined if no plug-in has this name.
 * @throws StrongroomError `request.invalid` if it has no such version.
 */
export function chooseVersion(
  all: readonly Registered[],
  wanted: PluginId,
): Registered | undefined {
  const named = all.filter(({ kind, name }) => kind === wanted.kind && name === wanted.name);
  if (named.length === 0) return undefined;
  const version = checkVersion(wanted.version);
  const exact = named.find((one) => one.version === version);
  if (exact !== undefined) return exact;
  if (version !== '') throw invalidRequest(`Plug-in "${wanted.name}" has no version ${version}`);
  return named.sort((a, b) => compareVersions(b.version, a.version))[0];
}

/** Orders versions by their numbers. A pre-release comes before its release. */
function compareVersions(one: string, other: string): number {
  const parts = (version: string) => version.replace(/\+.*/, '').split(/-(.*)/);
  const [[release = '', pre], [otherRelease = '', otherPre]] = [parts(one), parts(other)];
  const compare = (a: string, b: string) => a.localeCompare(b, 'en', { numeric: true });
  if (release !== otherRelease) return compare(release, otherRelease);
  if (pre === undefined || otherPre === undefined) return Number(!pre) - Number(!otherPre);
  return compare(pre, otherPre);
}
