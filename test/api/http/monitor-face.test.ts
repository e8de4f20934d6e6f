import { afterAll, beforeAll, expect, it } from 'vitest';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import type { FakeVault } from '../fake-vault.ts';
import { ApiFixture, aLeader } from '../fixture.ts';

let v: VaultFixture;
let api: ApiFixture;
beforeAll(async () => {
  v = await startVault();
  api = await ApiFixture.start({}, { vault: v.vault as unknown as FakeVault, plaintext: true });
});
afterAll(async () => {
  await api[Symbol.asyncDispose]();
  await v[Symbol.asyncDispose]();
});

const rule = (more = '') => `path "sys/monitor" { capabilities = ["read"${more}] }`;
const watch = (token: string, query = '') =>
  fetch(`http://${api.address}/v1/sys/monitor${query}`, { headers: { 'x-vault-token': token } });

it("a node's log is streamed as long as the reader has the right to it", async () => {
  const token = await v.tokenWith(rule(', "sudo"'));
  const answer = await watch(token, '?log_level=debug');
  expect([answer.status, answer.headers.get('content-type')]).toEqual([
    200,
    'application/x-ndjson',
  ]);
  const lines = answer.body?.pipeThrough(new TextDecoderStream()).getReader();
  const { tail } = v.logLevels;
  tail.add('debug', '{"message":"one"}\n');
  tail.add('info', '{"message":"two"}\n');
  let text = '';
  while (!text.includes('two')) text += (await lines?.read())?.value ?? '';
  expect(text).toBe('{"message":"one"}\n{"message":"two"}\n');
  await v.call('token.revoke', { token });
  tail.add('info', '{"message":"three"}\n');
  // Lines that are logged before the next request may still arrive.
  while ((await lines?.read())?.done === false);
});

it('the log stream needs sudo and a valid level', async () => {
  expect((await watch(await v.tokenWith(rule()))).status).toBe(403);
  expect((await watch('nobody')).status).toBe(403);
  for (const query of ['?log_level=loud', '?log_format=xml'])
    expect((await watch(v.rootToken, query)).status).toBe(400);
});

it('a follower streams its own log, even if forwarding is switched off', async () => {
  const vault = v.vault as unknown as FakeVault;
  const facts = () => ({ ...aLeader, isLeader: false });
  await using follower = await ApiFixture.start({}, { vault, plaintext: true, facts });
  const answer = await fetch(`http://${follower.address}/v1/sys/monitor`, {
    headers: { 'x-vault-token': v.rootToken, 'x-vault-no-request-forwarding': 'true' },
    redirect: 'manual',
  });
  expect(answer.status).toBe(200);
  await answer.body?.cancel();
});
