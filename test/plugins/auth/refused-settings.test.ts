import { generateKeyPairSync } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  approle,
  aws,
  azure,
  emergency,
  gcp,
  jwt,
  kubernetes,
  scep,
} from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';

const { publicKey, privateKey } = generateKeyPairSync('ec', {
  namedCurve: 'P-256',
  publicKeyEncoding: { type: 'spki', format: 'pem' },
  privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
});
/** Settings are only stored here, so no address is contacted. */
const ADDRESS = 'https://server.example';
const NOT_TLS = 'http://server.example';
const MINUTE = 60;
const DAY = 24 * 60 * MINUTE;
const many = (count: number, start = 'name') =>
  Array.from({ length: count }, (_, at) => `${start}${at}`);
const arns = (count: number) => many(count, 'arn:aws:iam::123456789012:role/r');

interface Rules {
  /** Accepted settings, which each case changes. */
  readonly valid: object;
  readonly accepted?: readonly object[];
  readonly refused: readonly (readonly [change: object, message: string])[];
}

const rules: Readonly<Record<string, Rules>> = {
  'approle/role/shop': {
    valid: { token_ttl: MINUTE },
    accepted: [{ token_max_ttl: MINUTE }, { token_type: 'batch' }],
    refused: [
      [{ token_max_ttl: MINUTE - 1 }, 'cannot be greater'],
      [{ token_type: 'other' }, "invalid 'token_type'"],
      [{ token_type: 'batch', token_num_uses: 1 }, 'limited use count'],
      [{ token_type: 'batch', token_period: 1 }, 'periodic'],
    ],
  },
  'aws/config/client': {
    valid: {},
    accepted: [{ sts_endpoint: ADDRESS, sts_region: 'own-1' }, { sts_region: 'eu-west-1' }],
    refused: [
      [{ sts_region: 'own' }, 'not an AWS region'],
      [{ sts_endpoint: ADDRESS, sts_region: 'a/b' }, 'not an AWS region'],
      [{ node_identity: 'other' }, '"environment" or "instance"'],
    ],
  },
  'aws/config/identity': {
    valid: { iam_metadata: 'default' },
    refused: [[{ iam_metadata: 'default,account_id' }, 'or only "default"']],
  },
  'aws/role/shop': {
    valid: { bound_iam_principal_arn: arns(100), resolve_aws_unique_ids: false },
    refused: [[{ bound_iam_principal_arn: arns(101) }, '100 ARNs at most']],
  },
  'azure/config': {
    valid: { tenant_id: 'tenant', resource: 'api://vault.example' },
    accepted: [{ custom_endpoint: { management: ADDRESS } }],
    refused: [
      [{ client_id: 'a', client_secret: 'b', use_managed_identity: true }, 'not both'],
      [{ custom_endpoint: { other: ADDRESS } }, 'custom_endpoint may contain only'],
      [{ custom_endpoint: { management: NOT_TLS } }, 'must start with https://'],
    ],
  },
  'azure/role/shop': {
    valid: { bound_service_principal_ids: many(100) },
    refused: [[{ bound_service_principal_ids: many(101) }, 'at most 100 values']],
  },
  'emergency/role/shop': {
    valid: { policies: 'shop', approvals: 10, ttl: DAY, wait: 7 * DAY },
    refused: [
      [{ approvals: 11 }, 'at most 10'],
      [{ ttl: DAY + 1 }, 'at most one day'],
      [{ wait: 7 * DAY + 1 }, 'within one week'],
    ],
  },
  'gcp/config': {
    valid: { iam_metadata: 'default', gce_metadata: 'default' },
    accepted: [{ custom_endpoint: { iam: ADDRESS } }],
    refused: [
      [{ gce_alias: 'other' }, 'gce_alias must be'],
      [{ iam_metadata: 'default,role' }, 'or only "default"'],
    ],
  },
  'gcp/role/accounts': {
    valid: { type: 'iam', bound_service_accounts: many(100), max_jwt_exp: 60 * MINUTE },
    refused: [
      [{ bound_service_accounts: many(101) }, 'at most 100 values'],
      [{ bound_service_accounts: '*,web', bound_projects: 'shop' }, 'must be the only entry'],
      [{ max_jwt_exp: 60 * MINUTE + 1 }, 'more than 60 minutes'],
    ],
  },
  'gcp/role/machines': {
    valid: { type: 'gce', bound_service_accounts: 'web' },
    accepted: [{ bound_labels: '' }, { bound_labels: null }, { bound_labels: { team: 'shop' } }],
    refused: [
      [{ bound_service_accounts: '*' }, 'anybody could log in'],
      [{ bound_labels: { team: 7 } }, 'labels such as'],
      [{ bound_labels: { '': 'shop' } }, 'labels such as'],
    ],
  },
  'jwt/config': {
    valid: { jwt_validation_pubkeys: [publicKey] },
    accepted: [{ oidc_response_mode: 'query', oidc_response_types: 'code' }],
    refused: [
      [{ oidc_response_mode: 'form_post' }, "can only be 'query'"],
      [{ oidc_response_types: 'code,id_token' }, "can only have 'code'"],
      [{ oidc_client_id: 'vault' }, "both 'oidc_client_id'"],
      [{ oidc_client_secret: 'secret' }, "both 'oidc_client_id'"],
      [{ oidc_client_id: 'vault', oidc_client_secret: 'secret' }, "'oidc_discovery_url' must"],
    ],
  },
  'jwt/role/shop': {
    valid: { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'vault' },
    accepted: [{ bound_claims: { team: ['shop', 7, true] } }],
    refused: [
      [{ role_type: 'other' }, "invalid 'role_type'"],
      [{ role_type: 'oidc' }, "'allowed_redirect_uris' must be set"],
      [{ bound_claims_type: 'other' }, "invalid 'bound_claims_type'"],
      [{ claim_mappings: { email: 7 } }, 'claim_mappings'],
      [{ bound_claims: { team: [] } }, 'bound_claims'],
      [{ bound_claims: { team: ['shop', {}] } }, 'bound_claims'],
      [{ bound_claims: '["team"]' }, 'bound_claims'],
      [{ bound_claims: '7' }, 'bound_claims'],
    ],
  },
  'kubernetes/config': {
    valid: { kubernetes_host: ADDRESS },
    refused: [
      [{ kubernetes_host: '' }, 'no host provided'],
      [{ kubernetes_host: NOT_TLS }, 'must start with https://'],
    ],
  },
  'kubernetes/role/shop': {
    valid: { bound_service_account_names: '*', bound_service_account_namespaces: 'shop' },
    accepted: [{ alias_name_source: '' }, { alias_name_source: 'serviceaccount_name' }],
    refused: [[{ alias_name_source: 'other' }, 'invalid alias_name_source']],
  },
  'scep/role/shop': {
    valid: { auth_type: 'static-challenge', challenge: 'c'.repeat(16) },
    refused: [
      [{ auth_type: 'intune' }, 'must be "static-challenge"'],
      [{ challenge: 'c'.repeat(15) }, 'at least 16 characters'],
    ],
  },
};

let http: HttpVault;
let mounts = 0;
beforeAll(async () => {
  const plugins = [approle(), aws(), azure(), emergency(), gcp(), jwt('jwt'), kubernetes(), scep()];
  http = await startHttpVault(plugins);
});
afterAll(() => http[Symbol.asyncDispose]());

/** Writes to a new mount of the type with which the path begins. @returns "accepted", or the error. */
async function outcomeOf(path: string, body: object, headers = {}): Promise<string> {
  const [type, ...rest] = path.split('/');
  const mount = `${type}-${++mounts}`;
  await http.ask(`POST /v1/sys/auth/${mount}`, { type }, headers);
  const { status, json } = await http.ask(
    `POST /v1/auth/${mount}/${rest.join('/')}`,
    body,
    headers,
  );
  return status < 300 ? 'accepted' : `${status} ${json.errors}`;
}

describe.each(Object.entries(rules))('%s', (path, { valid, accepted = [], refused }) => {
  it('accepts valid settings up to its limits', async () => {
    for (const change of [{}, ...accepted])
      expect(await outcomeOf(path, { ...valid, ...change })).toBe('accepted');
  });

  it('refuses invalid settings with the reason', async () => {
    for (const [change, message] of refused) {
      const outcome = await outcomeOf(path, { ...valid, ...change });
      expect(outcome).toMatch(/^400 /);
      expect(outcome).toContain(message);
    }
  });
});

it('an administrator of a namespace can name only the servers of the cloud itself', async () => {
  await http.ask('POST /v1/sys/namespaces/shop', {});
  const inside = { 'x-vault-namespace': 'shop' };
  const policy = 'path "*" { capabilities = ["create", "update", "sudo"] }';
  await http.ask('POST /v1/sys/policies/acl/all', { policy }, inside);
  const { json } = await http.ask('POST /v1/auth/token/create', { policies: ['all'] }, inside);
  const tenant = { ...inside, 'x-vault-token': json.auth.client_token };
  const ofAws = (iam_endpoint: string) => outcomeOf('aws/config/client', { iam_endpoint }, tenant);
  expect(await ofAws(ADDRESS)).toContain('only in the root namespace');
  expect(await ofAws('https://iam.amazonaws.com')).toBe('accepted');
  const ofAzure = (custom_endpoint: object) =>
    outcomeOf('azure/config', { tenant_id: 'a', resource: 'b', custom_endpoint }, tenant);
  expect(await ofAzure({ management: ADDRESS })).toContain('only in the root namespace');
  expect(await ofAzure({})).toBe('accepted');
});

it('an issuer of signed tokens needs TLS, a known algorithm and public keys', async () => {
  const put = async (body: object) => {
    const path = 'POST /v1/sys/config/oauth-resource-server/idp';
    return (await http.ask(path, { issuer_id: ADDRESS, audiences: 'vault', ...body })).text;
  };
  const keys = (pem: string) => ({ use_jwks: false, public_keys: [{ key_id: 'a', pem }] });
  expect(await put({ use_jwks: true, jwks_uri: NOT_TLS })).toContain('must start with https://');
  expect(await put(keys(privateKey))).toContain('is a private key');
  expect(await put({ ...keys(publicKey), supported_algorithms: ['ES256', 'HS256'] })).toContain(
    'unsupported signing algorithm',
  );
});

it('a policy with only "create" can add a role of AWS, but not change it', async () => {
  await http.ask('POST /v1/sys/auth/aws', { type: 'aws' });
  const token = await http.vault.tokenWith('path "auth/*" { capabilities = ["create"] }');
  const body = { bound_iam_principal_arn: arns(1), resolve_aws_unique_ids: false };
  const put = async () =>
    (await http.ask('POST /v1/auth/aws/role/shop', body, { 'x-vault-token': token })).status;
  expect([await put(), await put()]).toEqual([204, 403]);
});
