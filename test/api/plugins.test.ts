import { readFileSync } from 'node:fs';
import { request as httpsRequest } from 'node:https';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { connect, type StrongroomClient } from '../../src/client/index.ts';
import type { Payload } from '../../src/lib/index.ts';
import {
  type AnyMethod,
  anyMethods,
  decodeMessage,
  encodeMessage,
  learnOperations,
} from '../../src/lib/wire/index.ts';
import { run } from '../cli/fake-io.ts';
import { reminders } from '../harness/reminders.ts';
import { riddle } from '../harness/riddle.ts';
import { tally } from '../harness/tally.ts';
import { startVault, type VaultFixture } from '../harness/vault.ts';
import { carried } from './carried.ts';
import type { FakeVault } from './fake-vault.ts';
import { ApiFixture } from './fixture.ts';

// Tests an engine and an auth method that aren't in the protocol files, over all protocols.
const plugins = [reminders(), riddle(), tally()];
const operations = plugins.flatMap((one) => one.operations);
const reminder = { mount: 'later', path: 'plants', text: 'water them', atMs: 4_102_444_800_000 };
const place = { mount: 'later', path: 'plants' };
const guess = { mount: 'gate', name: 'sphinx', answer: 'ink' };

let v: VaultFixture;
let api: ApiFixture;
let client: StrongroomClient;

beforeAll(async () => {
  v = await startVault({ plugins });
  await learnOperations(v.vault.operations.values());
  api = await ApiFixture.start({}, { vault: v.vault as unknown as FakeVault });
  client = await connect({
    addresses: [api.address],
    ca: api.identity.ca,
    token: v.rootToken,
    operations,
  });
});
afterAll(async () => {
  await client.close();
  await api[Symbol.asyncDispose]();
  await v[Symbol.asyncDispose]();
});

/** The command line, with the client behind it. */
const cli = async (line: string, token?: string) => {
  const ask = (operation: string) => (payload: Payload) =>
    client.call(operation, payload, token === undefined ? {} : { token });
  const answers = Object.fromEntries([...anyMethods.keys()].map((name) => [name, ask(name)]));
  const { status, out, err } = await run(line.split(' '), answers, {
    env: { STRONGROOM_TOKEN: 'any', STRONGROOM_ADDR: api.address },
  });
  if (status !== 0) throw new Error(err);
  return out;
};

/** One unary call, as any gRPC client sends it. */
async function unary(operation: string, request: Payload, token?: string): Promise<Payload> {
  const method = anyMethods.get(operation) as AnyMethod;
  const metadata = token === undefined ? {} : { authorization: `Bearer ${token}` };
  const bytes = encodeMessage(method.request, request);
  return decodeMessage(method.response, await api.call(method.path, bytes, metadata).answer);
}

/** A request as clients of Vault's HTTP API send it. */
function http(method: string, path: string, body: object, token?: string): Promise<Payload> {
  return new Promise((resolve, reject) => {
    const headers = token === undefined ? {} : { 'X-Vault-Token': token };
    const url = `https://${api.address}/v1/${path}`;
    const asked = httpsRequest(url, { method, headers, ca: api.identity.ca }, (answer) => {
      const parts: Buffer[] = [];
      answer.on('data', (part: Buffer) => parts.push(part));
      answer.on('end', () =>
        resolve(JSON.parse(Buffer.concat(parts).toString() || '{}') as Payload),
      );
    });
    asked.on('error', reject);
    asked.end(method === 'GET' ? undefined : JSON.stringify(body));
  });
}

describe('third-party plug-ins', () => {
  it('are mounted by the command line like built-in ones', async () => {
    expect(await cli('secrets enable reminders --path later')).toContain('later/');
    await client.call('namespace.enableAuth', { path: 'gate', type: 'riddle' });
    expect(await cli('secrets list')).toContain('reminders');
  });

  it('serve unary calls and the pipelined stream of the client alike', async () => {
    await unary('reminders.set', reminder, v.rootToken);
    expect(await client.call('reminders.get' as string, place)).toMatchObject({
      text: 'water them',
      revision: v.store.revision,
    });
    await client.call('reminders.set' as string, { ...reminder, text: 'or buy new ones' });
    const answer = await unary('reminders.get', place, v.rootToken);
    expect(answer).toMatchObject({ text: 'or buy new ones' });
    // An optional field that is missing differs from an empty one.
    expect(answer['mark']).toBeUndefined();
  });

  it('can log a client in without a token, and issue one that works everywhere', async () => {
    const rule = 'path "later/reminders/*" { capabilities = ["read"] }';
    await client.call('policy.put', { name: 'gardener', policy: rule });
    await client.call('riddle.set' as string, { ...guess, policies: ['gardener'] });
    await using stranger = await connect({ addresses: [api.address], ca: api.identity.ca });
    const answers = [
      await unary('riddle.login', guess),
      await stranger.call('riddle.login' as string, guess),
    ];
    for (const answer of answers) {
      const token = String(answer['token']);
      expect(await client.call('reminders.get' as string, place, { token })).toHaveProperty('text');
      expect(await cli('token lookup', token)).toContain('riddle-sphinx');
    }
    await expect(
      stranger.call('riddle.login' as string, { ...guess, answer: 'tea' }),
    ).rejects.toMatchObject({ code: 'auth.wrong-credentials' });
  });

  it('are served over HTTP too, where a login answers as all do', async () => {
    const answer = await http('POST', 'auth/gate/login', { name: 'sphinx', answer: 'ink' });
    const { client_token: token } = answer['auth'] as { readonly client_token: string };
    const read = await http('GET', 'later/reminders/plants', {}, token);
    expect(read).toMatchObject({ data: { text: 'or buy new ones' } });
    expect(v.vault.mountOf('', 'later/reminders/plants')).toEqual({
      mount: 'later',
      type: 'reminders',
    });
  });

  it('report failures with their own codes', async () => {
    const nothing = { ...reminder, text: '' };
    await expect(client.call('reminders.set' as string, nothing)).rejects.toMatchObject({
      code: 'reminders.empty',
    });
  });

  it('are written as the manual shows it', async () => {
    const [, shown = ''] =
      /```ts\n([^]*?)```/.exec(readFileSync('docs/contributing/write-a-plugin.md', 'utf8')) ?? [];
    const own = readFileSync('test/harness/tally.ts', 'utf8');
    expect(shown.replace('../../../vault/', '../../src/vault/')).toBe(own);
    await cli('secrets enable tally');
    await http('PUT', 'tally/count/visits', { count: 1 }, v.rootToken);
    await client.call('tally.add' as string, { mount: 'tally', name: 'visits' });
    const read = await http('GET', 'tally/count/visits', {}, v.rootToken);
    expect(read).toMatchObject({ data: { count: 2 } });
  });

  it('refuse undeclared fields like all others', async () => {
    const bytes = Buffer.from([0x7a, 1, 0]);
    const method = anyMethods.get('reminders.get') as AnyMethod;
    const call = api.call(method.path, bytes, { authorization: `Bearer ${v.rootToken}` });
    await expect(call.answer).rejects.toThrow('cannot be read');
  });

  it('have their requests carried from node to node', () => {
    const request = {
      operation: 'reminders.set',
      namespace: '',
      token: 'any',
      payload: reminder,
      requestId: undefined,
      requestAgeMs: 0,
      consistency: undefined,
      correlationId: 'one',
      remoteAddress: '192.0.2.1:5',
    };
    expect(carried(request)).toEqual(request);
  });
});
