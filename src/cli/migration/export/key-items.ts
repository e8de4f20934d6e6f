/** The items with private keys, which Vault's API accepts in another form than it shows them. */
import { invalidRequest, type Payload } from '../../../lib/index.ts';
import { isItemFailure } from '../item-failure.ts';
import type { ExportItem, VaultExport } from './put-item.ts';

const TRANSIT = `type derived convergent_encryption latest_version min_decryption_version min_encryption_version
  deletion_allowed exportable allow_plaintext_backup auto_rotate_period`;
const TOTP = 'issuer account_name period algorithm digits';
const ISSUER = `issuer_name leaf_not_after_behavior usage issuing_certificates crl_distribution_points ocsp_servers
  enable_aia_url_templating`;

export function transitKey(run: VaultExport, at: string, name: string): ExportItem {
  const { namespace, settings } = run;
  const path = `${at}/keys/${name}`;
  const shaped = (key: Payload) => ({
    ...picked(key, TRANSIT),
    // A version is its time of creation, or has a public key. OpenBao shows none for HMAC keys.
    keys: Object.entries(
      ((key['type'] !== 'hmac' && key['keys']) || {}) as Record<string, number | Payload>,
    ).map(
      ([version, one]) => `${version} ${typeof one === 'object' ? text(one['public_key']) : one}`,
    ),
  });
  return {
    path,
    readSource: async () => shaped(await namespace.listed(path)),
    readTarget: () => settings.read(path).then((key) => key && shaped(key)),
    async write(key, isNew) {
      const backup = required(await namespace.transitKey(at, name, key));
      await settings.write(`${at}/restore/${name}`, { ...backup, force: !isNew });
    },
    async hasSameKey() {
      const input = Buffer.from('strongroom export');
      try {
        const inSource = await namespace.calls.call('transit.hmac', { mount: at, name, input });
        const inTarget = await settings.write(`${at}/hmac/${name}`, {
          input: input.toString('base64'),
        });
        return inSource.hmac === inTarget['hmac'];
      } catch (error) {
        if (!isItemFailure(error)) throw error;
        namespace.remark(path, `only its settings and versions were compared: ${error.message}`);
        return true;
      }
    },
  };
}

export function totpKey(run: VaultExport, at: string, name: string): ExportItem {
  const { namespace, settings } = run;
  const path = `${at}/keys/${name}`;
  const codeIn = async (vault: Pick<VaultExport['settings'], 'read'>) =>
    (await vault.read(`${at}/code/${name}`))?.['code'];
  return {
    path,
    readSource: async () => picked(await namespace.listed(path), TOTP),
    readTarget: () => settings.read(path),
    async write(key) {
      const seed = required(await namespace.protectedPart(at, `keys/${name}`));
      await settings.write(path, { ...key, ...seed });
    },
    async hasSameKey() {
      // Ours is read twice, because the period may end in between.
      const [before, inTarget] = [await codeIn(run.source), await codeIn(settings)];
      return inTarget === before || inTarget === (await codeIn(run.source));
    },
  };
}

/** The issuers of a PKI or SSH engine. They get new ids, so they are recognised by their certificate or public key. */
export class Issuers {
  readonly #run: VaultExport;
  readonly #at: string;
  readonly #isSsh: boolean;
  /** The ids in the other vault, by those in the source. */
  readonly ids = new Map<string, string>();

  constructor(run: VaultExport, at: string, type: string) {
    this.#run = run;
    this.#at = at;
    this.#isSsh = type === 'ssh';
  }

  item(id: string): ExportItem {
    const path = `${this.#at}/issuer/${id}`;
    const read = () => this.#run.namespace.listed(path);
    return {
      path,
      readSource: async () => this.#shaped(await read()),
      readTarget: async () => {
        const found = await this.#find(await read());
        if (found !== undefined) this.ids.set(id, String(found['issuer_id']));
        return found && this.#shaped(found);
      },
      write: async () =>
        await (this.#isSsh ? this.#putSsh(await read()) : this.#putX509(await read())),
    };
  }

  /** The default issuer. */
  defaultItem(): ExportItem {
    const { source, settings } = this.#run;
    const path = `${this.#at}/config/issuers`;
    return {
      path,
      partOf: `sys/mounts/${this.#at}`,
      readSource: async () => {
        const id = this.ids.get(String((await source.read(path))?.['default']));
        return id === undefined ? undefined : { default: id };
      },
      async readTarget() {
        const found = await settings.read(path);
        return text(found?.['default']) === '' ? undefined : found;
      },
      write: async (config) => void (await settings.write(path, config)),
    };
  }

  /** A revoked certificate, which the other vault must put on its revocation list. */
  revocation(serial: string): ExportItem {
    const { namespace, settings } = this.#run;
    const path = `${this.#at}/cert/${serial}`;
    return {
      path,
      readSource: () => Promise.resolve({ revoked: true }),
      readTarget: async () =>
        Number((await settings.read(path))?.['revocation_time']) > 0
          ? { revoked: true }
          : undefined,
      write: async () => {
        const certificate = (await namespace.listed(path))['certificate'];
        await settings.write(`${this.#at}/revoke`, { certificate });
      },
    };
  }

  #publicPart(issuer: Payload): string {
    return this.#isSsh
      ? text(issuer['public_key']).split(/\s/).slice(0, 2).join(' ')
      : text(issuer['certificate']);
  }

  #shaped(issuer: Payload): Payload {
    if (this.#isSsh) return picked(issuer, 'issuer_name');
    const usage = text(issuer['usage']).split(',');
    return { ...picked(issuer, ISSUER), usage, has_key: text(issuer['key_id']) !== '' };
  }

  async #find(inSource: Payload): Promise<Payload | undefined> {
    const { settings } = this.#run;
    for (const id of await this.#run.listTarget(`${this.#at}/issuers`)) {
      const issuer = await settings.read(`${this.#at}/issuer/${id}`);
      if (issuer && this.#publicPart(issuer) === this.#publicPart(inSource)) return issuer;
    }
    return undefined;
  }

  async #putSsh(issuer: Payload): Promise<void> {
    const { namespace, settings } = this.#run;
    const key = required(
      await namespace.protectedPart(this.#at, `issuer/${text(issuer['issuer_id'])}`),
    );
    const name = text(issuer['issuer_name']);
    const path = `${this.#at}/issuers/import${name === '' ? '' : `/${name}`}`;
    await settings.write(path, { ...key, public_key: issuer['public_key'] });
  }

  async #putX509(issuer: Payload): Promise<void> {
    const { namespace, settings } = this.#run;
    const [at, keyId] = [this.#at, text(issuer['key_id'])];
    if (keyId !== '') {
      const key = required(await namespace.protectedPart(at, `key/${keyId}`));
      const { key_name } = await namespace.listed(`${at}/key/${keyId}`);
      // Several issuers may share a key, whose name can be given only once.
      const { key_id } = await settings.write(`${at}/keys/import`, key);
      if (text(key_name) !== '') await settings.write(`${at}/key/${text(key_id)}`, { key_name });
    }
    await settings.write(`${at}/issuers/import/cert`, { pem_bundle: issuer['certificate'] });
    const id = (await this.#find(issuer))?.['issuer_id'];
    await settings.write(`${at}/issuer/${text(id)}`, picked(issuer, ISSUER));
  }
}

/** @throws StrongroomError `request.invalid` with the reason why the key can't leave. */
export function required(part: Payload | string | undefined): Payload {
  if (typeof part === 'string') throw invalidRequest(part);
  return part ?? {};
}

function picked(data: Payload, names: string): Payload {
  return Object.fromEntries(names.split(/\s+/).map((name) => [name, data[name]]));
}

function text(value: unknown): string {
  return typeof value === 'string' ? value.trim() : '';
}
