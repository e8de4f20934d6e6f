import type { Payload } from '../../../../lib/index.ts';
import type { Mount } from '../exported-collections.ts';
import { picked } from './key-items.ts';
import { differenceOf, different, type Item, MISSING, type Plan, required, text } from './plan.ts';
import { type Setting, settingItem } from './settings-items.ts';
import { unlessRejected } from './target.ts';

const ISSUER = `issuer_name leaf_not_after_behavior usage issuing_certificates crl_distribution_points ocsp_servers
  enable_aia_url_templating`;

/** The issuers of a PKI or SSH engine. They get new ids, so they are recognised by their certificate or public key. */
export class Issuers {
  readonly #plan: Plan;
  readonly #at: string;
  readonly #isSsh: boolean;
  /** Vault's SSH engine has one CA instead of issuers. */
  readonly #isSingle: boolean;
  /** The ids in the source, by id, name and "default". */
  readonly #sourceIds = new Map<string, string>();
  /** The ids in the target, by those in the source. */
  readonly #targetIds = new Map<string, string>();

  constructor(plan: Plan, { at, type }: Mount) {
    this.#plan = plan;
    this.#at = at;
    this.#isSsh = type === 'ssh';
    this.#isSingle = this.#isSsh && plan.target.server.product === 'vault';
  }

  async issuer(id: string): Promise<Item> {
    const { source } = this.#plan;
    const path = this.#pathOf(id);
    const config = `${this.#at}/config/issuers`;
    const issuer = await source.listed(path);
    const isDefault =
      (await source.source.read(config).catch(this.#isSsh ? unlessRejected : undefined))?.[
        'default'
      ] === id;
    for (const name of [id, text(issuer['issuer_name']) || id, isDefault ? 'default' : id])
      this.#sourceIds.set(name, id);
    const common = { path, usedAt: [`${this.#at}/*`] };
    if (this.#isSingle) return { ...common, ...this.#singleCa(issuer, isDefault) };
    return {
      ...common,
      compare: async () => {
        const found = await this.#find(issuer);
        if (found !== undefined) return differenceOf(this.#settings(issuer), this.#settings(found));
        const follows = (await this.#targetConfig())?.['default_follows_latest_issuer'] === true;
        return follows ? different('it would become the default issuer there') : MISSING;
      },
      write: () => (this.#isSsh ? this.#writeSsh(issuer) : this.#writeX509(issuer)),
    };
  }

  /** The choice of the default issuer. Call this and the following methods after the issuers are planned. */
  defaultIssuer(): Item | undefined {
    const { target } = this.#plan;
    const path = `${this.#at}/config/issuers`;
    const id = this.#sourceIds.get('default');
    if (id === undefined || this.#isSingle) return undefined;
    return {
      path,
      needs: [this.#pathOf(id)],
      usedAt: [`${this.#at}/*`],
      compare: async () => {
        const current = text((await this.#targetConfig())?.['default']);
        if (current === this.#targetIds.get(id)) return undefined;
        // The first issuer that arrives becomes the default by itself.
        const hasArrived = [...this.#targetIds].some(
          ([inSource, inTarget]) =>
            inTarget === current && this.#plan.isNew(this.#pathOf(inSource)),
        );
        return current === '' || hasArrived
          ? MISSING
          : different('it is different there (default)');
      },
      write: async () => void (await target.write(path, { default: this.#targetIds.get(id) })),
    };
  }

  /** A role waits for its issuer, because it would otherwise sign with one of the target. */
  role(setting: Setting): Item {
    const name = text(setting.settings['issuer_ref']);
    const id = this.#sourceIds.get(name);
    const unread = [...this.#plan.unknown].filter((path) => path.startsWith(`${this.#at}/issuers`));
    if (id === undefined) return { ...settingItem(this.#plan, setting), needs: unread };
    const item = settingItem(this.#plan, setting, () => ({
      issuer_ref: this.#isSingle ? 'default' : (this.#targetIds.get(name) ?? name),
    }));
    const choice = name === 'default' ? [`${this.#at}/config/issuers`] : [];
    return { ...item, needs: [this.#pathOf(id), ...choice, ...unread] };
  }

  /** A revoked certificate, which the target must put on its CRL. */
  revocation(serial: string): Item {
    const { source, target } = this.#plan;
    const path = `${this.#at}/cert/${serial}`;
    return {
      path,
      async compare() {
        const found = await target.read(path);
        if (found === undefined) return MISSING;
        return Number(found['revocation_time']) > 0 ? undefined : different('it is valid there');
      },
      write: async () => {
        const { certificate } = await source.listed(path);
        await target.write(`${this.#at}/revoke`, { certificate });
      },
    };
  }

  #singleCa(issuer: Payload, isDefault: boolean): Omit<Item, 'path'> {
    const { target } = this.#plan;
    const path = `${this.#at}/config/ca`;
    const why = 'Vault has one SSH CA for each mount, and this is not the default issuer';
    return {
      obstacle: isDefault ? undefined : { why },
      compare: async () => {
        // Vault returns 400 without a CA. It never replaces one, so a misread rejection does no harm.
        const found = isDefault ? await target.read(path).catch(unlessRejected) : undefined;
        if (found === undefined) return MISSING;
        const isSame = this.#publicPart(found) === this.#publicPart(issuer);
        return isSame ? undefined : different('it has another key there');
      },
      write: async (isNew) => {
        const pair = await this.#sshPair(issuer);
        if (!isNew) await target.delete(path);
        await target.write(path, pair);
      },
    };
  }

  #targetConfig(): Promise<Payload | undefined> {
    const config = this.#plan.target.read(`${this.#at}/config/issuers`);
    // An SSH engine without a default issuer returns 400.
    return this.#isSsh ? config.catch(unlessRejected) : config;
  }

  #pathOf(id: string): string {
    return `${this.#at}/issuer/${id}`;
  }

  #publicPart(issuer: Payload): string {
    return this.#isSsh
      ? text(issuer['public_key']).split(/\s/).slice(0, 2).join(' ')
      : text(issuer['certificate']);
  }

  #settings(issuer: Payload): Payload {
    if (this.#isSsh) return picked(issuer, 'issuer_name');
    const usage = text(issuer['usage']).split(',');
    return { ...picked(issuer, ISSUER), usage, has_key: text(issuer['key_id']) !== '' };
  }

  async #find(inSource: Payload): Promise<Payload | undefined> {
    const { target } = this.#plan;
    for (const id of await target.list(`${this.#at}/issuers`)) {
      const issuer = await target.read(this.#pathOf(id));
      if (issuer === undefined || this.#publicPart(issuer) !== this.#publicPart(inSource)) continue;
      this.#targetIds.set(text(inSource['issuer_id']), id);
      return issuer;
    }
    return undefined;
  }

  async #sshPair({ issuer_id, public_key }: Payload): Promise<Payload> {
    const key = await this.#plan.source.protectedPart(this.#at, `issuer/${text(issuer_id)}`);
    return { ...required(key), public_key };
  }

  async #writeSsh(issuer: Payload): Promise<void> {
    const name = text(issuer['issuer_name']);
    const path = `${this.#at}/issuers/import${name === '' ? '' : `/${name}`}`;
    await this.#plan.target.write(path, await this.#sshPair(issuer));
  }

  async #writeX509(issuer: Payload): Promise<void> {
    const { source, target } = this.#plan;
    const at = this.#at;
    const keyId = text(issuer['key_id']);
    if (keyId !== '') {
      const key = required(await source.protectedPart(at, `key/${keyId}`));
      const { key_name } = await source.listed(`${at}/key/${keyId}`);
      const known = await target.list(`${at}/keys`);
      const id = text((await target.write(`${at}/keys/import`, key))['key_id']);
      if (text(key_name) !== '' && !known.includes(id))
        await target.write(`${at}/key/${id}`, { key_name });
    }
    await target.write(`${at}/issuers/import/cert`, { pem_bundle: issuer['certificate'] });
    const id = text((await this.#find(issuer))?.['issuer_id']);
    // Vault rejects an empty name.
    const issuer_name = text(issuer['issuer_name']) || undefined;
    await target.write(this.#pathOf(id), { ...picked(issuer, ISSUER), issuer_name });
  }
}
