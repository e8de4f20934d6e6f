import { createLocalJWKSet, jwtVerify } from 'jose';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { SecretCopies } from '../../../../src/client/index.ts';
import { VaultAccess, type VaultAccessDeps } from '../../../../src/delivery/broker-access/index.ts';
import { systemClock } from '../../../../src/lib/index.ts';
import type { AwsCredentials } from '../../../../src/outbound/aws/index.ts';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import { awsEngine } from '../../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { type FaultyFront, startFaultyFront } from '../../../harness/servers/faulty-front.ts';
import { hasMoto, MOTO_ACCOUNT, type Moto, startMoto } from '../../../harness/servers/moto.ts';
import { twoStates } from '../../../vault/going-back/two-states.ts';

/** The rights that `docs/reference/cloud-permissions.md` names, and that for sessions, which AWS itself does not require. */
const RIGHTS = [
  'sts:AssumeRole',
  'sts:GetFederationToken',
  'sts:GetSessionToken',
  'iam:CreateUser',
  'iam:GetUser',
  'iam:DeleteUser',
  'iam:ListUsers',
  'iam:CreateAccessKey',
  'iam:DeleteAccessKey',
  'iam:ListAccessKeys',
  'iam:AttachUserPolicy',
  'iam:DetachUserPolicy',
  'iam:ListAttachedUserPolicies',
  'iam:PutUserPolicy',
  'iam:DeleteUserPolicy',
  'iam:ListUserPolicies',
  'iam:AddUserToGroup',
  'iam:RemoveUserFromGroup',
  'iam:ListGroupsForUser',
  'iam:DeleteLoginProfile',
  'iam:ListMFADevices',
  'iam:DeactivateMFADevice',
  'iam:ListSSHPublicKeys',
  'iam:DeleteSSHPublicKey',
];
const POLICY =
  '{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:ListRoles","Resource":"*"}]}';
/** Waits end at once, so that a slow cloud costs no time. */
const clock = {
  ...systemClock,
  after: (_: number, done: () => void) => systemClock.after(0, done),
};

describe.runIf(hasMoto())('credentials for AWS', () => {
  let moto: Moto;
  let cloud: FaultyFront;
  let http: HttpVault;
  let key: AwsCredentials;

  const post = async (path: string, body: object = {}) => {
    const answer = await http.ask(`POST /v1/aws/${path}`, body);
    if (answer.status >= 300) throw new Error(answer.text);
    return answer.json;
  };
  const read = async (path: string) => {
    const answer = await http.ask(`GET /v1/aws/${path}`);
    if (answer.status >= 300) throw new Error(answer.text);
    return answer.json;
  };
  const errorOf = async (line: string, body?: object) => {
    const { status, json } = await http.ask(line, body);
    return `${status} ${String(json?.errors)}`;
  };
  const actions = () =>
    cloud.requests.map(({ body }) => new URLSearchParams(body).get('Action') ?? '');
  const listed = async (action: string, path: string, fields = {}) =>
    (await moto.ask('iam', action, fields)).textsAt(`${action}Response/${action}Result/${path}`);
  const users = () => listed('ListUsers', 'Users/member/UserName');
  const keysOf = (user: string) =>
    listed('ListAccessKeys', 'AccessKeyMetadata/member/AccessKeyId', { UserName: user });
  const whoHas = async ({ access_key: id, secret_key: secret, session_token: token }: Issued) => {
    const { callQueryService } = await import('../../../../src/outbound/aws/index.ts');
    const asking = {
      credentials: { accessKey: id, secretKey: secret, sessionToken: token ?? undefined },
      reach: anywhere,
      endpoint: { url: moto.url, region: 'us-east-1' },
      signal: AbortSignal.timeout(10_000),
    };
    const answer = await callQueryService('sts', 'GetCallerIdentity', {}, asking);
    return answer.textAt('GetCallerIdentityResponse/GetCallerIdentityResult/Arn');
  };
  const userOf = async (one: Issued) => ((await whoHas(one)) ?? '').split('/').at(-1) ?? '';
  const untilDone = async (isDone: () => Promise<boolean>) => {
    await expect
      .poll(() => (http.vault.clock.advance(60_000), isDone()), { timeout: 20_000 })
      .toBe(true);
  };

  beforeAll(async () => {
    moto = await startMoto();
    cloud = await startFaultyFront(moto.url, { apis: ['aws:iam', 'aws:sts'] });
    key = await moto.addUser('vault', RIGHTS);
    http = await startHttpVault([awsEngine({ clock, environment: {} })]);
    http.vault.clock.nowMs = Date.now();
    http.vault.vault.start();
    await http.ask('POST /v1/sys/mounts/aws', { type: 'aws' });
    await post('config/root', {
      access_key: key.accessKey,
      secret_key: key.secretKey,
      region: 'us-east-1',
      iam_endpoint: cloud.url,
      sts_endpoint: cloud.url,
    });
    for (const [name, trusted] of [
      ['deploy', '*'],
      ['closed', `arn:aws:iam::${MOTO_ACCOUNT}:user/ana`],
    ] as const)
      await moto.ask('iam', 'CreateRole', {
        RoleName: name,
        AssumeRolePolicyDocument: JSON.stringify({
          Version: '2012-10-17',
          Statement: [{ Effect: 'Allow', Principal: { AWS: trusted }, Action: 'sts:AssumeRole' }],
        }),
      });
  });
  afterAll(async () => {
    await http?.[Symbol.asyncDispose]();
    await cloud?.[Symbol.asyncDispose]();
    await moto?.[Symbol.asyncDispose]();
  });
  afterEach(() => {
    cloud.fault = () => undefined;
    cloud.requests.length = 0;
  });

  it('are issued to a broker once for a program, with the fields of a stored key', async () => {
    const arn = `arn:aws:iam::${MOTO_ACCOUNT}:role/deploy`;
    await post('roles/brokered', { credential_type: 'assumed_role', role_arns: [arn] });
    const secret = 'aws/creds/brokered';
    await http.vault.call('broker.putService', { name: 'aws', secret });
    const call = ((operation: string, payload: object) =>
      http.vault.call(operation, { ...payload })) as VaultAccessDeps['call'];
    const watch = () => expect.unreachable('Sessions are not watched');
    await using copies = new SecretCopies({ isClosed: false, call, watch });
    await using access = new VaultAccess({ call, copies });
    const fields = await access.fieldsOf('aws', secret);
    const { access_key = '', secret_key = '', security_token = '' } = fields;
    expect(await whoHas({ access_key, secret_key, session_token: security_token })).toContain(
      'assumed-role/deploy/',
    );
    expect(await access.fieldsOf('aws', secret)).toEqual(fields);
    expect(actions().filter((action) => action === 'AssumeRole')).toHaveLength(1);
    await http.ask('DELETE /v1/aws/roles/brokered');
  });

  it('come without a key of the vault, if a role trusts its identity tokens', async () => {
    await http.ask('POST /v1/sys/mounts/federated', { type: 'aws' });
    const root = {
      role_arn: `arn:aws:iam::${MOTO_ACCOUNT}:role/vault`,
      identity_token_audience: 'sts.amazonaws.com',
      identity_token_ttl: '10m',
      region: 'us-east-1',
      iam_endpoint: cloud.url,
      sts_endpoint: cloud.url,
    };
    expect(await errorOf('POST /v1/federated/config/root', root)).toContain('Set issuer');
    const issuer = 'https://vault.example';
    await http.ask('POST /v1/identity/oidc/config', { issuer });
    const half = { ...root, identity_token_audience: '' };
    expect(await errorOf('POST /v1/federated/config/root', half)).toContain('must be set together');
    const both = { ...root, access_key: key.accessKey, secret_key: key.secretKey };
    expect(await errorOf('POST /v1/federated/config/root', both)).toContain('either role_arn');

    const asked: URLSearchParams[] = [];
    const { accessKey, secretKey } = key;
    const body = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>${accessKey}</AccessKeyId><SecretAccessKey>${secretKey}</SecretAccessKey><SessionToken></SessionToken></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`;
    cloud.fault = (exchange) => {
      const fields = new URLSearchParams(exchange.body);
      if (fields.get('Action') !== 'AssumeRoleWithWebIdentity') return undefined;
      expect(exchange.headers.authorization).toBeUndefined();
      asked.push(fields);
      return { kind: 'answer', status: 200, body };
    };
    expect((await http.ask('POST /v1/federated/config/root', root)).json?.warnings).toBeFalsy();
    const { json: shown } = await http.ask('GET /v1/federated/config/root');
    expect(shown.data).toMatchObject({ ...root, identity_token_ttl: 600, access_key: '' });
    await http.ask('POST /v1/federated/roles/deploy', {
      credential_type: 'assumed_role',
      role_arns: `arn:aws:iam::${MOTO_ACCOUNT}:role/deploy`,
    });
    const { json } = await http.ask('GET /v1/federated/creds/deploy');
    expect(await whoHas(json.data)).toContain('assumed-role/deploy/');

    const token = asked.at(-1)?.get('WebIdentityToken') ?? '';
    expect(asked.at(-1)?.get('RoleArn')).toBe(root.role_arn);
    // As AWS does it: with the public keys that the issuer publishes.
    const { json: keys } = await http.ask('GET /v1/identity/oidc/.well-known/keys');
    const { payload } = await jwtVerify(token, createLocalJWKSet(keys), {
      issuer: `${issuer}/v1/identity/oidc`,
      audience: 'sts.amazonaws.com',
      currentDate: new Date(http.vault.clock.nowMs),
    });
    const { json: mounts } = await http.ask('GET /v1/sys/mounts');
    const { accessor } = mounts.data['federated/'];
    expect(payload.sub).toBe(`plugin-identity:root:secret:${accessor}`);
    expect(Number(payload.exp) - Number(payload.iat)).toBe(600);
    expect(JSON.stringify(http.vault.audit)).not.toContain(token);
  });

  it('of an assumed role work at once, and end when AWS ends them', async () => {
    const arn = `arn:aws:iam::${MOTO_ACCOUNT}:role/deploy`;
    await post('roles/deploy', {
      credential_type: 'assumed_role',
      role_arns: arn,
      default_sts_ttl: '20m',
    });
    const { data, lease_id, lease_duration, renewable } = await read('creds/deploy');
    expect({ lease_duration, renewable }).toEqual({ lease_duration: 1200, renewable: false });
    expect(lease_id).toMatch(/^aws\/creds\/deploy\//);
    expect(data.security_token).toBe(data.session_token);
    expect(await whoHas(data)).toBe(data.arn);
    expect(data.arn).toMatch(/assumed-role\/deploy\/vault-root-deploy-/);
    const { body } = cloud.requests.at(-1) ?? { body: '' };
    expect(new URLSearchParams(body).get('DurationSeconds')).toBe('1200');
    const named = await post('sts/deploy', { ttl: '15m', role_session_name: 'ci-7' });
    expect(named).toMatchObject({
      lease_duration: 900,
      data: { arn: expect.stringMatching(/\/ci-7$/) },
    });
    expect(await errorOf('POST /v1/aws/sts/deploy', { ttl: '5m' })).toContain('15 minutes');
    expect(await errorOf('POST /v1/aws/sts/deploy', { role_arn: `${arn}2` })).toContain(
      'role_arns',
    );
    const closed = `arn:aws:iam::${MOTO_ACCOUNT}:role/closed`;
    await post('roles/other', { credential_type: 'assumed_role', role_arns: closed });
    expect(await errorOf('GET /v1/aws/creds/other')).toMatch(/^400 .*sts:AssumeRole.*trust/);
  });

  it('of federated users and sessions have their own limits', async () => {
    await post('roles/guest', { credential_type: 'federation_token', policy_document: POLICY });
    const guest = (await read('sts/guest')).data;
    expect(guest).toMatchObject({
      secret_key: expect.any(String),
      session_token: expect.any(String),
    });
    expect(guest.arn).toMatch(/:federated-user\/vault-\d+-/);
    const { body } = cloud.requests.at(-1) ?? { body: '' };
    expect(new URLSearchParams(body).get('Policy')).toBe(POLICY);
    await post('roles/session', { credential_type: 'session_token', max_sts_ttl: '30m' });
    const session = await post('creds/session', { ttl: '10h' });
    expect(session).toMatchObject({ lease_duration: 1800, warnings: [expect.any(String)] });
  });

  it('of a user work as soon as they are returned, although AWS takes a while to accept new keys', async () => {
    await moto.ask('iam', 'CreateGroup', { GroupName: 'readers' });
    await moto.ask('iam', 'CreatePolicy', { PolicyName: 'reading', PolicyDocument: POLICY });
    await post('roles/app', {
      credential_type: 'iam_user',
      policy_document: POLICY,
      policy_arns: `arn:aws:iam::${MOTO_ACCOUNT}:policy/reading`,
      iam_groups: 'readers',
      iam_tags: { team: 'shop' },
    });
    let unknown = 10;
    cloud.fault = ({ body }) =>
      body.includes('GetCallerIdentity') && unknown-- > 0 ? unknownKey : undefined;
    const { data, lease_id, renewable } = await read('creds/app');
    expect(unknown).toBeLessThan(0);
    expect(renewable).toBe(true);
    expect(data).toMatchObject({ security_token: null, session_token: null });
    const UserName = await userOf(data);
    expect(UserName).toMatch(/^vault-root-app-/);
    const policies = 'AttachedPolicies/member/PolicyName';
    expect(await listed('ListAttachedUserPolicies', policies, { UserName })).toEqual(['reading']);
    expect(await listed('ListUserTags', 'Tags/member/Value', { UserName })).toEqual(['shop']);
    await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
    expect(await users()).toEqual(['vault']);
  });

  it('are deleted if AWS never accepts them, or cuts an answer off', async () => {
    await post('roles/plain', { credential_type: 'iam_user', policy_document: POLICY });
    for (const [action, fault] of [
      ['CreateUser', { kind: 'half' }],
      ['CreateAccessKey', { kind: 'half' }],
      ['CreateAccessKey', { kind: 'answer', status: 503, body: '' }],
    ] as const) {
      cloud.fault = ({ body }) => (body.includes(`Action=${action}&`) ? fault : undefined);
      cloud.requests.length = 0;
      expect(await errorOf('GET /v1/aws/creds/plain')).toMatch(/^500 /);
      // A second attempt could leave a second user or key behind.
      expect(actions().filter((one) => one === action)).toHaveLength(1);
      cloud.fault = () => undefined;
      await untilDone(async () => (await users()).length === 1);
      await untilDone(
        async () => (await http.ask('LIST /v1/sys/leases/lookup/aws/creds/plain')).status === 404,
      );
    }
  });

  it('that are gone in AWS already count as revoked, once all of its servers must know them', async () => {
    await post('roles/plain', { credential_type: 'iam_user', policy_document: POLICY });
    const { data, lease_id } = await read('creds/plain');
    const UserName = await userOf(data);
    await moto.ask('iam', 'DeleteAccessKey', { UserName, AccessKeyId: data.access_key });
    await moto.ask('iam', 'DeleteUserPolicy', { UserName, PolicyName: 'strongroom' });
    await moto.ask('iam', 'DeleteUser', { UserName });
    http.vault.clock.advance(60_000);
    expect(await errorOf('PUT /v1/sys/leases/revoke', { lease_id })).toContain('too new');
    http.vault.clock.advance(240_000);
    expect((await http.ask('PUT /v1/sys/leases/revoke', { lease_id })).status).toBe(204);
  });

  it('are deleted with the password, MFA device and SSH key that their user has added', async () => {
    await post('roles/own', { credential_type: 'iam_user', policy_document: POLICY });
    const { data, lease_id } = await read('creds/own');
    const UserName = await userOf(data);
    const codes = { AuthenticationCode1: '123456', AuthenticationCode2: '654321' };
    await moto.ask('iam', 'CreateLoginProfile', { UserName, Password: 'their-own' });
    await moto.ask('iam', 'EnableMFADevice', { UserName, SerialNumber: '123456789', ...codes });
    await moto.ask('iam', 'UploadSSHPublicKey', { UserName, SSHPublicKeyBody: 'ssh-rsa AAAA' });
    // Unlike moto, IAM refuses to delete such a user: docs.aws.amazon.com/IAM/latest/APIReference/API_DeleteUser.html
    const needed = ['DeleteLoginProfile', 'DeactivateMFADevice', 'DeleteSSHPublicKey'];
    const conflict = '<ErrorResponse><Error><Code>DeleteConflict</Code></Error></ErrorResponse>';
    const isDone = (action: string) =>
      cloud.requests[actions().indexOf(action)]?.answer?.status === 200;
    cloud.fault = ({ body }) =>
      body.includes('Action=DeleteUser&') && !needed.every(isDone)
        ? { kind: 'answer', status: 409, body: conflict }
        : undefined;
    expect((await http.ask('PUT /v1/sys/leases/revoke', { lease_id })).status).toBe(204);
    expect(await users()).not.toContain(UserName);
  });

  it('have a default template for names that tools can read and write back', async () => {
    const { username_template } = (await read('config/root')).data;
    expect(username_template).toContain('vault-');
    await post('config/root', { username_template });
    const { lease_id } = await read('creds/own');
    expect(actions()).not.toContain('GetUser');
    await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
  });

  it('without a lease are found, and deleted on request', async () => {
    await post('roles/plain', { credential_type: 'iam_user', policy_document: POLICY });
    const { data, lease_id } = await read('creds/plain');
    const left = `vault-root-plain-${Math.floor(Date.now() / 1000)}-abcdefghijklmnopqrst`;
    await moto.ask('iam', 'CreateUser', { UserName: left });
    const sweep = async (body = {}) => (await post('sweep', body)).data.servers;
    expect(await sweep()).toMatchObject([{ name: MOTO_ACCOUNT, unknown: [left], gone: [] }]);
    await sweep({ remove: true });
    expect(await users()).toEqual(expect.arrayContaining(['vault', await userOf(data)]));
    expect(await users()).toHaveLength(2);
    await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
  });

  it('of a static role change regularly, and the previous ones stay valid for a period', async () => {
    await moto.ask('iam', 'CreateUser', { UserName: 'legacy' });
    await post('static-roles/legacy', { username: 'legacy', rotation_period: '1h' });
    const first = (await read('static-creds/legacy')).data;
    expect(await userOf(first)).toBe('legacy');
    const next = async (from: Issued) => {
      http.vault.clock.advance(3_600_000);
      await expect
        .poll(async () => (await read('static-creds/legacy')).data.access_key)
        .not.toBe(from.access_key);
      return (await read('static-creds/legacy')).data;
    };
    const afterRevision = http.vault.store.revision;
    const second = await next(first);
    const watch = http.vault.vault.watch({
      namespace: '',
      token: http.vault.rootToken,
      mount: 'aws',
      path: 'legacy',
      afterRevision,
      consistency: undefined,
      correlationId: 'test',
      remoteAddress: '192.0.2.1',
      signal: new AbortController().signal,
    });
    for await (const { events } of watch) {
      if (events.length === 0) continue;
      expect(events).toMatchObject([{ kind: 'put', path: 'legacy' }]);
      break;
    }
    expect([await userOf(first), await userOf(second)]).toEqual(['legacy', 'legacy']);
    const third = await next(second);
    expect(new Set(await keysOf('legacy'))).toEqual(new Set([second.access_key, third.access_key]));
    expect((await http.ask('DELETE /v1/aws/static-roles/legacy')).status).toBe(204);
    await untilDone(async () => (await keysOf('legacy')).length === 0);
  });

  it('of somebody else are never deleted to make room', async () => {
    await moto.ask('iam', 'CreateUser', { UserName: 'busy' });
    for (const UserName of ['busy', 'busy']) await moto.ask('iam', 'CreateAccessKey', { UserName });
    const role = { username: 'busy', rotation_period: '1h' };
    const [one = ''] = await keysOf('busy');
    expect(await errorOf('POST /v1/aws/static-roles/busy', role)).toContain(`delete ${one}`);
    expect(await keysOf('busy')).toHaveLength(2);
    expect((await http.ask('GET /v1/aws/static-roles/busy')).status).toBe(404);
  });

  it('for the vault itself are replaced, and the old key ends when the new one works', async () => {
    let unknown = 3;
    cloud.fault = ({ body }) =>
      body.includes('GetCallerIdentity') && unknown-- > 0 ? unknownKey : undefined;
    const { data } = await post('config/rotate-root');
    expect(await keysOf('vault')).toEqual([data.access_key]);
    expect(data.access_key).not.toBe(key.accessKey);
    expect((await read('config/root')).data).toMatchObject({ access_key: data.access_key });
    expect((await read('creds/deploy')).data).toHaveProperty('secret_key');

    // The answer with a new key is lost, so nobody knows its secret.
    cloud.fault = ({ body }) =>
      body.includes('Action=CreateAccessKey&') ? { kind: 'half' } : undefined;
    expect(await errorOf('POST /v1/aws/config/rotate-root')).toMatch(/^500 /);
    expect(await keysOf('vault')).toHaveLength(2);
    expect((await read('creds/deploy')).data).toHaveProperty('secret_key');
    cloud.fault = () => undefined;
    await untilDone(async () => {
      const keys = await keysOf('vault');
      return keys.length === 1 && keys[0] !== data.access_key;
    });
    expect((await read('creds/deploy')).data).toHaveProperty('secret_key');
  });

  it('the rotated root credential is carried forward after a restore', async () => {
    using states = twoStates(http.vault);
    await states.save();
    await post('config/rotate-root');
    await states.restore();
    expect(await states.refused()).toContain('aws/config/root');
    expect(await states.carry()).toContain('mirror: root credential, changed');
    expect(await states.refused()).not.toContain('aws/config/root');
  });

  it('of a revived static role are deleted after a take-back, also if they are newer', async () => {
    await moto.ask('iam', 'CreateUser', { UserName: 'revived' });
    await post('static-roles/revived', { username: 'revived', rotation_period: '1h' });
    using states = twoStates(http.vault);
    await states.save();
    await http.ask('DELETE /v1/aws/static-roles/revived');
    await untilDone(async () => (await keysOf('revived')).length === 0);
    await states.restore();
    const published = async () => (await read('static-creds/revived')).data.access_key;
    await untilDone(async () => (await keysOf('revived')).includes(await published()));
    await states.takeBack();
    await states.carry();
    expect((await http.ask('GET /v1/aws/static-roles/revived')).status).toBe(404);
    await untilDone(async () => (await keysOf('revived')).length === 0);
  });

  it('never appear in the audit log, and the secret key of the vault in no answer', async () => {
    const shown = JSON.stringify(http.vault.audit);
    expect(shown).not.toContain(key.secretKey);
    const { data } = await read('creds/deploy');
    expect(JSON.stringify(http.vault.audit)).not.toContain(data.secret_key);
    expect(JSON.stringify(http.vault.audit)).not.toContain(data.session_token);
    expect(JSON.stringify(await read('config/root'))).not.toContain('secret');
  });
});

interface Issued {
  readonly access_key: string;
  readonly secret_key: string;
  readonly session_token?: string | null;
}

const unknownKey = {
  kind: 'answer',
  status: 403,
  body: '<ErrorResponse><Error><Code>InvalidClientTokenId</Code></Error></ErrorResponse>',
} as const;
