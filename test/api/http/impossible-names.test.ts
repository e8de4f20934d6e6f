import { afterAll, beforeAll, expect, it } from 'vitest';
import { allPlugins } from '../../../src/server/plugins.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const METHODS: Readonly<Record<string, string>> = { read: 'GET', update: 'POST', delete: 'DELETE' };
const engines = allPlugins().filter(({ kind, type }) => kind === 'secrets' && type !== 'kv');

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(engines);
  for (const { type } of engines) await http.ask(`POST /v1/sys/mounts/${type}`, { type });
});
afterAll(() => http[Symbol.asyncDispose]());

it('no engine has a path for a name with a blank', async () => {
  const lines = engines.flatMap(({ type, operations }) =>
    operations.flatMap(({ capability, pathTemplate }) => {
      const [, inside] = /^\{mount\}\/([\w/-]+)\/\{(?:name|role)\}$/.exec(pathTemplate) ?? [];
      const method = METHODS[capability];
      return inside && method ? [`${method} /v1/${type}/${inside}/NOT%20REAL`] : [];
    }),
  );
  expect(lines).toContain('GET /v1/database/creds/NOT%20REAL');
  const others: string[] = [];
  for (const line of lines) {
    const { status } = await http.ask(line);
    if (status !== 404) others.push(`${line}: ${status}`);
  }
  expect(others).toEqual([]);
});

it('a name that a role could have is an unknown role', async () => {
  expect(await http.ask('GET /v1/database/creds/not-real')).toMatchObject({
    status: 400,
    json: { errors: ['unknown role: not-real'] },
  });
  expect((await http.ask('DELETE /v1/database/roles/not-real')).status).toBe(204);
});

it('a new role with such a name is refused with the rule for names', async () => {
  const { status, text } = await http.ask('POST /v1/database/roles/NOT%20REAL', { db_name: 'a' });
  expect([status, text]).toEqual([400, expect.stringContaining('1 to 128 letters')]);
});

it('a caller without the right learns nothing about the path', async () => {
  const headers = { 'x-vault-token': await http.vault.tokenWith('# Nothing') };
  expect((await http.ask('GET /v1/database/creds/NOT%20REAL', undefined, headers)).status).toBe(
    403,
  );
});
