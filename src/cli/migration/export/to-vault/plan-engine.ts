import type { Collection } from '../../settings/collections.ts';
import { collectionsOf, isProtected, type Mount } from '../exported-collections.ts';
import { mountPath } from '../exported-namespace.ts';
import { Issuers } from './issuers.ts';
import { picked, totpKey, transitKey } from './key-items.ts';
import { inMount } from './mount-items.ts';
import { differenceOf, different, type Item, type Plan, type Stage, text } from './plan.ts';
import { plainSecret, versionedSecret } from './secret-items.ts';
import { planCollection, type Setting, settingItem } from './settings-items.ts';

/** Plans the contents of a secrets engine. */
export async function planEngine(plan: Plan, mount: Mount): Promise<void> {
  const { source } = plan;
  const { at, type, isVersioned } = mount;
  const add = (stage: Stage, list: string, itemOf: (name: string) => Promise<Item> | Item) =>
    plan.add(
      { what: `${at}/${list}/*`, stage, pathOf: (name) => `${at}/${list}/${name}` },
      source.names(at, list),
      async (name: string) => inMount(plan, mount, await itemOf(name)),
    );
  const issuers = type === 'pki' || type === 'ssh' ? new Issuers(plan, mount) : undefined;
  if (issuers !== undefined) {
    await add('key', 'issuers', (id) => issuers.issuer(id));
    const choice = issuers.defaultIssuer();
    if (choice) await plan.addOne('configuration', choice.path, () => inMount(plan, mount, choice));
    if (type === 'pki')
      await add('content', 'certs/revoked', (serial) => issuers.revocation(serial));
  }
  if (source.options.scope.folder === '' || plan.isNew(mountPath(mount)))
    for (const collection of collectionsOf(mount) ?? [])
      await planCollection(plan, stageOf(collection), mount, collection, (setting) =>
        issuers === undefined ? engineSetting(plan, setting) : issuers.role(setting),
      );
  if (type === 'transit') await add('key', 'keys', (name) => transitKey(plan, at, name));
  if (type === 'totp') await add('key', 'keys', (name) => totpKey(plan, at, name));
  if (type !== 'kv') return;
  await plan.add(
    { what: `${at}/ (secrets)`, stage: 'content', pathOf: (name) => `${at}/${name}` },
    source.secrets(at, isVersioned),
    (name: string) =>
      inMount(plan, mount, (isVersioned ? versionedSecret : plainSecret)(plan, at, name)),
  );
}

function stageOf({ item }: Collection): Stage {
  if (item === 'config/acme') return 'dependent';
  return item.startsWith('config') ? 'configuration' : 'content';
}

async function engineSetting(plan: Plan, setting: Setting): Promise<Item | undefined> {
  const { mount, collection, settings } = setting;
  const item = settingItem(plan, setting);
  const connection = collectionsOf(mount)?.find((one) => isProtected(mount, one));
  if (connection === undefined) return item;
  if (connection !== collection) {
    if (collection.list === undefined) return item;
    // A role must not create accounts through another connection of the same name.
    const path = `${mount.at}/${connection.item.replace('{name}', () => text(settings['db_name']))}`;
    if (plan.isNew(path) || plan.isNew(mountPath(mount))) return item;
    if (!plan.compared.has(path) && (mount.type === 'rabbitmq' || (await plan.target.read(path))))
      plan.unknown.add(path);
    return { ...item, needs: [path] };
  }
  if (mount.type === 'aws') {
    // Only the id of the key shows which account it is.
    const key = picked(setting.response, 'access_key');
    return {
      ...item,
      compare: async () =>
        (await item.compare()) ?? differenceOf(key, await plan.target.read(item.path)),
    };
  }
  if (mount.type !== 'rabbitmq') return item;
  const why = 'the other vault cannot show whether it has it';
  if (plan.overwrites || plan.isNew(mountPath(mount))) {
    const compare = () => Promise.resolve(different(why));
    return { ...item, isExact: true, compare, write: () => item.write(true) };
  }
  plan.source.remark(item.path, `${why}; --overwrite writes it`);
  return undefined;
}
