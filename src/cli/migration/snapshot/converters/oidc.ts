/** Converts the keys and roles of identity tokens, and the OpenID providers with their clients. */
import { DAY_MS, invalidRequest, type Payload } from '../../../../lib/index.ts';
import { eachEntry, type Item, msOfNs, msOfTime, type OldMount } from '../converter.ts';
import type { OldStorage } from '../reader/old-storage.ts';
import { settingItems } from './stored-setting.ts';

type Texts = readonly string[] | null;

interface OldKey {
  readonly signing_algorithm: string;
  readonly verification_ttl: number;
  readonly rotation_period: number;
  readonly key_ring: readonly { readonly key_id: string; readonly expire_at: string }[] | null;
  readonly signing_key: Payload | null;
  readonly next_signing_key?: Payload | null;
  readonly next_rotation: string;
  readonly allowed_client_ids: Texts;
}

interface OldClient {
  readonly client_id: string;
  readonly client_secret: string;
  readonly type: number;
  readonly key: string;
  readonly redirect_uris: Texts;
  readonly assignments: Texts;
  readonly id_token_ttl: number;
  readonly access_token_ttl: number;
  readonly authorization_code?: boolean;
  readonly client_credentials?: boolean;
}

interface OldProvider {
  readonly issuer: string;
  readonly allowed_client_ids: Texts;
  readonly scopes_supported: Texts;
}

/** Every namespace has these. They only come if they were changed or used, so that they don't collide with ours. */
const BUILT_IN = {
  key: JSON.stringify(['RS256', DAY_MS, DAY_MS, ['*']]),
  provider: JSON.stringify(['', ['*'], []]),
};

export function* oidcItems({ storage }: OldMount): Generator<Item> {
  yield* eachEntry(storage, 'oidc_tokens/config/', 'OIDC settings', ({ json }) => {
    const { issuer: address } = json<{ issuer: string }>();
    return address ? record('issuer.address', 'OIDC settings', 'issuer', { address }) : undefined;
  });
  yield* eachEntry(storage, 'oidc_tokens/named_keys/', 'OIDC keys', ({ name, json }) =>
    keyOf(storage, name, json()),
  );
  for (const item of settingItems(storage, [
    {
      stored: 'oidc_tokens/roles/',
      path: 'oidc/role/',
      what: 'OIDC roles',
      renamed: 'token_ttl:ttl',
      durations: 'ttl',
    },
    { stored: 'oidc_provider/scope/', path: 'oidc/scope/', what: 'OIDC scopes' },
    { stored: 'oidc_provider/assignment/', path: 'oidc/assignment/', what: 'OIDC assignments' },
  ]))
    if (item.kind !== 'write' || item.path !== 'oidc/assignment/allow_all') yield item;
  yield* eachEntry(storage, 'oidc_provider/client/', 'OIDC clients', ({ name, json }) =>
    clientOf(name, json()),
  );
  yield* eachEntry(storage, 'oidc_provider/provider/', 'OIDC providers', ({ name, json }) => {
    const old = json<OldProvider>();
    const value = {
      issuer: old.issuer,
      allowedClientIds: old.allowed_client_ids ?? [],
      scopesSupported: old.scopes_supported ?? [],
    };
    if (name === 'default' && JSON.stringify(Object.values(value)) === BUILT_IN.provider)
      return undefined;
    return record('provider.provider', 'OIDC providers', name, value);
  });
}

function keyOf(storage: OldStorage, name: string, old: OldKey): Item | undefined {
  const settings = {
    algorithm: old.signing_algorithm,
    rotationPeriodMs: msOfNs(old.rotation_period),
    verificationTtlMs: msOfNs(old.verification_ttl),
    allowedClientIds: old.allowed_client_ids ?? [],
  };
  const isBuiltIn = name === 'default' && JSON.stringify(Object.values(settings)) === BUILT_IN.key;
  if (isBuiltIn && !old.signing_key) return undefined;
  // The present and the next key are in the ring, too, but have no end.
  const former = (old.key_ring ?? []).flatMap(({ key_id: id, expire_at: end }) => {
    const told = storage.json<Payload>(`oidc_tokens/public_keys/${id}`);
    return told === undefined || msOfTime(end) === 0 ? [] : { told, untilMs: msOfTime(end) };
  });
  return record('issuer.key', 'OIDC keys', name, {
    ...settings,
    current: old.signing_key ?? undefined,
    next: old.next_signing_key ?? undefined,
    former,
    rotatesAtMs: Math.max(1, msOfTime(old.next_rotation)),
  });
}

function clientOf(name: string, old: OldClient): readonly Item[] {
  const what = 'OIDC clients';
  if (old.authorization_code === false)
    throw invalidRequest('it must not use authorization codes, and no other flow is supported');
  const client = record('provider.client', what, name, {
    clientId: old.client_id,
    clientSecret: old.client_secret,
    clientType: old.type === 1 ? 'public' : 'confidential',
    key: old.key,
    redirectUris: old.redirect_uris ?? [],
    assignments: old.assignments ?? [],
    idTokenTtlMs: msOfNs(old.id_token_ttl),
    accessTokenTtlMs: msOfNs(old.access_token_ttl),
  });
  if (old.client_credentials !== true) return [client];
  const why = 'its client_credentials is left out, because only authorization codes are supported';
  return [client, { kind: 'left', what: 'fields', path: `oidc/client/${name}`, why }];
}

function record(importer: string, what: string, name: string, value: object): Item {
  return { kind: 'record', what, importer, name, value };
}
