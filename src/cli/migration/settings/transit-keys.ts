import type { Payload } from '../../../lib/index.ts';
import type { Advice, ItemSet, SettingsItem, Sides } from './settings-item.ts';

const FIELDS = [
  'type',
  'derived',
  'convergent_encryption',
  'latest_version',
  'min_available_version',
  'min_decryption_version',
  'min_encryption_version',
  'deletion_allowed',
  'auto_rotate_period',
] as const;

/** A key as the API returns it. Its versions are creation times, or objects with a public key. */
type Key = Payload & {
  readonly exportable?: boolean;
  readonly allow_plaintext_backup?: boolean;
  readonly keys?: Readonly<Record<string, number | { readonly public_key?: string } | null>> | null;
};

/** The keys of a transit engine with all versions, so that old ciphertexts can be decrypted here. */
export function transitKeys(sides: Sides, at: string): ItemSet {
  return {
    name: `${at}/keys/*`,
    async *items() {
      for await (const { name } of sides.source.namesIfAny(`${at}/keys`))
        yield new TransitKey(sides, at, name);
    },
  };
}

class TransitKey implements SettingsItem {
  readonly path: string;
  obstacle: Advice | undefined;
  readonly #sides: Sides;
  readonly #at: string;
  readonly #name: string;

  constructor(sides: Sides, at: string, name: string) {
    this.#sides = sides;
    this.#at = at;
    this.#name = name;
    this.path = `${at}/keys/${name}`;
  }

  async readSource(): Promise<Payload | undefined> {
    const data = await this.#sides.source.read<Key>(this.path);
    if (data === undefined) return undefined;
    if (data.exportable !== true || data.allow_plaintext_backup !== true)
      this.obstacle = {
        why: 'the key is not exportable',
        next: `allow it in the old vault, which cannot be undone: vault write ${this.path}/config exportable=true allow_plaintext_backup=true`,
      };
    return shaped(data);
  }

  async readTarget(): Promise<Payload | undefined> {
    const data = await this.#sides.settings.read<Key>(this.path);
    return data && shaped(data);
  }

  /** Copies a transit key by backup and restore, without writing it to disk. */
  async write(): Promise<void> {
    const { source, settings } = this.#sides;
    const data = await source.read<{ readonly backup: string }>(`${this.#at}/backup/${this.#name}`);
    await settings.write(`${this.#at}/restore/${this.#name}`, {
      backup: data?.backup,
      force: true,
    });
  }
}

/** Returns the public part of a key. The creation times of versions are left out, because their formats differ. */
function shaped(data: Key): Payload {
  const publicKeys = Object.entries(data.keys ?? {}).map(([version, one]) => [
    version,
    (typeof one === 'object' && one?.public_key?.trim()) || '',
  ]);
  return {
    ...Object.fromEntries(FIELDS.map((name) => [name, data[name]])),
    public_keys: Object.fromEntries(publicKeys),
  };
}
