import { hex, sha256 } from '../../../../lib/index.ts';
import { type Converter, eachEntry, type Item } from '../converter.ts';
import { engineSettings } from './engine-settings.ts';
import { settingItems } from './stored-setting.ts';

interface OldIssuer {
  readonly name: string;
  readonly public_key: string;
  readonly private_key: string;
}

/** Vault has one authority in these entries. OpenBao has several, and copies this one when it is upgraded. */
const ONLY = { secret: 'config/ca_private_key', published: 'config/ca_public_key' };
const MIGRATED = 'config/migrationLog';
const what = 'authorities';

export const sshConverter: Converter = {
  knows: [
    ...engineSettings.ssh.map(({ stored }) => stored),
    'config/issuer/',
    'config/issuers',
    MIGRATED,
    ONLY.secret,
    ONLY.published,
    'salt',
    // One-time passwords come with their leases.
    'otp/',
  ],
  *convert({ storage }) {
    yield* eachEntry(storage, 'config/issuer/', what, ({ name: id, json }) => {
      const { name, public_key: publicKey, private_key: privateKey } = json<OldIssuer>();
      const isDefault = storage.json<{ default: string }>('config/issuers')?.default === id;
      return issuer(id, { name, publicKey, privateKey, isDefault });
    });
    if (!storage.has(MIGRATED))
      yield* eachEntry(storage, ONLY.secret, what, ({ json }) => {
        const { key: privateKey } = json<{ key: string }>();
        const publicKey = storage.json<{ key: string }>(ONLY.published)?.key ?? '';
        const id = hex(sha256(publicKey)).replace(
          /^(.{8})(.{4})(.{4})(.{4})(.{12}).*/,
          '$1-$2-$3-$4-$5',
        );
        return issuer(id, { name: '', publicKey, privateKey, isDefault: true });
      });
    yield* settingItems(storage, engineSettings.ssh);
  },
};

function issuer(name: string, value: object): Item {
  return { kind: 'record', what, importer: 'ssh.issuer', name, value };
}
