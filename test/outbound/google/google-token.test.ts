import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import {
  googleCredentialsIn,
  googleKeyIn,
  googleToken,
} from '../../../src/outbound/google/index.ts';
import { anywhere } from '../../../src/outbound/reach/index.ts';
import { type GoogleApi, startGoogleApi } from '../../harness/google-api.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const SCOPES = ['https://www.googleapis.com/auth/cloud-platform'];
let cloud: GoogleApi;

beforeAll(async () => {
  cloud = await startGoogleApi();
});
afterAll(() => cloud[Symbol.asyncDispose]());
beforeEach(() => {
  cloud.broken = undefined;
  cloud.requests.length = 0;
});

describe('an access token for Google', () => {
  it('is issued for the key of a service account, and used until shortly before it ends', async () => {
    const key = googleKeyIn(cloud.keyFile('vault@shop.example'));
    const nowMs = Date.now();
    const first = await googleToken(key, SCOPES, { reach: anywhere, nowMs });
    expect(first).toEqual({
      token: `vault@shop.example ${SCOPES.join()}`,
      expiresAtMs: nowMs + 3_599_000,
    });
    await googleToken(key, SCOPES, { reach: anywhere, nowMs: nowMs + 50 * 60_000 });
    expect(cloud.requests).toHaveLength(1);
    await googleToken(key, SCOPES, { reach: anywhere, nowMs: nowMs + 57 * 60_000 });
    await googleToken(key, ['another'], { reach: anywhere, nowMs });
    expect(cloud.requests).toHaveLength(3);
  });

  it('is requested once by callers that come at the same time', async () => {
    const key = googleKeyIn(cloud.keyFile('busy@shop.example'));
    const nowMs = Date.now();
    await Promise.all([1, 2, 3].map(() => googleToken(key, SCOPES, { reach: anywhere, nowMs })));
    expect(cloud.requests).toHaveLength(1);
  });

  it('comes from the metadata server that the environment names', async () => {
    const environment = { GCE_METADATA_HOST: new URL(cloud.url).host };
    const asked = { reach: anywhere, nowMs: Date.now(), environment };
    const { token } = await googleToken({ kind: 'instance' }, SCOPES, asked);
    expect(token).toBe('of-the-instance');
  });

  it('is not requested from the usual metadata server if that is switched off', async () => {
    const asked = {
      reach: anywhere,
      nowMs: Date.now(),
      environment: { METADATA_SERVER_DETECTION: 'none' },
    };
    await expect(googleToken({ kind: 'instance' }, SCOPES, asked)).rejects.toThrow(
      'GCE_METADATA_HOST',
    );
  });

  it('is exchanged for the token of a pod, which can impersonate a service account', async () => {
    const file = join(temporaryFolder(), 'token');
    writeFileSync(file, JSON.stringify({ id_token: 'of-the-pod' }));
    const credentials = googleCredentialsIn(
      JSON.stringify({
        type: 'external_account',
        audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/a/b',
        subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
        token_url: `${cloud.url}/exchange`,
        service_account_impersonation_url: `${cloud.url}/v1/projects/-/serviceAccounts/web@shop.example:generateAccessToken`,
        credential_source: {
          file,
          format: { type: 'json', subject_token_field_name: 'id_token' },
        },
      }),
    );
    const { token } = await googleToken(credentials, SCOPES, {
      reach: anywhere,
      nowMs: Date.now(),
    });
    expect(token).toBe('of-web@shop.example');
  });

  it("is refused with Google's reason, which quotes nothing that was sent", async () => {
    const key = { ...googleKeyIn(cloud.keyFile('old@shop.example')), keyId: 'deleted' };
    const failure = await googleToken(key, SCOPES, { reach: anywhere, nowMs: Date.now() }).catch(
      (error) => error,
    );
    expect(failure).toMatchObject({ code: 'account.refused' });
    expect(String(failure)).toMatch(/invalid_grant$/);
    cloud.broken = { status: 503, body: '' };
    await expect(
      googleToken(key, SCOPES, { reach: anywhere, nowMs: Date.now() }),
    ).rejects.toMatchObject({
      code: 'account.server-unreachable',
    });
  });
});

describe('a key file for Google', () => {
  it('names no file of this machine, and sends the key to no other one in plain text', () => {
    const file = JSON.parse(cloud.keyFile('a@shop.example')) as object;
    const read = (more: object) => () => googleKeyIn(JSON.stringify({ ...file, ...more }));
    expect(read({ type: 'external_account' })).toThrow('do not belong to a service account');
    expect(read({ token_uri: 'http://tokens.example/' })).toThrow('token_uri');
    expect(read({ private_key: 'canary' })).toThrow(/^(?!.*canary)/);
    expect(() => googleKeyIn('canary')).toThrow('not a JSON object');
  });
});
