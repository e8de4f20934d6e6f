import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { utf8Bytes } from '../../../../src/lib/index.ts';
import { managedKeyPlugin, noHsms } from '../../../../src/vault/index.ts';
import { config } from '../../../cli/settings-file/config-command.ts';
import { type CopyingVault, startCopyingVault } from '../../../harness/copies.ts';
import { type GitlabVariables, startGitlabVariables } from '../../../harness/gitlab-variables.ts';
import { addTenant } from '../../../harness/tenants.ts';
import { parsed } from '../../../harness/vault.ts';

const PROJECT = 'projects/acme/shop';
const DESTINATION = 'gitlab/shop';
const AT = `/v1/sys/sync/destinations/${DESTINATION}`;
const HOUR_MS = 3_600_000;

let v: CopyingVault;
let gitlab: GitlabVariables;
beforeEach(async () => {
  v = await startCopyingVault([managedKeyPlugin(noHsms)]);
  gitlab = await startGitlabVariables([PROJECT, 'projects/acme/other']);
  await v.put('app', { TOKEN: 'first-value' });
  await connect();
});
afterEach(async () => {
  await v[Symbol.asyncDispose]();
  await gitlab[Symbol.asyncDispose]();
});

const connect = (more: object = {}, at = AT, headers = {}) =>
  v.ask(
    `POST ${at}`,
    {
      endpoint: gitlab.url,
      access_token: gitlab.token,
      project_id: 'acme/shop',
      secret_name_template: '{{ .SecretKey }}',
      ...more,
    },
    headers,
  );
const associate = (secret = 'app', more = {}) => v.associate(DESTINATION, secret, more);
const valueOf = (name = 'TOKEN') => gitlab.variables.get(`${PROJECT} * ${name}`)?.value;
const statusOf = async (secret = 'app') =>
  (await v.copies(secret)).find((copy) => copy.store_name === 'shop')?.sync_status;
const writes = () => gitlab.requests.filter((line) => /^(?:POST|PUT|DELETE)/.test(line));
/** A person at GitLab. */
const editThere = (value: string, name = 'TOKEN') => {
  const at = `${PROJECT} * ${name}`;
  const { description = null } = gitlab.variables.get(at) ?? {};
  gitlab.variables.set(at, { value, description, masked: false, raw: true });
};
/** Copies are compared with the store every few minutes. */
const waitForCheck = () => v.http.vault.clock.advance(HOUR_MS);

describe('the copies of a secret', () => {
  it('end with its value, and come back with it', async () => {
    await associate();
    expect(valueOf()).toBe('first-value');
    await v.ask('DELETE /v1/secret/data/app');
    await expect.poll(() => valueOf()).toBeUndefined();
    await expect.poll(() => statusOf()).toBe('UNSYNCED');
    await v.ask('POST /v1/secret/undelete/app', { versions: [1] });
    await expect.poll(() => valueOf()).toBe('first-value');
  });

  it('are replaced with a secret that has leaked', async () => {
    await associate();
    const secret = { mount: 'secret', path: 'app' };
    const settings = { fields: { items: ['TOKEN'] }, rotationPeriodMs: 30 * 24 * HOUR_MS };
    await v.http.vault.call('kv.putRotation', { ...secret, ...settings });
    await v.http.vault.call('kv.runRotation', { ...secret, leaked: true });
    const { data } = await v.http.vault.call('kv.get', secret);
    const { TOKEN: value } = parsed(data) as { readonly TOKEN: string };
    expect(value).not.toBe('first-value');
    await expect.poll(() => valueOf()).toBe(value);
  });

  it('follow the source of a link, and end when its owner withdraws it', async () => {
    const source = { mount: 'secret', path: 'shared', to: ['app'] };
    await v.put('shared', { KEY: 'shared-value' });
    await v.http.vault.call('kv.allowLink', source);
    await v.ask('POST /v1/secret/data/app', { links: { TOKEN: 'shared#KEY' } });
    await associate();
    expect(valueOf()).toBe('shared-value');
    await v.put('shared', { KEY: 'second-value' });
    await expect.poll(() => valueOf()).toBe('second-value');
    await v.http.vault.call('kv.withdrawLink', source);
    await expect.poll(() => valueOf()).toBeUndefined();
  });

  it('follow a new version, a rollback and a move', async () => {
    await associate();
    await v.put('app', { TOKEN: 'second-value' });
    await expect.poll(() => valueOf()).toBe('second-value');
    await v.http.vault.call('kv.rollback', { mount: 'secret', path: 'app', version: 1 });
    await expect.poll(() => valueOf()).toBe('first-value');
    const to = 'secret/team/app';
    await v.http.vault.call('kv.move', { mount: 'secret', path: 'app', to });
    await v.put('team/app', { TOKEN: 'after-the-move' });
    await expect.poll(() => valueOf()).toBe('after-the-move');
    expect(gitlab.variables.size).toBe(1);
  });

  it('show in the drift of the secret which version they have', async () => {
    await associate();
    const drift = async () => (await v.http.vault.call('drift.get', { path: 'secret/app' })).copies;
    const copy = { destination: DESTINATION, syncStatus: 'SYNCED', lagging: false };
    expect(await drift()).toEqual([{ ...copy, version: 1 }]);
    gitlab.fault = () => ({ status: 500 });
    await v.put('app', { TOKEN: 'second-value' });
    expect(await drift()).toMatchObject([{ version: 1, lagging: true }]);
    gitlab.fault = undefined;
    await expect.poll(drift).toEqual([{ ...copy, version: 2 }]);
  });

  it('cost no request when a new version changes nothing for them', async () => {
    await v.put('app', { TOKEN: 'first-value', NAME: 'long-enough' });
    await associate();
    const before = writes().length;
    await v.put('app', { TOKEN: 'first-value', NAME: 'another-name' });
    await expect.poll(() => valueOf('NAME')).toBe('another-name');
    expect(writes().slice(before)).toEqual([`PUT /api/v4/projects/acme%2Fshop/variables/NAME`]);
    await expect
      .poll(async () => (await v.copies('app')).map((one) => one.version))
      .toEqual([3, 2]);
  });

  it('lose the fields that the secret loses', async () => {
    await v.put('app', { TOKEN: 'first-value', OLD: 'to-be-removed' });
    await associate();
    expect(valueOf('OLD')).toBe('to-be-removed');
    await v.put('app', { TOKEN: 'first-value' });
    await expect.poll(() => valueOf('OLD')).toBeUndefined();
    expect(valueOf()).toBe('first-value');
  });

  it('are awaited by a prune of their association and its destination', async () => {
    await associate();
    await v.ask('POST /v1/sys/sync/config', { disabled: true });
    const blocks = (await config(v.http.vault, 'export')).out.split('\n\n');
    const file = blocks.filter((block) => !block.includes('sys/sync/destinations')).join('\n\n');
    let attempts = 0;
    const before = async (operation: string) => {
      if (operation === 'sync.deleteDestination' && ++attempts === 2)
        await v.ask('POST /v1/sys/sync/config', { disabled: false });
    };
    const pruned = await config(v.http.vault, 'apply --yes --prune', file, { before });
    expect(pruned.status, `after ${pruned.out}`).toBe(0);
    expect(attempts).toBeGreaterThan(1);
    expect(valueOf()).toBeUndefined();
  });

  it('end with the association, the destination, the mount or the namespace', async () => {
    await associate();
    await v.ask(`POST ${AT}/associations/remove`, { mount: 'secret', secret_name: 'app' });
    await expect.poll(() => v.copies('app')).toEqual([]);
    expect(valueOf()).toBeUndefined();

    await associate();
    expect((await v.ask(`DELETE ${AT}`)).status).toBe(400);
    expect((await v.ask(`DELETE ${AT}?purge=true`)).status).toBe(204);
    await expect.poll(() => valueOf()).toBeUndefined();
    await expect.poll(async () => (await v.ask(`GET ${AT}`)).status).toBe(404);

    await connect();
    await associate();
    expect(valueOf()).toBe('first-value');
    await v.ask('DELETE /v1/sys/mounts/secret');
    await expect.poll(() => valueOf()).toBeUndefined();

    await v.ask('POST /v1/sys/namespaces/team');
    const inTeam = { 'x-vault-namespace': 'team' };
    await v.ask('POST /v1/sys/mounts/kv', { type: 'kv-v2' }, inTeam);
    await v.ask('POST /v1/kv/data/app', { data: { TOKEN: 'of-the-team' } }, inTeam);
    await connect({}, AT, inTeam);
    const secret = { mount: 'kv', secret_name: 'app' };
    await v.ask(`POST ${AT}/associations/set`, secret, inTeam);
    await expect.poll(() => valueOf()).toBe('of-the-team');
    await v.ask('DELETE /v1/sys/namespaces/team');
    await expect.poll(() => valueOf()).toBeUndefined();
    const left = async () =>
      (await v.ask('LIST /v1/sys/sync/destinations')).json.data.total_destinations;
    await expect.poll(left).toBe(1);
  });

  it('of an idle tenant are checked and updated by a new leader', async () => {
    const { vault } = v.http;
    const inTeam = { 'x-vault-namespace': 'team' };
    await addTenant(vault, 'team');
    await connect({ restore_copies: true }, AT, inTeam);
    await v.ask(`POST ${AT}/associations/set`, { mount: 'kv', secret_name: 'db' }, inTeam);
    await expect.poll(() => valueOf('a')).toBe('b');
    await vault.vault.stop();
    gitlab.variables.clear();
    vault.other.start();
    vault.other.lead();
    const checked = () => {
      waitForCheck();
      return valueOf('a');
    };
    await expect.poll(checked).toBe('b');
    const secret = { mount: 'kv', path: 'db', data: utf8Bytes('{"a":"changed"}') };
    await vault.callOther('kv.put', secret, { namespace: 'team' });
    await expect.poll(() => valueOf('a')).toBe('changed');
  });

  it('can stay at the store when the vault forgets them', async () => {
    await associate();
    await v.ask(`DELETE ${AT}?keep_copies=true`);
    await expect.poll(async () => (await v.ask(`GET ${AT}`)).status).toBe(404);
    expect(valueOf()).toBe('first-value');
  });
});

describe('a secret of the same name that somebody else created', () => {
  it('is left alone until a person takes it over', async () => {
    editThere('of-somebody-else');
    const { json } = await associate();
    const [told] = Object.values(json.data.associated_secrets);
    expect(told).toMatchObject({ sync_status: 'CONFLICT', version: 0 });
    await v.put('app', { TOKEN: 'second-value' });
    waitForCheck();
    expect(await v.put('app', { TOKEN: 'third-value' })).toMatchObject({ status: 200 });
    await associate();
    expect(valueOf()).toBe('of-somebody-else');
    await associate('app', { take_over: true });
    expect(valueOf()).toBe('third-value');
    expect(await statusOf()).toBe('SYNCED');
  });

  it('is not deleted with the association', async () => {
    editThere('of-somebody-else');
    await associate();
    await v.ask(`POST ${AT}/associations/remove`, { mount: 'secret', secret_name: 'app' });
    await expect.poll(() => v.copies('app')).toEqual([]);
    expect(valueOf()).toBe('of-somebody-else');
  });

  it('may be the copy of another secret', async () => {
    await v.put('other', { TOKEN: 'of-the-other' });
    await associate();
    await associate('other');
    expect(await statusOf('other')).toBe('CONFLICT');
    expect(valueOf()).toBe('first-value');
  });
});

describe('a copy that others change', () => {
  it('is reported, and restored on request', async () => {
    await associate();
    editThere('edited');
    waitForCheck();
    await expect.poll(() => statusOf()).toBe('CHANGED_BY_OTHERS');
    expect(valueOf()).toBe('edited');
    await associate();
    expect(valueOf()).toBe('first-value');
    expect(await statusOf()).toBe('SYNCED');
  });

  it('is restored by itself if the destination says so', async () => {
    await connect({ restore_copies: true });
    await associate();
    editThere('edited');
    waitForCheck();
    await expect.poll(() => valueOf()).toBe('first-value');
    gitlab.variables.clear();
    waitForCheck();
    await expect.poll(() => valueOf()).toBe('first-value');
  });
});

describe('a store with problems', () => {
  it('gets the copies later, and is not called for as long as it requests', async () => {
    await associate();
    let refusals = 0;
    const headers = { 'retry-after': '120' };
    gitlab.fault = () => (refusals++ === 0 ? { status: 429, headers } : undefined);
    const { clock } = v.http.vault;
    await v.put('app', { TOKEN: 'second-value' });
    await expect.poll(() => refusals).toBe(1);
    const fromMs = clock.nowMs;
    await expect.poll(() => refusals, { timeout: 20_000 }).toBeGreaterThan(1);
    expect(clock.nowMs - fromMs).toBeGreaterThan(110_000);
    await expect.poll(() => valueOf()).toBe('second-value');
  });

  it('does not lose copies when it sends half an answer, and delays no other store', async () => {
    await associate();
    const json = { key: 'TOKEN', value: 'first-value', description: null };
    gitlab.fault = () => ({ status: 200, json, isHalf: true });
    const other = await startGitlabVariables([PROJECT]);
    try {
      await connect({ endpoint: other.url }, '/v1/sys/sync/destinations/gitlab/other');
      await v.associate('gitlab/other', 'app');
      await v.put('app', { TOKEN: 'second-value' });
      await expect
        .poll(() => other.variables.get(`${PROJECT} * TOKEN`)?.value)
        .toBe('second-value');
      await expect.poll(() => statusOf()).toBe('EXTERNAL_SERVICE_ERROR');
      expect(valueOf()).toBe('first-value');
      gitlab.fault = undefined;
      await expect.poll(() => valueOf(), { timeout: 20_000 }).toBe('second-value');
    } finally {
      await other[Symbol.asyncDispose]();
    }
  });

  it('is tried again at once when its credentials were corrected', async () => {
    await connect({ access_token: 'wrong' });
    await associate();
    const [told] = await v.copies('app');
    expect(told).toMatchObject({ sync_status: 'CLIENT_SIDE_ERROR' });
    expect(told?.reason).toContain('GitLab responded with status 401');
    await connect();
    await expect.poll(() => valueOf()).toBe('first-value');
  });

  it('has each copy once after the leader has failed while it wrote', async () => {
    const written = new Promise<void>((resolve) => {
      gitlab.fault = async (line) => {
        if (!line.startsWith('POST')) return undefined;
        // The request arrives, and its sender is gone before the answer.
        gitlab.fault = undefined;
        v.http.vault.set.leader = false;
        resolve();
        return undefined;
      };
    });
    void associate().catch(() => undefined);
    await written;
    const { other, set } = v.http.vault;
    await expect.poll(() => valueOf()).toBe('first-value');
    await v.http.vault.vault.stop();
    other.start();
    set.leader = true;
    await expect.poll(() => statusOf(), { timeout: 20_000 }).toBe('SYNCED');
    expect(writes()).toHaveLength(1);
  });
});

describe('the rights for copies', () => {
  const policy = `
    path "sys/sync/*" { capabilities = ["create", "read", "update", "delete", "list", "patch"] }
    path "secret/data/mine" { capabilities = ["read"] }`;

  it('do not let people send away what they may not read', async () => {
    const token = await v.http.vault.tokenWith(policy);
    const asThem = { 'x-vault-token': token };
    await v.put('mine', { MINE: 'may-be-read' });
    const set = (secret_name: string) =>
      v.ask(`POST ${AT}/associations/set`, { mount: 'secret', secret_name }, asThem);
    expect((await set('app')).status).toBe(403);
    expect((await set('mine')).status).toBe(200);
    // Another place would get the copies that somebody else has set up.
    await associate();
    const moved = await connect({ project_id: 'acme/other' }, AT, asThem);
    expect(moved.status).toBe(400);
    expect(moved.json.errors[0]).toContain('remove its associations first');
  });

  it('do not let people send the credentials of others to a server of their own', async () => {
    const changed = await v.ask(`POST ${AT}`, { endpoint: 'https://elsewhere.example.com' });
    expect(changed.status).toBe(400);
    expect(changed.json.errors[0]).toContain('access_token is missing');
    const { text } = await v.ask(`GET ${AT}`);
    expect(text).toContain('*****');
    expect(text).not.toContain(gitlab.token);
    expect(JSON.stringify(v.http.vault.audit)).not.toContain(gitlab.token);
  });
});

describe('a test of settings', () => {
  it('writes nothing, and sends a stored credential to no other server', async () => {
    const other = await startGitlabVariables([PROJECT]);
    try {
      const tried = async (settings: object) =>
        (await v.ask(`POST ${AT}/test`, settings)).json?.errors?.[0] ?? 'works';
      expect(await tried({})).toBe('works');
      expect(await tried({ access_token: 'wrong' })).toContain('GitLab responded with status 401');
      expect(await tried({ project_id: 'acme/none' })).toContain(
        'GitLab responded with status 404',
      );
      expect(await tried({ endpoint: other.url })).toContain('access_token is missing');
      expect([writes(), other.requests]).toEqual([[], []]);
      await associate();
      expect(valueOf()).toBe('first-value');
    } finally {
      await other[Symbol.asyncDispose]();
    }
  });
});

it('all destinations are listed with the worst state of their copies', async () => {
  const states = async () => (await v.ask('GET /v1/sys/sync/states')).json.data.destinations;
  const shop = { type: 'gitlab', name: 'shop', purging: false };
  expect(await states()).toEqual([{ ...shop, secrets: 0, troubled: 0, sync_status: '' }]);
  editThere('of-somebody-else', 'NAME');
  await v.put('other', { NAME: 'of-the-other' });
  await associate();
  await associate('other');
  expect(await states()).toEqual([
    {
      ...shop,
      secrets: 2,
      troubled: 1,
      sync_status: 'CONFLICT',
      reason: expect.stringContaining('NAME'),
    },
  ]);
});
