import { expect, onTestFinished, test } from 'vitest';
import { startHttpVault } from '../../api/http/http-vault.ts';
import { afterJobs, allow, DAY_MS, pluginsOf } from '../deleted-items/deleted-fixture.ts';

/** A vault with AppRole at `jobs`. */
async function withJobs() {
  const http = await startHttpVault(pluginsOf('approle', 'counter'));
  onTestFinished(() => http[Symbol.asyncDispose]());
  const v = http.vault;
  const post = async (path: string, body: object = {}, token = v.rootToken) => {
    const { status, json, text } = await http.ask(`POST /v1/${path}`, body, {
      'x-vault-token': token,
    });
    if (status >= 300) throw new Error(`${path}: ${text}`);
    return json;
  };
  await post('sys/auth/jobs', { type: 'approle' });
  await v.call('policy.put', {
    name: 'job',
    policy: allow('auth/token/create*', 'update', 'sudo'),
  });
  const logIn = async (name: string, role: object = {}) => {
    await post(`auth/jobs/role/${name}`, {
      role_id: name,
      token_policies: 'job',
      token_ttl: '1h',
      ...role,
    });
    const { data } = await post(`auth/jobs/role/${name}/secret-id`);
    const { auth } = await post('auth/jobs/login', { role_id: name, secret_id: data.secret_id });
    return { id: String(auth.entity_id), token: String(auth.client_token) };
  };
  const count = async (what: 'Entities' | 'EntityAliases') =>
    (await v.call(`identity.list${what}`, {})).items.length;
  return {
    http,
    v,
    post,
    logIn,
    count,
    disable: () => v.call('namespace.disableAuth', { path: 'jobs' }),
    purge: () => v.call('deleted.purge', { items: ['auth/jobs'] }),
    tidy: async (request: { dryRun?: boolean; unusedForMs?: number } = {}) =>
      (await v.call('identity.tidyEntities', request)).ids.toSorted(),
  };
}

test('entities stay while their method can be undeleted, and after its purge they are tidied in batches', async () => {
  const { v, logIn, count, disable, purge, tidy } = await withJobs();
  const first = await logIn('job-0');
  for (let n = 1; n < 110; n++) await logIn(`job-${n}`);
  await disable();
  await afterJobs(v, async () =>
    expect((await v.call('token.listAccessors', {})).accessors).toHaveLength(1),
  );
  expect(await tidy({ unusedForMs: 1 })).toEqual([]);
  await v.call('deleted.undelete', { item: 'auth/jobs' });
  expect((await logIn('job-0')).id).toBe(first.id);

  await afterJobs(v, disable);
  await purge();
  await afterJobs(v, async () => expect(await tidy({ dryRun: true })).toHaveLength(110));
  expect(await count('Entities')).toBe(110);
  const page = await v.call('identity.tidyEntities', { limit: 105 });
  const rest = await v.call('identity.tidyEntities', { after: page.next });
  expect([page.ids.length, rest.ids.length, rest.next]).toEqual([105, 5, '']);
  expect([await count('Entities'), await count('EntityAliases')]).toEqual([0, 0]);
});

test('an entity that an administrator has made or configured keeps its alias, and is never tidied', async () => {
  const { http, v, post, logIn, count, disable, purge, tidy } = await withJobs();
  const { accessor } = (await http.ask('GET /v1/sys/auth/jobs')).json.data;
  const { method_id } = (await post('identity/mfa/method/totp', { issuer: 'Shop' })).data;
  const changes: readonly ((id: string) => Promise<unknown>)[] = [
    (id) => post(`identity/entity/id/${id}`, { policies: 'job' }),
    (id) => post(`identity/entity/id/${id}`, { metadata: { desk: '7' } }),
    (id) => post(`identity/entity/id/${id}`, { disabled: true }),
    (id) => post('identity/group', { member_entity_ids: [id] }),
    (id) => post('identity/mfa/method/totp/admin-generate', { method_id, entity_id: id }),
    (id) =>
      post('identity/mfa/login-enforcement/one', {
        mfa_method_ids: [method_id],
        identity_entity_ids: [id],
      }),
  ];
  for (const [n, change] of changes.entries()) await change((await logIn(`job-${n}`)).id);
  await post('identity/entity');
  await post('identity/entity-alias', { name: 'prepared', mount_accessor: accessor });
  await logIn('prepared');
  const plain = await logIn('plain');

  await disable();
  await purge();
  v.clock.advance(100 * DAY_MS);
  await afterJobs(v, async () => expect(await tidy({ unusedForMs: 1 })).toEqual([plain.id]));
  expect(await count('Entities')).toBe(changes.length + 2);
});

test('orphans that outlive the auth method keep their entity, also batch tokens', async () => {
  const { v, post, logIn, disable, purge, tidy } = await withJobs();
  const withOrphan = async (name: string, request: object) => {
    const { id, token } = await logIn(name);
    const { auth } = await post('auth/token/create-orphan', request, token);
    return { id, token: String(auth.client_token) };
  };
  const batch = await withOrphan('batch', { type: 'batch', ttl: '768h' });
  const periodic = await withOrphan('periodic', { period: '768h' });
  await disable();
  await purge();
  // The root token and the periodic orphan remain.
  await afterJobs(v, async () =>
    expect((await v.call('token.listAccessors', {})).accessors).toHaveLength(2),
  );
  const tidied: string[][] = [];
  for (let month = 0; month < 3; month++) {
    tidied.push(await tidy());
    v.clock.advance(31 * DAY_MS);
    await post('auth/token/renew-self', {}, periodic.token);
  }
  expect(tidied.slice(0, 2)).toEqual([[], []]);
  await afterJobs(v, async () => {
    tidied.push(await tidy());
    expect(tidied.flat()).toEqual([batch.id]);
  });
});

test('with a method that still exists, only entities without a login for the given time are tidied', async () => {
  const { v, post, logIn, tidy } = await withJobs();
  const batch = { token_type: 'batch' };
  const old = await logIn('old', batch);
  await logIn('busy', batch);
  expect(await tidy({ unusedForMs: 1 })).toEqual([]);
  v.clock.advance(100 * DAY_MS);
  await logIn('busy', batch);
  expect(await tidy()).toEqual([]);
  expect(await tidy({ unusedForMs: 101 * DAY_MS })).toEqual([]);
  expect(await tidy({ unusedForMs: 60 * DAY_MS, dryRun: true })).toEqual([old.id]);

  // Logins may have been missed while nobody counted them.
  for (const isOn of [false, true]) {
    await post('sys/internal/counters/config', { enabled: isOn ? 'enable' : 'disable' });
    expect(await tidy({ unusedForMs: 60 * DAY_MS })).toEqual([]);
  }
});
