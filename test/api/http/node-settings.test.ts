import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault();
});
afterAll(() => http[Symbol.asyncDispose]());

it('a node reports its configuration with the field names of Vault', async () => {
  const { json } = await http.ask('GET /v1/sys/config/state/sanitized');
  expect(json.data).toMatchObject({
    api_addr: 'https://n1:8200',
    listeners: [{ type: 'tcp', config: { address: '0.0.0.0:8200', tls_disable: false } }],
    seals: [{ type: 'pkcs11', name: 'hsm', disabled: false }],
    settings: { 'raft.tickMs': '50' },
  });
});

describe('the log of a node', () => {
  const levels = async (at = '') => (await http.ask(`GET /v1/sys/loggers${at}`)).json.data;

  it('changes its level, as a whole or for one part, until it is reset', async () => {
    expect(await levels()).toEqual({ node: 'info' });
    expect((await http.ask('POST /v1/sys/loggers', { level: 'trace' })).status).toBe(204);
    expect(await levels()).toEqual({ node: 'debug' });
    expect((await http.ask('PUT /v1/sys/loggers/node', { level: 'WARN' })).status).toBe(204);
    expect(await levels('/node')).toEqual({ node: 'warn' });
    expect((await http.ask('DELETE /v1/sys/loggers/node')).status).toBe(204);
    expect(await levels()).toEqual({ node: 'info' });
    await http.ask('POST /v1/sys/loggers', { level: 'error' });
    expect((await http.ask('DELETE /v1/sys/loggers')).status).toBe(204);
    expect(await levels()).toEqual({ node: 'info' });
  });

  it.each([
    ['POST /v1/sys/loggers', { level: 'loud' }, 'invalid level provided'],
    ['POST /v1/sys/loggers', {}, 'level is required'],
    ['POST /v1/sys/loggers/none', { level: 'info' }, 'logger "none" not found'],
    ['GET /v1/sys/loggers/none', undefined, 'logger "none" not found'],
    ['DELETE /v1/sys/loggers/none', undefined, 'logger "none" not found'],
  ])('refuses %s %j', async (line, body, why) => {
    const { status, json } = await http.ask(line, body);
    expect([status, json.errors.join()]).toEqual([400, expect.stringContaining(why)]);
  });

  it('can only be changed with sudo', async () => {
    const rule = (more: string) =>
      `path "sys/loggers*" { capabilities = ["read", "update"${more}] }`;
    const status = async (policy: string) => {
      const by = { 'x-vault-token': await http.vault.tokenWith(policy) };
      return (await http.ask('POST /v1/sys/loggers/node', { level: 'info' }, by)).status;
    };
    expect([await status(rule('')), await status(rule(', "sudo"'))]).toEqual([403, 204]);
  });
});
