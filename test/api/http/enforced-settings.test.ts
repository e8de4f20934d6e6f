import { readdirSync, readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { allPlugins, plugins } from '../../../src/server/plugins.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

/** A wrong login for each auth method that can lock a name out. */
const WRONG_LOGINS: Readonly<Record<string, readonly [path: string, body: object]>> = {
  approle: ['login', { role_id: 'shop', secret_id: 'wrong' }],
  userpass: ['login/ana', { password: 'wrong' }],
  ldap: ['login/ana', { password: 'wrong' }],
};

const methods = plugins().filter(({ kind }) => kind === 'auth');
const nobody = { 'x-vault-token': '' };
let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(methods);
});
afterAll(() => http[Symbol.asyncDispose]());

/** Mounts AppRole with a role, and returns a function that logs in with its secret id or another one. */
async function approleAt(mount: string, role: object = {}) {
  await http.ask(`POST /v1/sys/auth/${mount}`, { type: 'approle' });
  const at = `POST /v1/auth/${mount}/role/shop`;
  await http.ask(at, role);
  await http.ask(`${at}/role-id`, { role_id: 'Shop' });
  await http.ask(`${at}/custom-secret-id`, { secret_id: 'right' });
  return (secret_id = 'right') =>
    http.ask(`POST /v1/auth/${mount}/login`, { role_id: 'Shop', secret_id }, nobody);
}

describe('a lockout rule', () => {
  const rule = { user_lockout_config: { lockout_threshold: 2 } };

  it.each(methods.map(({ type }) => type))('is enforced or refused by %s', async (type) => {
    await http.ask(`POST /v1/sys/auth/${type}`, { type });
    const tuned = await http.ask(`POST /v1/sys/auth/${type}/tune`, rule);
    const created = await http.ask(`POST /v1/sys/auth/new-${type}`, { type, config: rule });
    const [path, body] = WRONG_LOGINS[type] ?? [];
    const status = path === undefined ? 400 : 204;
    expect([tuned.status, created.status]).toEqual([status, status]);
    const failures: boolean[] = [];
    for (let tries = 0; tries < 3 && path !== undefined; tries++) {
      const { text } = await http.ask(`POST /v1/auth/${type}/${path}`, body, nobody);
      failures.push(text.includes('too many logins failed'));
    }
    expect(failures).toEqual(path === undefined ? [] : [false, false, true]);
  });

  it('locks a role id of AppRole for the right secret id too, until it is unlocked', async () => {
    const login = await approleAt('locking');
    await http.ask('POST /v1/sys/auth/locking/tune', rule);
    for (const wrong of ['a', 'b']) expect((await login(wrong)).status).toBe(400);
    expect((await login()).status).toBe(403);
    await http.ask('POST /v1/sys/locked-users/locking/unlock/Shop');
    expect((await login()).status).toBe(200);
  });

  it('sends logins of AppRole to the leader, which alone knows all failures', async () => {
    await (await approleAt('near', { token_type: 'batch' }))();
    const atFollower = async () => {
      const request = { mount: 'near', roleId: 'Shop', secretId: 'right' };
      const options = { token: undefined, consistency: { kind: 'eventual' } } as const;
      http.vault.set.leader = false;
      try {
        return Object.keys(await http.vault.call('approle.login', request, options));
      } finally {
        http.vault.set.leader = true;
      }
    };
    expect(await atFollower()).toContain('token');
    await http.ask('POST /v1/sys/auth/near/tune', rule);
    expect(await atFollower()).toEqual(['forwarded']);
  });

  it('applies to AppRole only once it is switched on', async () => {
    const login = await approleAt('fleet');
    const afterFailures = async () => {
      for (let tries = 0; tries < 5; tries++) await login('outdated');
      return (await login()).status;
    };
    expect(await afterFailures()).toBe(200);
    await http.ask('POST /v1/sys/auth/fleet/tune', {
      user_lockout_config: { lockout_disable: false },
    });
    expect(await afterFailures()).toBe(403);
  });
});

it.each([
  ['service', 'batch', 'service'],
  ['batch', 'service', 'batch'],
  ['default-service', 'batch', 'batch'],
  ['default-batch', 'service', 'service'],
  ['default-batch', 'default', 'batch'],
])(
  'a mount with the token type %s and a role with %s issue a %s token',
  async (ofMount, ofRole, issued) => {
    const mount = `${ofMount}-and-${ofRole}`;
    const login = await approleAt(mount, { token_type: ofRole });
    await http.ask(`POST /v1/sys/auth/${mount}/tune`, { token_type: ofMount });
    expect((await login()).json.auth.token_type).toBe(issued);
  },
);

it('a role for tokens shows its lists sorted and without repetitions, as Vault does', async () => {
  await http.ask('POST /v1/auth/token/roles/a', {
    allowed_policies_glob: ['test/*', 'Dev/*', 'dev/*'],
  });
  const { data } = (await http.ask('GET /v1/auth/token/roles/a')).json;
  expect(data.allowed_policies_glob).toEqual(['dev/*', 'test/*']);
});

it('the QR code for a second factor has the size of its method', async () => {
  const method = 'identity/mfa/method/totp';
  const { method_id } = (await http.ask(`POST /v1/${method}`, { issuer: 'a', qr_size: 300 })).json
    .data;
  expect((await http.ask(`GET /v1/${method}/${method_id}`)).json.data.qr_size).toBe(300);
  const { id } = (await http.ask('POST /v1/identity/entity', { name: 'ana' })).json.data;
  const { json } = await http.ask(`POST /v1/${method}/admin-generate`, {
    method_id,
    entity_id: id,
  });
  // The width is the first field of a PNG's first chunk.
  expect(Buffer.from(json.data.barcode, 'base64').readUInt32BE(16)).toBe(300);
});

it('every setting that is stored and read back is also used by some code', () => {
  const root = new URL('../../../src/', import.meta.url);
  const code = ['plugins', 'vault', 'server', 'outbound']
    .flatMap((folder) =>
      readdirSync(new URL(folder, root), { recursive: true, encoding: 'utf8' })
        .filter((file) => file.endsWith('.ts'))
        .map((file) => readFileSync(new URL(`${folder}/${file}`, root), 'utf8')),
    )
    .join('\n')
    .replace(/\/\*[^]*?\*\/|^\s*\/\/.*$/gm, '');
  // A declaration has a colon after the name. A use has a dot before it, takes it from an object, or quotes it.
  const uses = [
    /\.(\w+)/g,
    /[{,]\s*(\w+)(?=\s*[,}=])/g,
    /(\w+): \w+(?=[\w\s,:]*\s\}(?: =|: |\) \{))/g,
    /'(\w+)'/g,
  ];
  const used = new Set(uses.flatMap((use) => [...code.matchAll(use)].map(([, name]) => name)));
  const unused = allPlugins().flatMap(({ operations }) =>
    operations
      .filter(({ effect, run }) => effect === 'write' && run.kind !== 'login')
      .flatMap(({ name, request }) =>
        Object.entries(request)
          .filter(([field, spec]) => !used.has(field) && spec.olderNameFor === undefined)
          .filter(([, { about }]) => !/no effect|not used/i.test(about))
          .map(([field]) => `${name} ${field}`),
      ),
  );
  // The names of these flags are computed, and test/plugins/engines/kmip/ tries each.
  // So are those of a CA's name constraints, in `listedConstraints`.
  const computed = /^kmip\.putRole operation|^pki\.\w+ (?:permitted|excluded)[A-Z]/;
  expect(unused.filter((one) => !computed.test(one))).toEqual([]);
});
