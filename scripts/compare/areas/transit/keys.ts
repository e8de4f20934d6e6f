import {
  constants,
  createCipheriv,
  generateKeyPairSync,
  publicEncrypt,
  randomBytes,
} from 'node:crypto';
import type { Body, Side } from '../../search/index.ts';
import { type SharedKey, VERSIONS } from './cases.ts';

/** The keys that cases share, each made when it is first needed. Both servers have a copy that no case changes. */
export class SharedKeys {
  readonly servers: Readonly<Record<Side['name'], Side>>;
  readonly #backups = new Map<string, Promise<string>>();
  readonly #materials = new Map<string, Buffer>();
  readonly #wrappingKeys = new Map<string, Promise<string>>();

  constructor(servers: Readonly<Record<Side['name'], Side>>) {
    this.servers = servers;
  }

  backup(key: SharedKey): Promise<string> {
    return once(this.#backups, nameOf(key), async () => {
      const { from, ...settings } = key;
      const name = nameOf(key);
      const maker = this.servers[from];
      const size = key.type === 'hmac' ? { key_size: 32 } : {};
      await maker.must('POST', `transit/keys/${name}`, {
        ...settings,
        ...size,
        exportable: true,
        allow_plaintext_backup: true,
      });
      for (let at = 1; at < VERSIONS; at++) await maker.must('POST', `transit/keys/${name}/rotate`);
      const { backup } = (await maker.must('GET', `transit/backup/${name}`)).data;
      await this.servers[from === 'ours' ? 'vault' : 'ours'].must(
        'POST',
        `transit/restore/${name}`,
        { backup },
      );
      return backup;
    });
  }

  /** The material for an import with these settings, which is the same for both servers (CKM_RSA_AES_KEY_WRAP). */
  async wrapped(side: Side, settings: Body): Promise<string> {
    const type = String(settings['type']);
    const material = once(this.#materials, type, () => materialOf(type));
    const key = await once(
      this.#wrappingKeys,
      side.name,
      async () => (await side.must('GET', 'transit/wrapping_key')).data.public_key,
    );
    const oaepHash = [settings['hash_function']].join() || 'sha256';
    const ephemeral = randomBytes(32);
    const cipher = createCipheriv('id-aes256-wrap-pad', ephemeral, Buffer.from('a65959a6', 'hex'));
    const sealed = publicEncrypt(
      { key, padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash },
      ephemeral,
    );
    return Buffer.concat([sealed, cipher.update(material), cipher.final()]).toString('base64');
  }
}

export function nameOf({ type, derived, convergent_encryption, from }: SharedKey): string {
  return [type, derived, convergent_encryption, from].join('-');
}

function materialOf(type: string): Buffer {
  const form = { type: 'pkcs8', format: 'der' } as const;
  if (type === 'ed25519') return generateKeyPairSync('ed25519').privateKey.export(form);
  if (!type.startsWith('ecdsa-')) return randomBytes(type.startsWith('aes128') ? 16 : 32);
  return generateKeyPairSync('ec', { namedCurve: type.replace('ecdsa-p', 'P-') }).privateKey.export(
    form,
  );
}

function once<Value>(known: Map<string, Value>, name: string, make: () => Value): Value {
  const value = known.get(name) ?? make();
  known.set(name, value);
  return value;
}
