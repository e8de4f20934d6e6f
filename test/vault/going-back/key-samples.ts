import { assert } from 'vitest';
import { kinds as acmeKinds } from '../../../src/plugins/engines/acme/records.ts';
import { encodeRecord } from '../../../src/vault/index.ts';
import { mountAt } from '../../../src/vault/mounts/mount-at.ts';
import { ROOT_NAMESPACE } from '../../../src/vault/records/record-areas.ts';
import { newManagedKey } from '../../harness/managed-keys.ts';
import { succeeds } from '../../harness/restoring-operator.ts';
import { servedVault } from '../../plugins/engines/kmip/served-vault.ts';
import { creation, named, uid } from '../../plugins/engines/kmip/wire-client.ts';
import type { Rewindable } from './two-states.ts';

interface Key {
  /** Its path in policies. */
  readonly path: string;
  /** Whether a request with this very key succeeds. */
  readonly works: () => Promise<boolean>;
  /** Changes it, and removes no material. */
  change?(): Promise<unknown>;
  remove(): Promise<unknown>;
  /** Puts another key in its place. */
  readonly replace?: () => Promise<unknown>;
  /** Set if its removal puts another key in its place. */
  readonly isReplaced?: true;
  /** The step that it needs after an undelete. */
  enable?(): Promise<unknown>;
}

interface Sample {
  readonly type: string;
  /** Its names among the plug-in's `records`, or the vault's own kinds. */
  readonly kinds: readonly string[];
  /** @param m the path of a mount of its own. */
  create(v: Rewindable, m: string): Promise<Key>;
}

const plaintext = btoa('card 4111');
const SMALL_CA = { tls_ca_key_bits: 256, default_tls_client_key_bits: 256 };

/** A function that says whether a field of a response is still what it is now. */
async function unchanged(v: Rewindable, field: string, line: string, body?: object) {
  const first = (await v.ask(line, body))[field];
  assert(first !== undefined);
  return async () => (await v.send(line, body)).json?.data?.[field] === first;
}

async function transitKey(v: Rewindable, m: string): Promise<Key> {
  const path = `${m}/keys/k`;
  const { ciphertext } = await v.write(`${m}/encrypt/k`, { plaintext });
  for (let count = 0; count < 10; count++) await v.write(`${path}/rotate`);
  await v.write(`${path}/config`, { deletion_allowed: true });
  return {
    path,
    works: () => succeeds(v.write(`${m}/decrypt/k`, { ciphertext })),
    change: () => v.write(`${path}/rotate`),
    remove: () => v.ask(`DELETE ${path}`),
    replace: () => v.write(path),
  };
}

async function pkiRoot(v: Rewindable, m: string): Promise<Key> {
  const generate = (name: string) =>
    v.write(`${m}/root/generate/internal`, {
      common_name: name,
      issuer_name: name,
      key_type: 'ec',
    });
  await generate('k');
  await v.write(`${m}/roles/web`, {
    allow_any_name: true,
    key_type: 'ec',
    ttl: '1h',
    no_store: true,
  });
  return {
    path: `${m}/issuer/k`,
    works: await unchanged(v, 'issuing_ca', `POST ${m}/issuer/k/issue/web`, { common_name: 'a' }),
    change: () => generate('second'),
    remove: () => v.ask(`DELETE ${m}/root`),
    replace: () => generate('k'),
  };
}

/** A key that one request creates, and a DELETE of its path removes. */
async function plainKey(
  v: Rewindable,
  path: string,
  create: () => Promise<unknown>,
  field: string,
  line = `GET ${path}`,
): Promise<Key> {
  await create();
  return {
    path,
    works: await unchanged(v, field, line),
    remove: () => v.ask(`DELETE ${path}`),
    replace: create,
  };
}

/** Each declared kind of key, with each way to remove it. */
export const keySamples: Readonly<Record<string, Sample>> = {
  transit: { type: 'transit', kinds: ['version'], create: transitKey },
  trimmed: {
    type: 'transit',
    kinds: ['version'],
    async create(v, m) {
      const { replace: _, ...key } = await transitKey(v, m);
      return {
        ...key,
        async remove() {
          await v.write(`${key.path}/config`, {
            min_decryption_version: 11,
            min_encryption_version: 11,
          });
          await v.write(`${key.path}/trim`, { min_available_version: 11 });
        },
        enable: () => v.write(`${key.path}/config`, { min_decryption_version: 1 }),
      };
    },
  },
  engine: {
    type: 'transit',
    kinds: [],
    create: async (v, m) => ({
      ...(await transitKey(v, m)),
      path: `sys/mounts/${m}`,
      remove: () => v.ask(`DELETE sys/mounts/${m}`),
      async replace() {
        await v.write(`sys/mounts/${m}`, { type: 'transit' });
        await v.write(`${m}/keys/k`);
      },
    }),
  },
  root: { type: 'pki', kinds: ['key', 'issuer'], create: pkiRoot },
  issuer: {
    type: 'pki',
    kinds: ['issuer'],
    create: async (v, m) => ({
      ...(await pkiRoot(v, m)),
      remove: () => v.ask(`DELETE ${m}/issuer/k`),
    }),
  },
  spare: {
    type: 'pki',
    kinds: ['key'],
    create: (v, m) =>
      plainKey(
        v,
        `${m}/key/k`,
        () => v.write(`${m}/keys/generate/internal`, { key_name: 'k', key_type: 'ec' }),
        'key_id',
      ),
  },
  ssh: {
    type: 'ssh',
    kinds: ['issuer'],
    create: (v, m) =>
      plainKey(
        v,
        `${m}/issuer/k`,
        () => v.write(`${m}/issuers/import/k`, { generate_signing_key: true, key_type: 'ed25519' }),
        'public_key',
        `GET ${m}/config/ca`,
      ),
  },
  totp: {
    type: 'totp',
    kinds: ['key'],
    create: (v, m) =>
      plainKey(
        v,
        `${m}/keys/k`,
        () =>
          v.write(`${m}/keys/k`, { generate: true, issuer: 'Bank', account_name: 'a', qr_size: 0 }),
        'code',
        `GET ${m}/code/k`,
      ),
  },
  kmip: {
    type: 'kmip',
    kinds: ['object'],
    async create(v, m) {
      const { client } = await servedVault({ mounted: v.fixture });
      const { id } = await client.call(...creation(named('k')));
      return {
        path: `${m}/scope/db`,
        works: async () => (await client.call('locate', named('k'))).id === id,
        change: () => client.call(...creation()),
        remove: () => client.call('destroy', uid(id)),
      };
    },
  },
  authority: {
    type: 'kmip',
    kinds: ['ca'],
    async create(v, m) {
      await v.write(`${m}/config`, SMALL_CA);
      return await plainKey(
        v,
        `${m}/ca/k`,
        () => v.write(`${m}/ca/k/generate`, { key_type: 'ec', key_bits: 256 }),
        'ca_pem',
      );
    },
  },
  listener: {
    type: 'kmip',
    kinds: ['config'],
    async create(v, m) {
      const path = `${m}/config`;
      await v.write(path, SMALL_CA);
      const works = await unchanged(v, 'ca_pem', `GET ${m}/ca`);
      return {
        path,
        works,
        isReplaced: true,
        remove: () => v.write(path, { tls_ca_key_bits: 384 }),
      };
    },
  },
  acme: {
    type: 'acme',
    kinds: ['account'],
    async create(v, m) {
      // The record is written directly, because a request would need a CA.
      const register = (key: string) =>
        v.transact((storage) => {
          const area = mountAt(storage, ROOT_NAMESPACE, m)?.mount.area(acmeKinds.account);
          assert(area !== undefined);
          storage.put(area, ['account'], encodeRecord({ key, accountUrl: key }));
        });
      await register('first');
      const works = await unchanged(v, 'account_url', `GET ${m}/config`);
      return { path: `${m}/config`, works, isReplaced: true, remove: () => register('second') };
    },
  },
  identity: {
    type: 'system',
    kinds: ['signingKey'],
    async create(v) {
      const path = 'identity/oidc/key/k';
      const { replace: _, ...key } = await plainKey(
        v,
        path,
        () => v.write(path, { algorithm: 'ES256' }),
        'algorithm',
      );
      return { ...key, change: () => v.write(`${path}/rotate`) };
    },
  },
  managed: {
    type: 'system',
    kinds: ['managedKey'],
    create(v) {
      let count = 0;
      const create = () =>
        v.fixture.call('hsm.putKey', newManagedKey('k', { keyLabel: `key ${++count}` }));
      return plainKey(v, 'sys/managed-keys/pkcs11/k', create, 'key_label');
    },
  },
};
