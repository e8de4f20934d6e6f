import { type InRestore, mountedKind, type RecordKind, settingItem } from '../../vault/index.ts';

/**
 * Declares every kind of record in an engine's table of numbers, so that none can be forgotten.
 * @param traits each kind's `inRestore`, alone or among its background jobs and other traits.
 * @param exported the kinds for each value of `exportedTo`.
 */
export function recordKinds<Name extends string>(
  numbers: Readonly<Record<Name, number>>,
  traits: Readonly<Record<NoInfer<Name>, Traits>>,
  exported: { readonly [To in 'all' | 'archive']?: readonly NoInfer<Name>[] } = {},
): Readonly<Record<string, RecordKind>> {
  const exportedTo = (name: Name) =>
    (['all', 'archive'] as const).find((to) => exported[to]?.includes(name));
  return Object.fromEntries(
    (Object.keys(numbers) as Name[]).map((name) => {
      const one: Traits = traits[name];
      const all = one !== 'data' && 'inRestore' in one ? one : { inRestore: one };
      return [name, { ...all, number: numbers[name], exportedTo: exportedTo(name) }];
    }),
  );
}

type Traits = InRestore | Omit<RecordKind, 'number'>;

/** For the settings and notes that an engine needs to revoke its leases. */
export const forLeases = { partOf: mountedKind.lease, isBrought: true } as const;

/** For a mount's only connection. Its credential has a record of its own, which must never get another address. */
export function connectionAt(path: string, credentialKind: number): Traits {
  const item = settingItem([`setting ${path}`, path], {
    widenedBy: { version: 'anything', maxTtlMs: 'growth' },
    parts: (_, name) => [{ kind: credentialKind, path: name }],
    async isNeeded({ source, target: { storage, mount } }) {
      if (source.value !== undefined) return false;
      const { names } = await storage.list(mount.area(mountedKind.lease), [], { limit: 1 });
      return names.length > 0;
    },
  });
  return { inRestore: forLeases, items: [item] };
}

/** For roles and settings, which a mount that is carried forward needs. */
export const mountSetup = { inRestore: 'data', comesWithMount: true } as const;
