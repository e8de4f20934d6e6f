import { afterEach, beforeEach, expect, it } from 'vitest';
import { StrongroomError } from '../../../../src/lib/index.ts';
import { userpass } from '../../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { riddle } from '../../../harness/riddle.ts';

const stale = { 'x-vault-token': '', 'x-strongroom-consistency': 'eventual' };
const sphinx = { name: 'sphinx', answer: 'a river' };
let http: HttpVault;
const login = (body: object = sphinx, headers: Readonly<Record<string, string>> = stale) =>
  http.ask('POST /v1/auth/gate/login', body, headers);

beforeEach(async () => {
  http = await startHttpVault([riddle(), userpass()]);
  const { vault } = http;
  const policy = 'path "secret/data/a" { capabilities = ["read"] }';
  await http.ask('POST /v1/sys/policies/acl/a', { policy });
  await http.ask('POST /v1/secret/data/a', { data: { b: 'c' } });
  await http.ask('POST /v1/sys/auth/gate', { type: 'riddle', config: { token_type: 'batch' } });
  await http.ask('POST /v1/auth/gate/riddle/sphinx', { answer: 'a river', policies: 'a' });
  // Creates the entity, and counts it for this month.
  await login();
  vault.set.leader = false;
  vault.set.forward = async (request) => {
    const { cutOff } = vault.set;
    Object.assign(vault.set, { leader: true, cutOff: false });
    return await vault.other.handle(request).finally(() => {
      Object.assign(vault.set, { leader: false, cutOff });
    });
  };
  vault.forwarded.length = 0;
  vault.proposals.length = 0;
  vault.audit.length = 0;
});
afterEach(() => http[Symbol.asyncDispose]());

it('a login that changes nothing needs no leader, if the client accepts the state of the node', async () => {
  const { json } = await login();
  expect(json.auth).toMatchObject({ token_type: 'batch', policies: ['a', 'default'] });
  const headers = { ...stale, 'x-vault-token': json.auth.client_token };
  expect((await http.ask('GET /v1/secret/data/a', undefined, headers)).status).toBe(200);
  expect(http.vault.forwarded).toEqual([]);
  expect(http.vault.proposals).toEqual([]);
  const records = http.vault.audit.filter(({ fields }) => fields['operation'] === 'riddle.login');
  expect(records.map(({ type }) => type)).toEqual(['request', 'response']);
});

it('the leader decides for clients that want the latest state, or if this node may be behind', async () => {
  expect((await login(sphinx, { 'x-vault-token': '' })).status).toBe(200);
  expect(http.vault.forwarded).toHaveLength(1);
  http.vault.set.cutOff = true;
  expect((await login()).status).toBe(200);
  expect(http.vault.forwarded).toHaveLength(2);
});

it('a leader without a majority issues no batch token, although that would store nothing', async () => {
  Object.assign(http.vault.set, { leader: true, cutOff: true });
  expect((await login(sphinx, { 'x-vault-token': '' })).status).toBe(503);
  expect(http.vault.proposals).toEqual([]);
});

it('the leader decides a login while a jump of the clock is undecided on this node', async () => {
  const { clock, set } = http.vault;
  clock.undecided = { aheadMs: 60_000, sinceMs: clock.nowMs };
  set.forward = () => Promise.reject(new StrongroomError('raft.no-leader', 'No leader'));
  expect((await login()).status).toBe(503);
});

it('only the leader refuses a login, and records that', async () => {
  expect((await login({ ...sphinx, answer: 'a stone' })).status).toBe(400);
  expect(http.vault.forwarded).toHaveLength(1);
  const errors = http.vault.audit.map(({ fields }) => fields['error']);
  expect(errors).toEqual(['auth.wrong-credentials', 'auth.wrong-credentials']);
});

it('a new entity or a token that is stored needs the leader', async () => {
  http.vault.set.leader = true;
  await http.ask('POST /v1/auth/gate/riddle/giant', { answer: 'a hill', policies: 'a' });
  http.vault.set.leader = false;
  expect((await login({ name: 'giant', answer: 'a hill' })).status).toBe(200);
  expect(http.vault.forwarded).toHaveLength(1);

  http.vault.set.leader = true;
  await http.ask('POST /v1/sys/auth/gate/tune', { token_type: 'service' });
  http.vault.set.leader = false;
  for (const count of [2, 3]) {
    expect((await login()).json.auth.token_type).toBe('service');
    expect(http.vault.forwarded).toHaveLength(count);
  }
});

it('passwords are always checked by the leader, which counts the wrong ones', async () => {
  http.vault.set.leader = true;
  await http.ask('POST /v1/sys/auth/up', { type: 'userpass', config: { token_type: 'batch' } });
  await http.ask('POST /v1/auth/up/users/ana', { password: 'correct horse' });
  const enter = () => http.ask('POST /v1/auth/up/login/ana', { password: 'correct horse' }, stale);
  expect((await enter()).status).toBe(200);
  http.vault.set.leader = false;
  expect((await enter()).status).toBe(200);
  expect(http.vault.forwarded).toHaveLength(1);
});

it('the leader decides if the client asks for its state', async () => {
  for (const consistency of [
    { kind: 'linearizable' },
    { kind: 'eventual', toLeader: 'always' },
  ] as const) {
    http.vault.forwarded.length = 0;
    await http.vault.call(
      'riddle.login',
      { mount: 'gate', ...sphinx },
      { token: undefined, consistency },
    );
    expect(http.vault.forwarded).toHaveLength(1);
  }
});
