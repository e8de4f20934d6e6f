import { type Payload, sleep, waitingClock } from '../../../../lib/index.ts';
import { type Mounted, mountsThere, settingsOf } from '../../settings/mounts.ts';
import { collectionsOf } from '../exported-collections.ts';
import { mountPath } from '../exported-namespace.ts';
import { differenceOf, type Item, MISSING, type Plan, text } from './plan.ts';
import { unlessRejected } from './target.ts';

/** The option of an exported auth method that has its accessor in the source. */
export const EXPORTED_FROM = 'exported_from';
/** Vault prepares a new versioned engine in the background, and rejects requests until then. */
const PREPARING = { attempts: 300, pauseMs: 100 };

/** Plans the engines and auth methods. @returns those that the target has or can get. */
export async function planMounts(plan: Plan): Promise<readonly Mounted[]> {
  const { source } = plan;
  const all = await source.mounts();
  const usable = new Set<Mounted>();
  for (const base of ['sys/mounts', 'sys/auth'] as const) {
    const mounts = all.filter((mount) => mountPath(mount).startsWith(base));
    if (mounts.length === 0) continue;
    const table = await targetMounts(plan, base);
    await plan.add<Mounted>(
      { what: `${base}/*`, stage: 'mount', pathOf: mountPath },
      mounts,
      (mount) => {
        const { at, type } = mount;
        if (collectionsOf(mount) === undefined)
          return void source.fault(
            at,
            `mounts of the type "${type}" cannot be exported to another vault`,
          );
        const found = table.find(
          (other) => `${at}/`.startsWith(`${other.at}/`) || other.at.startsWith(`${at}/`),
        );
        const read = async () => (await targetMounts(plan, base)).find((other) => other.at === at);
        const item = mountItem(plan, mount, read);
        if (found !== undefined && !isSameEngine(mount, found)) {
          const why = `the target has another type or version of mount at ${found.at}`;
          return { ...item, obstacle: { why, next: 'move one of the two' } };
        }
        usable.add(mount);
        // A folder doesn't change the settings of a mount that it shares with others.
        return found !== undefined && source.options.scope.folder !== '' ? undefined : item;
      },
    );
  }
  return all.filter((mount) => usable.has(mount) && !plan.unknown.has(mountPath(mount)));
}

/** The table of mounts, or only the exported engine if the token has no right to the table. */
async function targetMounts(
  { source, target }: Plan,
  base: 'sys/mounts' | 'sys/auth',
): Promise<readonly Mounted[]> {
  const at = source.options.scope.mount;
  try {
    return await mountsThere(target, base);
  } catch (error) {
    unlessRejected(error);
    if (at === '' || base === 'sys/auth') throw error;
    const found = await target.read(`sys/internal/ui/mounts/${at}`).catch(unlessRejected);
    const table = found && { [text(found['path'])]: found };
    return await mountsThere({ read: <Data>() => Promise.resolve(table as Data) }, base);
  }
}

export function isSameEngine(one: Mounted, other: Mounted): boolean {
  return one.at === other.at && one.type === other.type && one.isVersioned === other.isVersioned;
}

/** Makes an item wait for its mount, if that is new. */
export function inMount(plan: Plan, mount: Pick<Mounted, 'at'>, item: Item): Item {
  const path = mountPath(mount);
  if (!plan.isNew(path)) return { ...item, isBuiltIn: false };
  const exists = () => plan.steps.get(path)?.state === 'written';
  return {
    ...item,
    needs: [path, ...(item.needs ?? [])],
    compare: async () => (exists() ? await item.compare() : MISSING),
  };
}

export async function namespaceItem({ source, target }: Plan, path: string): Promise<Item> {
  const wanted = { custom_metadata: (await source.listed(path))['custom_metadata'] };
  const why = "Vault's community edition has no namespaces";
  return {
    path,
    obstacle: target.server.isCommunity
      ? { why, next: 'export this namespace into a vault of its own' }
      : undefined,
    compare: async () => differenceOf(wanted, await target.read(path)),
    write: async () => void (await target.write(path, wanted)),
  };
}

function mountItem(plan: Plan, mount: Mounted, read: () => Promise<Mounted | undefined>): Item {
  const { target } = plan;
  const path = mountPath(mount);
  const wanted = settingsOf(mount.inSource);
  return {
    path,
    async compare() {
      const found = await read();
      return differenceOf(wanted, found && settingsOf(found.inSource));
    },
    async write(isNew) {
      const { type, version, description, seal_wrap, local, lockout, ...config } = wanted;
      const origin = mount.at.startsWith('auth/') ? { [EXPORTED_FROM]: mount.accessor } : {};
      const options: Payload = version === undefined ? origin : { version };
      if (isNew) await target.write(path, { type, description, config, seal_wrap, local, options });
      if (!isNew || lockout !== undefined)
        await target.write(`${path}/tune`, {
          description,
          ...config,
          user_lockout_config: lockout,
        });
      if (isNew && mount.isVersioned) await untilPrepared(plan, mount.at);
    },
  };
}

async function untilPrepared({ source, target }: Plan, at: string): Promise<void> {
  for (let attempt = 0; attempt < PREPARING.attempts; attempt++) {
    if ((await target.read(`${at}/config`).catch(unlessRejected)) !== undefined) return;
    await sleep(waitingClock, PREPARING.pauseMs, source.options.signal);
  }
}
