/**
 * Imports an opened snapshot, namespace by namespace. A run can be repeated and interrupted at any time, because the
 * cluster notes what it has received. Until the cut-over, what has changed in the old vault replaces what is here.
 */

import { setMaxListeners } from 'node:events';
import { isItemFailure } from '../item-failure.ts';
import { TargetVault } from '../target-vault.ts';
import type { Converter, Item } from './converter.ts';
import { identityConverter } from './converters/all-converters.ts';
import { leftLeases } from './converters/core/leases.ts';
import { converterOf, isBuiltIn, mountItems } from './converters/core/mounts.ts';
import { lockoutItems, serverItems } from './converters/core/server-settings.ts';
import { policyItems, systemConverter } from './converters/core/system.ts';
import { cubbyholeConverter, tokenConverter } from './converters/core/tokens.ts';
import { externalConverter, loginItems } from './converters/external.ts';
import { MountImport, type SnapshotRun } from './mount-import.ts';
import type { ChildNamespace, FoundMount, FoundNamespace, OldVault } from './reader/old-vault.ts';
import { unknownEntries } from './unknown-entries.ts';

/** @throws StrongroomError if the cluster is unreachable or refuses the snapshot. Run it again to continue. */
export async function importSnapshot(
  old: OldVault,
  options: Omit<SnapshotRun, 'number'>,
): Promise<void> {
  const { call, report, signal } = options;
  setMaxListeners(0, signal);
  const snapshot = { source: old.clusterId, index: old.index };
  const { run: number } = await call('import.begin', snapshot, { signal });
  await importNamespace({ ...options, number }, old.root);
  const { faults } = report.outcome;
  await call('import.finish', { run: number, faults, missing: report.missing }, { signal });
}

async function importNamespace(run: SnapshotRun, old: FoundNamespace) {
  const into = (at: string, isShared: boolean) =>
    new MountImport(run, { namespace: old.path, at, isShared });
  const system = into('sys', true);
  const target = new TargetVault(run.http, old.path, run.signal);
  await system.send(
    () => mountItems(old, run.withoutSealWrap),
    (item, outcome) => {
      if (item.kind === 'record' && !outcome.startsWith('!')) old.arrived.add(item.name);
    },
  );
  const convert = async (mount: FoundMount | undefined, converter: Converter | undefined) => {
    if (mount === undefined || converter === undefined) return false;
    const isShared = isBuiltIn(mount) || converter.isShared === true;
    const one = into(mount.at, isShared);
    await one.send(() => converter.convert(mount));
    await one.send(() => leftovers(mount, converter));
    if (converter === externalConverter && mount.at.startsWith('auth/'))
      await one.send(() => loginItems(one.lacksGuard));
    await one.removeMissed();
    if (converter === externalConverter && !(await startPlugin(run, mount)))
      await one.send(() => [NOT_STARTED]);
    return one.lacksGuard;
  };
  const builtIn = (type: string) => old.mounts.find((mount) => mount.type === type);
  for (const mount of old.mounts.filter(isBuiltIn)) old.arrived.add(mount.at);
  const others = old.mounts.filter((mount) => !isBuiltIn(mount) && old.arrived.has(mount.at));
  const methods = others.filter(({ at }) => at.startsWith('auth/'));

  await system.send(() => policyItems(old));
  await system.send(() => lockoutItems(old));
  const lacksFactor = await convert(builtIn('identity'), identityConverter);
  const agents = builtIn('agent_registry');
  if (agents !== undefined)
    await into(agents.at, true).send(() => unknownEntries(agents.storage, []));
  if (system.lacksGuard || lacksFactor) {
    for (const { at } of [...methods, { at: 'auth/token' }]) old.arrived.delete(at);
    await system.send(() => [NO_LOGINS]);
    // What earlier runs have imported is less restricted, too, and may have been revoked since.
    for (const mount of [...methods, builtIn('token'), builtIn('cubbyhole')])
      await convert(mount, NOTHING);
  } else {
    for (const mount of methods) await convert(mount, converterOf(mount));
    await convert(builtIn('token'), tokenConverter);
    await convert(builtIn('cubbyhole'), cubbyholeConverter);
  }
  for (const mount of others)
    if (!methods.includes(mount)) await convert(mount, converterOf(mount));
  for (const child of old.children) await importChild({ run, system, target }, child);
  await system.send(() => serverItems(old));
  // Quotas come last, because they name mounts and namespaces, and would slow the import down.
  await system.send(() => systemConverter(old, identityConverter?.knowsInNamespace ?? []));
  const gone = (await system.removeMissed()).filter(({ importer }) => importer === 'import.mount');
  const refused = old.mounts.filter((mount) => !isBuiltIn(mount) && !others.includes(mount));
  // An auth method from an earlier run stays mounted, but its users and roles are no longer the old vault's.
  for (const at of [...gone.map(({ name }) => name), ...refused.map((mount) => mount.at)])
    if (at.startsWith('auth/') && (await exists(target, `sys/mounts/${at}/tune`)))
      await into(at, false).removeMissed();
}

const NOTHING: Converter = { knows: [''], hasLeases: true, convert: () => [] };

const NO_LOGINS: Item = {
  kind: 'left',
  what: '',
  path: 'auth',
  why: 'no auth method and no token of this namespace was imported, because they would be less restricted than in the old vault',
  next: 'correct the policy, identity or rule above, and import again. Until then, disable LDAP and GitHub logins that an earlier import has configured',
};

const NOT_STARTED: Item = {
  kind: 'left',
  what: '',
  path: '',
  why: 'its plug-in does not start',
  next: "see the leader's log, and import again",
};

/**
 * Starts a mount's plug-in, which then reports the paths that need no token. A rehearsal refuses that with status 400.
 * @returns false if the plug-in has failed.
 */
async function startPlugin({ http, signal }: SnapshotRun, mount: FoundMount): Promise<boolean> {
  const { status } = await http.send({
    method: 'GET',
    path: `${mount.at}/`,
    query: { help: '1' },
    namespace: mount.namespace.path,
    retriesMax: 0,
    signal,
  });
  return status < 500;
}

async function importChild(
  at: { run: SnapshotRun; system: MountImport; target: TargetVault },
  { name, entry, found }: ChildNamespace,
): Promise<void> {
  const { run, system, target } = at;
  const [what, path] = ['namespaces', `namespaces/${name}`];
  const isAbsent = !(await exists(target, `sys/${path}`));
  const item: Item = {
    kind: 'record',
    what,
    importer: 'import.namespace',
    name,
    value: { id: entry.id },
  };
  const leave = (why: string, next?: string) =>
    system.send(() => [
      { kind: 'left', what, path, why, ...(next && { next }) },
      // What an earlier run has imported must not count as deleted.
      ...(isAbsent ? [] : [{ ...item, what: '' }]),
    ]);
  if (found === undefined)
    return await leave('it has a seal of its own', 'import again, and enter its shares');
  if (entry.unlock_key) return await leave('it is locked', 'unlock it, and take a new snapshot');
  try {
    if (isAbsent)
      await target.write(`sys/${path}`, { custom_metadata: entry.custom_metadata ?? {} });
  } catch (error) {
    if (!isItemFailure(error)) throw error;
    return await leave(error.message);
  }
  await system.send(() => [item]);
  await importNamespace(run, found);
}

function* leftovers(mount: FoundMount, { knows, hasLeases }: Converter): Generator<Item> {
  yield* unknownEntries(mount.storage, typeof knows === 'function' ? knows(mount) : knows);
  if (hasLeases !== true && !mount.at.startsWith('auth/')) yield* leftLeases(mount);
}

async function exists(target: TargetVault, path: string): Promise<boolean> {
  try {
    return (await target.read(path)) !== undefined;
  } catch (error) {
    if (isItemFailure(error)) return false;
    throw error;
  }
}
