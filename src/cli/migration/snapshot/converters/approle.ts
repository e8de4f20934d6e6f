import { createHmac } from 'node:crypto';
import { type Converter, eachEntry, msOfNs, msOfTime } from '../converter.ts';
import { methodSettings } from './method-settings.ts';
import { settingItems } from './stored-setting.ts';

interface OldSecretId {
  readonly secret_id_accessor: string;
  readonly secret_id_num_uses: number;
  /** The uses in entries of early releases. */
  readonly SecretIDNumUses?: number;
  readonly secret_id_ttl: number;
  readonly creation_time: string;
  readonly expiration_time: string;
  readonly last_updated_time: string;
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly cidr_list: readonly string[] | null;
  readonly token_cidr_list?: readonly string[] | null;
}

const FOLDERS = ['secret_id/', 'secret_id_local/'];
const what = 'secret ids';

/** A secret id is stored under the HMACs of its role's name and of itself, with a key of the role. */
export const approleConverter: Converter = {
  knows: ['role/', ...FOLDERS, 'role_id/', 'accessor/', 'accessor_local/', 'salt'],
  *convert({ storage }) {
    yield* settingItems(storage, methodSettings.approle);
    const roles = new Map<string, { readonly role: string; readonly hmacKey: string }>();
    yield* eachEntry(storage, 'role/', what, ({ name: role, json }) => {
      const { hmac_key: hmacKey } = json<{ readonly hmac_key: string }>();
      roles.set(createHmac('sha256', hmacKey).update(role).digest('hex'), { role, hmacKey });
      return undefined;
    });
    for (const folder of FOLDERS)
      yield* eachEntry(storage, folder, what, ({ name: path, json }) => {
        const [ofRole = '', hmac] = path.split('/');
        const { role, hmacKey } = roles.get(ofRole) ?? {};
        // Its role was deleted, so it is of no use in the old vault either.
        if (role === undefined) return undefined;
        const old = json<OldSecretId>();
        const value = {
          hmac,
          hmacKey,
          accessor: old.secret_id_accessor,
          createdAtMs: msOfTime(old.creation_time),
          updatedAtMs: msOfTime(old.last_updated_time),
          expiresAtMs: msOfTime(old.expiration_time),
          ttlMs: msOfNs(old.secret_id_ttl),
          usesLeft: old.secret_id_num_uses || (old.SecretIDNumUses ?? 0),
          metadata: old.metadata ?? {},
          cidrList: old.cidr_list ?? [],
          tokenBoundCidrs: old.token_cidr_list ?? [],
        };
        const name = `${role}/${value.accessor}`;
        return { kind: 'record', what, importer: 'approle.secretId', name, value };
      });
  },
};
