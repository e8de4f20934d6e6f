import { dirname } from 'node:path';
import { type GitConfigEntry, runGit, settingsIn } from './git-command.ts';
import {
  hostOf,
  isAddressKey,
  isDestinationKey,
  isHarmless,
  withoutCredentials,
} from './harmless-settings.ts';
import { entryAt, isInside, type Reach, realPath } from './reach.ts';

/** Each change that is kept costs two runs of Git. */
const CHANGES_MAX = 500;

/** What a program has done to one file of settings. */
export interface SettingsChanges {
  /** The harmless changes: the new values by key, and none if the key was removed. */
  readonly kept: ReadonlyMap<string, readonly string[]>;
  /** The keys of the other changes. */
  readonly dropped: readonly string[];
  /** Hosts that the settings did not name before. */
  readonly hosts: readonly string[];
}

/**
 * Compares the settings that a program found with those that it left.
 * @param file where the settings belong.
 * @returns undefined if the program's file is not one that Git would write.
 */
export function changedSettings(
  reach: Reach,
  file: string,
  found: string,
  left: string,
): SettingsChanges | undefined {
  if (entryAt(left)?.isFile() === false) return undefined;
  const [before = [], after] = [found, left].map((version) => settingsIn(reach, version));
  if (after === undefined) return undefined;
  const [old, now] = [byKey(before), byKey(after)];
  const changed = [...new Set([...old.keys(), ...now.keys()])]
    .map((key) => [key, now.get(key) ?? []] as const)
    .filter(([key, values]) => JSON.stringify(values) !== JSON.stringify(old.get(key)));
  if (changed.length > CHANGES_MAX) return undefined;
  const isKept = ([key, values]: readonly [string, readonly string[]]) => {
    if (key === 'core.bare') return before.length === 0;
    if (key === 'core.worktree') return isWorkTree(reach, file, values, before.length === 0);
    return isHarmless(key, values) && !isRedirected(key, values, old);
  };
  const kept = changed.filter(isKept);
  const known = hostsIn([...old]);
  return {
    kept: new Map(kept),
    dropped: changed.filter((change) => !kept.includes(change)).map(([key]) => key),
    hosts: hostsIn(kept).filter((host) => !known.includes(host)),
  };
}

/** Writes changes into a file, and leaves its other settings as they are. @throws Error if Git can't write it. */
export function applySettings(reach: Reach, file: string, changes: SettingsChanges['kept']): void {
  if (changes.size === 0) return;
  const current = settingsIn(reach, file) ?? [];
  const config = (...args: readonly string[]) => {
    if (runGit(reach, ['config', '--file', file, ...args]) === undefined)
      throw new Error('Git cannot write it');
  };
  // The program saw addresses without their passwords, and `git remote rename` moves them to another key.
  const complete = (value: string) =>
    current.find(
      ([key, address]) => isAddressKey(key) && withoutCredentials(address) === value,
    )?.[1] ?? value;
  for (const [key, values] of changes) {
    const [first, ...more] = isAddressKey(key) ? values.map(complete) : values;
    if (first !== undefined) config('--replace-all', key, first);
    else if (current.some(([other]) => other === key)) config('--unset-all', key);
    for (const value of more) config('--add', key, value);
  }
}

function byKey(settings: readonly GitConfigEntry[]): ReadonlyMap<string, readonly string[]> {
  const groups = new Map<string, string[]>();
  for (const [key, value] of settings) groups.set(key, [...(groups.get(key) ?? []), value]);
  return groups;
}

function hostsIn(settings: readonly (readonly [string, readonly string[]])[]): readonly string[] {
  const hosts = settings.flatMap(([key, values]) =>
    isDestinationKey(key) ? values.map(hostOf) : [],
  );
  return [...new Set(hosts)].filter((host) => host !== '');
}

/** Whether the user's next push to a remote that they know would go to another host. */
function isRedirected(
  key: string,
  values: readonly string[],
  old: ReadonlyMap<string, readonly string[]>,
): boolean {
  const hosts = old.get(key.replace(/\.pushurl$/, '.url'))?.map(hostOf);
  return (
    isAddressKey(key) &&
    hosts !== undefined &&
    values.some((value) => !hosts.includes(hostOf(value)))
  );
}

/** Git sets this for submodules. A folder outside of the project would be overwritten by the user's next checkout. */
function isWorkTree(
  reach: Reach,
  file: string,
  values: readonly string[],
  isNew: boolean,
): boolean {
  const git = dirname(file);
  return (
    (isNew || git.includes('/modules/')) &&
    values.every(
      (value) => isInside(realPath(`${git}/${value}`), reach.writable) && !value.startsWith('/'),
    )
  );
}
