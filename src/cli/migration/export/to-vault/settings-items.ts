import { invalidRequest, type Payload } from '../../../../lib/index.ts';
import type { Collection } from '../../settings/collections.ts';
import { escapedForVault } from '../../settings/connection-details.ts';
import { differingFields } from '../../settings/same-settings.ts';
import { isProtected, itemOf, kindOf, type Mount, mayHaveSecret } from '../exported-collections.ts';
import { inMount } from './mount-items.ts';
import { differenceOf, type Item, type Plan, required, type Stage } from './plan.ts';
import { pathsOfName } from './policy-reach.ts';
import { readSettings, requestOf, withImplied } from './settings-form.ts';

/** A role or a configuration of the source. */
export interface Setting {
  readonly mount: Mount;
  readonly collection: Collection;
  readonly name: string;
  readonly response: Payload;
  readonly settings: Payload;
}

/** Plans the items of a collection. */
export function planCollection(
  plan: Plan,
  stage: Stage,
  mount: Mount,
  collection: Collection,
  itemFor: (setting: Setting) => Promise<Item | undefined> | Item | undefined = (setting) =>
    settingItem(plan, setting),
): Promise<void> {
  const { source } = plan;
  const pathOf = (name: string) => `${mount.at}/${itemOf(collection, name)}`;
  const names = source.names(mount.at, collection.list);
  return plan.add({ what: pathOf('*'), stage, pathOf }, names, async (name) => {
    const found = await readSettings(source.source, mount, collection, name);
    if (found === undefined && name !== '') await source.listed(pathOf(name));
    const item = found && (await itemFor({ mount, collection, name, ...found }));
    return item && inMount(plan, mount, item);
  });
}

/** @param translated returns the fields that contain ids of the target. */
export function settingItem(
  plan: Plan,
  setting: Setting,
  translated: () => Payload = () => ({}),
): Item {
  const { source, target } = plan;
  const { mount, collection, name, settings } = setting;
  const path = `${mount.at}/${itemOf(collection, name)}`;
  const hasPart = isProtected(mount, collection);
  const isConnection = hasPart && !mount.at.startsWith('auth/');
  const wanted = () => ({ ...settings, ...translated() });
  const read = async () => (await readSettings(target, mount, collection, name))?.settings;
  return {
    path,
    usedAt: isConnection ? [`${mount.at}/*`] : name === '' ? [] : pathsOfName(mount.at, name),
    isBuiltIn: name === '',
    isWriteOnly: hasPart && source.options.consent !== undefined,
    async compare() {
      const found = await read();
      return differenceOf(wanted(), found && withImplied(settings, found));
    },
    async write(isNew) {
      const part = hasPart ? await secretOf(plan, setting, path) : {};
      const first = isNew && !('password_hash' in part) ? collection.first?.() : undefined;
      const isRole = name !== '' && !isConnection;
      const previous = isRole && !isNew ? await read() : undefined;
      const request = { ...first, ...requestOf(mount, wanted()), ...part };
      await target.write(
        path,
        target.server.product === 'strongroom' ? request : escapedForVault(request),
      );
      try {
        if (isRole) await requireStored(plan, { ...setting, settings: wanted() });
      } catch (error) {
        await (previous ? target.write(path, requestOf(mount, previous)) : target.delete(path));
        throw error;
      }
    },
  };
}

/** Checks that the target can store a user or an AppRole, with a temporary one whose credentials nobody knows. */
export async function tryOut(plan: Plan, setting: Setting): Promise<void> {
  const { mount, collection } = setting;
  const { role_id: _, ...settings } = setting.settings;
  const name = `export-${crypto.randomUUID()}`;
  const path = `${mount.at}/${itemOf(collection, name)}`;
  await plan.target.write(path, { ...collection.first?.(), ...settings });
  try {
    await requireStored(plan, { ...setting, name, settings });
  } finally {
    await plan.target.delete(path);
  }
}

/** Vaults ignore unknown fields, so only reading a role back shows that it has lost a restriction. */
async function requireStored({ target }: Plan, setting: Setting): Promise<void> {
  const { mount, collection, name, settings } = setting;
  const stored = (await readSettings(target, mount, collection, name))?.settings ?? {};
  const ignored = differingFields(settings, withImplied(settings, stored));
  if (ignored.length > 0)
    throw invalidRequest(`the write was undone, because the target ignores ${ignored.join(', ')}`);
}

/** The write-only fields of an item. A user is created even if their password can't leave. */
async function secretOf({ source }: Plan, setting: Setting, path: string): Promise<Payload> {
  const { mount, collection, name, response } = setting;
  if (!mayHaveSecret(collection, response) && source.options.consent === undefined) return {};
  const part = await source.protectedPart(mount.at, itemOf(collection, name));
  if (typeof part !== 'string' || kindOf(mount) !== 'auth/userpass') return required(part);
  source.remark(path, `the user needs a new password there, because ${part}`);
  return {};
}
