/** Plans logins, policies and identities from the same entries that the rules check. */
import type { Payload } from '../../../../lib/index.ts';
import {
  builtIn,
  collectionsOf,
  itemOf,
  listed,
  type Mount,
  TOKENS,
} from '../exported-collections.ts';
import { type Entry, kindIn, POLICIES, revocationsOf, revokesAll } from './access.ts';
import { IdentityItems } from './identity-items.ts';
import { inMount } from './mount-items.ts';
import {
  type Difference,
  differenceOf,
  different,
  type Item,
  MISSING,
  type Plan,
  text,
} from './plan.ts';
import { planCollection, type Setting, settingItem, tryOut } from './settings-items.ts';
import { isUnchanged, type Sides } from './sides.ts';

/** The lifetime of tokens in a vault in which nobody has changed it. */
const LIFETIME_S = 768 * 3600;
const pathOf = ({ path }: Entry) => path;

export async function planMethod(plan: Plan, sides: Sides, mount: Mount): Promise<void> {
  const { at } = mount;
  const entries = sides.source.ofKind('login', 'guard').filter((entry) => entry.at === at);
  for (const collection of collectionsOf(mount) ?? [])
    await plan.add(
      { what: `${at}/${itemOf(collection, '*')}`, stage: kindIn(mount, collection), pathOf },
      entries.filter(({ path, name }) => path === `${at}/${itemOf(collection, name)}`),
      (entry) => inMount(plan, mount, methodItem(plan, sides, { ...entry, mount, collection })),
    );
  await plan.add(
    { what: `${at}/crls/*`, stage: 'guard', pathOf },
    entries.filter(({ settings }) => 'serials' in settings),
    (entry) => inMount(plan, mount, crlItem(plan, entry)),
  );
}

/** Plans what belongs to the namespace itself instead of a mount. */
export async function planOwnAccess(plan: Plan, sides: Sides): Promise<void> {
  const identities = new IdentityItems(plan, sides);
  for (const stage of ['entity', 'group'] as const)
    await plan.add(
      { what: `identity/${stage}/*`, stage, pathOf },
      sides.source.ofKind(stage),
      (entry) => identities.item(entry),
    );
  for (const id of sides.source.limited)
    plan.source.remark(
      sides.source.paths.get(id) ?? id,
      "it is exported disabled, because an AI agent's ceiling stays behind",
    );
  await planCollection(plan, 'mount', builtIn('sys/policies'), listed('password'), (setting) => ({
    ...settingItem(plan, { ...setting, settings: { policy: setting.settings['policy'] } }),
    usedAt: [],
  }));
  await plan.add(
    { what: `${POLICIES}/*`, stage: 'policy', pathOf },
    sides.source.ofKind('policy'),
    (entry) => policyItem(plan, sides, identities, entry),
  );
  await plan.addOne('policy', 'sys/* (defaults)', () => tokenLifetimes(plan, sides));
  const oidc = builtIn('identity/oidc');
  await planCollection(plan, 'key', oidc, listed('key'));
  for (const list of ['role', 'scope'])
    await planCollection(plan, 'dependent', oidc, listed(list), (setting) =>
      templatedItem(plan, sides, identities, setting),
    );
  await planMethod(plan, sides, TOKENS);
}

function methodItem(plan: Plan, sides: Sides, setting: Setting): Item {
  const item = settingItem(plan, setting);
  const existing = sides.target.get(item.path);
  const hasCredentials = ['approle', 'userpass'].includes(setting.mount.type);
  if (!existing || !hasCredentials || sides.isEqual(item.path)) return item;
  // The target may have added a user of this name to an exported method, so a password never gets other policies.
  const policies = sides.source.get(item.path)?.policies;
  const mayGain =
    setting.mount.type === 'userpass' &&
    differenceOf({ policies }, { policies: existing.policies }) !== undefined;
  if (sides.hasSameClients(existing) && !mayGain) return item;
  return {
    ...item,
    // An update would leave the password or the secret ids valid, with the source's policies.
    async write() {
      await tryOut(plan, setting);
      await plan.target.delete(item.path);
      await item.write(true);
    },
  };
}

function crlItem({ target }: Plan, { path, name, at, response, settings }: Entry): Item {
  const url = text(response['url']);
  const crl = text(response['crl']);
  const why = 'it was imported without its text';
  return {
    path,
    obstacle: url + crl === '' ? { why, next: 'write the CRL again in the source' } : undefined,
    async compare() {
      if (!(await target.list(`${at}/crls`)).includes(name)) return MISSING;
      if (url + crl === '') return different(why);
      const isComplete = revokesAll(settings, revocationsOf((await target.read(path)) ?? {}));
      return isComplete ? undefined : different('it lacks revoked certificates there');
    },
    write: async () => void (await target.write(path, url === '' ? { crl } : { url })),
  };
}

function policyItem(
  plan: Plan,
  sides: Sides,
  identities: IdentityItems,
  entry: Entry,
): Item | undefined {
  const { path, name, settings } = entry;
  if (name === 'default' && isUnchanged(sides.source)) return undefined;
  return {
    path,
    async compare() {
      const found = await plan.target.read(path);
      const difference = differenceOf(settings, found && sides.target.policyOf(found));
      return name === 'default' && found?.['version'] === 1 && isUnchanged(sides.target)
        ? ofDefault(sides, difference)
        : difference;
    },
    async write() {
      await plan.target.write(path, {
        policy: await identities.withIds(String(settings['policy'])),
      });
    },
  };
}

async function tokenLifetimes(plan: Plan, sides: Sides): Promise<Item | undefined> {
  const path = 'sys/auth/token/tune';
  const isDefault = ({ default_lease_ttl, max_lease_ttl }: Payload = {}) =>
    default_lease_ttl === LIFETIME_S && max_lease_ttl === LIFETIME_S;
  const { default_lease_ttl, max_lease_ttl } = await plan.source.listed(path);
  const wanted = { default_lease_ttl, max_lease_ttl };
  if (isDefault(wanted)) return undefined;
  return {
    path,
    async compare() {
      const found = await plan.target.read(path);
      const difference = differenceOf(wanted, found);
      return isDefault(found) ? ofDefault(sides, difference) : difference;
    },
    write: async () => void (await plan.target.write(path, wanted)),
  };
}

/** A built-in value counts as missing while the target has no clients to whom it applies. */
function ofDefault({ target }: Sides, difference: Difference | undefined): Difference | undefined {
  return difference && !target.hasClients ? MISSING : difference;
}

/** A role or a scope for identity tokens. */
function templatedItem(
  plan: Plan,
  sides: Sides,
  identities: IdentityItems,
  setting: Setting,
): Item {
  const { settings } = setting;
  const templateOf = ({ template }: Payload) => (typeof template === 'string' ? template : '');
  const template = sides.source.portable(templateOf(settings));
  const item = settingItem(plan, setting);
  return {
    ...item,
    needs: [`identity/oidc/key/${text(settings['key'])}`],
    async compare() {
      const found = await plan.target.read(item.path);
      return differenceOf(
        { ...settings, template },
        found && { ...found, template: sides.target.portable(templateOf(found)) },
      );
    },
    async write() {
      await plan.target.write(item.path, {
        ...settings,
        template: await identities.withIds(template),
      });
    },
  };
}
