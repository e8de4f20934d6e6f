import { newKeyPair, type PrivateKey, softwareKey } from '../../../formats/key-pairs/index.ts';
import { newUuid } from '../../../lib/index.ts';
import {
  bindManagedKey,
  type MessageOf,
  type ProcedureContext,
  requesterOf,
} from '../../../vault/index.ts';
import { refused } from './errors.ts';
import { adoptKey } from './issuers.ts';
import { choiceOf, keyPairTypeFor } from './key-choice.ts';
import { privateKeyText } from './key-text.ts';
import { type NewKey, newKey, putKey, putManagedKey, requireKey } from './keys.ts';
import type { formFields, newKeyFields } from './messages.ts';
import type { WriteIn } from './mount-records.ts';

type AuthorityRequest = MessageOf<typeof newKeyFields & typeof formFields> & {
  /** The last part of Vault's path, such as "internal" in "root/generate/internal". */
  readonly exported: string;
};

/** The key for a new authority. */
export interface AuthorityKey {
  readonly key: PrivateKey;
  /** Stores the key if it is new, and returns its id. */
  readonly store: (at: WriteIn) => Promise<string>;
  /** The response fields for the key. They are empty unless it is exported. */
  readonly exportedKey: { readonly privateKey?: string; readonly privateKeyType?: string };
}

/**
 * Creates the key of a new authority, or finds the one that the request names. Nothing is stored yet.
 * @throws StrongroomError `request.invalid`, `pki.key-not-found`
 */
export async function authorityKey(
  c: ProcedureContext,
  request: AuthorityRequest,
): Promise<AuthorityKey> {
  const { exported, keyName } = request;
  if (exported === 'existing') {
    const { mount } = c;
    const { result } = await c.transact((storage) =>
      requireKey({ storage, mount }, request.keyRef),
    );
    return {
      key: result.key,
      store: (at) => Promise.resolve(requireKey(at, result.id).id),
      exportedKey: {},
    };
  }
  if (exported === 'kms') return await keyInHsm(c, request);
  if (exported !== 'internal' && exported !== 'exported')
    throw refused(
      `cannot generate a key as "${exported}": use internal, exported, existing or kms`,
    );
  const type = keyPairTypeFor({ keyType: request.keyType || 'rsa', keyBits: request.keyBits });
  const created: NewKey = newKey(c.random, keyName, await newKeyPair(type, requesterOf(c)));
  return {
    key: softwareKey(created.pkcs8),
    store: async (at) => (await putKey(at, created)).id,
    exportedKey:
      exported === 'exported'
        ? {
            privateKey: privateKeyText(created.pkcs8, type, request),
            privateKeyType: choiceOf(type).keyType,
          }
        : {},
  };
}

async function keyInHsm(c: ProcedureContext, request: AuthorityRequest): Promise<AuthorityKey> {
  const named = request.managedKeyId || request.managedKeyName;
  if (named === '') throw refused('managed_key_name or managed_key_id is required');
  const { mount } = c;
  const { result: key } = await c.transact((storage) => mount.managedKey?.(storage, named));
  if (key === undefined) throw refused('this node has no managed keys in HSMs');
  bindManagedKey(c, key, 'sign');
  const id = newUuid(c.random);
  return {
    key,
    async store(at) {
      const keyId = await putManagedKey(at, { id, name: request.keyName, key });
      await adoptKey({ ...at, nowMs: c.nowMs }, keyId, key.publicKey);
      return keyId;
    },
    exportedKey: {},
  };
}
