import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { aws } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { hasMoto, MOTO_ACCOUNT, type Moto, startMoto } from '../../harness/servers/moto.ts';

/** Exactly the rights that `docs/guides/access/aws-login.md` names. */
const RIGHTS = ['iam:ListAccessKeys', 'iam:CreateAccessKey', 'iam:DeleteAccessKey', 'iam:GetRole'];
/** Waits end at once, so that a slow cloud costs no time. */
const clock = {
  ...systemClock,
  after: (_: number, done: () => void) => systemClock.after(0, done),
};

describe.runIf(hasMoto())("the vault's own key for logins from AWS", () => {
  let moto: Moto;
  let http: HttpVault;

  beforeAll(async () => {
    moto = await startMoto();
    http = await startHttpVault([aws(clock)]);
    await http.ask('POST /v1/sys/auth/aws', { type: 'aws' });
  });
  afterAll(async () => {
    await http[Symbol.asyncDispose]();
    await moto[Symbol.asyncDispose]();
  });

  const configure = (user: string, key: { accessKey: string; secretKey: string }) =>
    http.ask('POST /v1/auth/aws/config/client', {
      sts_endpoint: moto.url,
      iam_endpoint: moto.url,
      access_key: key.accessKey,
      secret_key: key.secretKey,
      iam_server_id_header_value: user,
    });
  const keysOf = async (user: string) =>
    (await moto.ask('iam', 'ListAccessKeys', { UserName: user })).textsAt(
      'ListAccessKeysResponse/ListAccessKeysResult/AccessKeyMetadata/member/AccessKeyId',
    );
  const rotate = () => http.ask('POST /v1/auth/aws/config/rotate-root');

  it('is replaced by one that nobody else knows, and the previous one is deleted', async () => {
    const first = await moto.addUser('vault', RIGHTS);
    expect((await configure('vault', first)).status).toBe(204);
    const { status, json } = await rotate();
    expect(status).toBe(200);
    expect(await keysOf('vault')).toEqual([json.data.access_key]);
    expect(json.data.access_key).not.toBe(first.accessKey);
    const { data } = (await http.ask('GET /v1/auth/aws/config/client')).json;
    expect(data).toMatchObject({
      access_key: json.data.access_key,
      iam_server_id_header_value: 'vault',
    });
    // The new key works.
    expect((await rotate()).status).toBe(200);
    expect(await keysOf('vault')).toHaveLength(1);
  });

  it('is not reported as replaced while the previous one is still valid', async () => {
    const rights = RIGHTS.filter((right) => right !== 'iam:DeleteAccessKey');
    await configure('keeper', await moto.addUser('keeper', rights));
    const { status, text } = await rotate();
    expect([status, text]).toEqual([400, expect.stringContaining('still valid')]);
    expect(await keysOf('keeper')).toHaveLength(2);
  });

  it('stays if AWS refuses another one, with the missing right in the answer', async () => {
    const weak = await moto.addUser('weak', ['iam:ListAccessKeys']);
    await configure('weak', weak);
    const { status, json } = await rotate();
    expect([status, String(json.errors)]).toEqual([
      400,
      expect.stringContaining('iam:CreateAccessKey'),
    ]);
    expect(await keysOf('weak')).toEqual([weak.accessKey]);
    const { data } = (await http.ask('GET /v1/auth/aws/config/client')).json;
    expect(data.access_key).toBe(weak.accessKey);
  });

  it('cannot be rotated if none is configured', async () => {
    await configure('none', { accessKey: '', secretKey: '' });
    expect((await rotate()).status).toBe(400);
  });

  it('is not needed if the node has a role, which only the root namespace may use', async () => {
    const trust = { Effect: 'Allow', Principal: { AWS: '*' }, Action: 'sts:AssumeRole' };
    await moto.ask('iam', 'CreateRole', {
      RoleName: 'web',
      AssumeRolePolicyDocument: JSON.stringify({ Version: '2012-10-17', Statement: [trust] }),
    });
    const own = { sts_endpoint: moto.url, iam_endpoint: moto.url, node_identity: 'environment' };
    const client = 'POST /v1/auth/aws/config/client';
    const key = await moto.addUser('node', ['iam:GetRole']);
    const keys = { access_key: key.accessKey, secret_key: key.secretKey };
    expect((await http.ask(client, { ...own, ...keys })).text).toContain('not both');
    expect((await http.ask(client, { ...own, access_key: '', secret_key: '' })).status).toBe(204);

    const role = { bound_iam_principal_arn: `arn:aws:iam::${MOTO_ACCOUNT}:role/web` };
    const writeRole = () => http.ask('POST /v1/auth/aws/role/shop', role);
    expect((await writeRole()).text).toContain('this node has no role');
    vi.stubEnv('AWS_ACCESS_KEY_ID', key.accessKey);
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', key.secretKey);
    expect((await writeRole()).status).toBeLessThan(300);
    const { data } = (await http.ask('GET /v1/auth/aws/role/shop')).json;
    expect(data.bound_iam_principal_id).toEqual([expect.stringMatching(/^AROA/)]);

    const tenant = { 'x-vault-namespace': 'team' };
    await http.ask('POST /v1/sys/namespaces/team', {});
    await http.ask('POST /v1/sys/auth/aws', { type: 'aws' }, tenant);
    expect((await http.ask(client, own, tenant)).text).toContain('Only the root namespace');
  });
});
