import { requireResponse, VaultHttp } from '../../src/client/vault-http/index.ts';
import type { DatabaseControl } from '../environments/fault-controls.ts';
import {
  type ConsumerName,
  type ConsumerPlan,
  type Credential,
  type LeaseName,
  type Lifetimes,
  leaseNames,
} from './plan.ts';
import type { Server } from './servers.ts';

export const HOST_NAME = 'app.example';
const CALL_MS = 10_000;

/** Where a consumer gets a credential. Each has its own roles and auth mount, so one cluster serves all. */
export function pathOf(name: ConsumerName, credential: Credential): string {
  if (credential === 'token') return `auth/${name}/login`;
  if (credential === 'certificate') return `pki/issue/${name}`;
  return credential === 'static'
    ? `database/static-creds/${name}`
    : `database/creds/${name}-${credential}`;
}

/** Sets up roles and revokes, through the HTTP API that both servers have. */
export class Operator implements Disposable {
  readonly http: VaultHttp;
  readonly #database: DatabaseControl;

  constructor({ addresses, ca, rootToken: token }: Server, database: DatabaseControl) {
    this.http = new VaultHttp({ addresses, ca, token, timeoutMs: CALL_MS });
    this.#database = database;
  }

  /** @returns the response's `data`. */
  async write(
    path: string,
    body: object = {},
    { retriesMax = 4 } = {},
  ): Promise<Readonly<Record<string, unknown>>> {
    const response = await this.http.send({ method: 'POST', path, body, retriesMax });
    return dataOf(requireResponse(response, `Cannot write ${path}`));
  }

  /** @returns the CA of the consumers' certificates. */
  async mountEngines(): Promise<string> {
    const { port, admin } = this.#database;
    await this.#database.query('CREATE TABLE created (path text, account text)');
    await this.write('sys/mounts/database', { type: 'database' });
    await this.write('database/config/shop', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${port}/shop?sslmode=disable`,
      allowed_roles: '*',
      ...admin,
    });
    await this.write('sys/mounts/pki', { type: 'pki' });
    const root = { common_name: 'Root', key_type: 'ec', ttl: '760h' };
    return String((await this.write('pki/root/generate/internal', root))['certificate']);
  }

  async createRoles({ name, lifetimes }: ConsumerPlan): Promise<void> {
    for (const lease of leaseNames)
      await this.write(`database/roles/${name}-${lease}`, {
        db_name: 'shop',
        default_ttl: lifetimes[lease].ttl,
        max_ttl: lifetimes[lease].max,
        creation_statements: [
          `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
          `INSERT INTO created VALUES ('${pathOf(name, lease)}', '{{name}}')`,
        ],
      });
    await this.#database.query(`CREATE ROLE "${name}-a" LOGIN; CREATE ROLE "${name}-b" LOGIN`);
    await this.write(`database/static-roles/${name}`, {
      db_name: 'shop',
      username: `${name}-a`,
      ...(lifetimes.static.accounts === 2 && { other_username: `${name}-b` }),
      rotation_period: lifetimes.static.period,
    });
    await this.write(`pki/roles/${name}`, {
      allow_any_name: true,
      key_type: 'ec',
      ttl: lifetimes.certificate,
    });
    const rules = ([...leaseNames, 'static', 'certificate'] as const).map(
      (one) =>
        `path "${pathOf(name, one)}" { capabilities = ["${one === 'certificate' ? 'update' : 'read'}"] }`,
    );
    await this.write(`sys/policies/acl/${name}`, { policy: rules.join('\n') });
  }

  /** Mounts the consumer's auth method, with the role `app`. */
  async createLogin({ name, lifetimes }: ConsumerPlan, type: string, role: object): Promise<void> {
    await this.write(`sys/auth/${name}`, { type });
    await this.write(`auth/${name}/role/app`, {
      ...role,
      ...tokenSettings(lifetimes),
      token_policies: [name],
    });
  }

  /** Every account that PostgreSQL has ever created for a role. */
  async accounts(name: ConsumerName, lease: LeaseName) {
    const rows = await this.#database.query(
      'SELECT account, rolname FROM created LEFT JOIN pg_roles ON rolname = account WHERE path = $1',
      [pathOf(name, lease)],
    );
    return rows.map(({ account, rolname }) => ({
      name: String(account),
      exists: rolname !== null,
    }));
  }

  /** The accessors of a consumer's valid service tokens. */
  async tokens(name: ConsumerName): Promise<readonly string[]> {
    const list = await this.http.send({ method: 'LIST', path: 'auth/token/accessors' });
    const own: string[] = [];
    for (const accessor of dataOf(requireResponse(list, 'Cannot list tokens'))[
      'keys'
    ] as string[]) {
      const found = await this.http.send({
        method: 'POST',
        path: 'auth/token/lookup-accessor',
        body: { accessor },
      });
      if (found.status >= 500) requireResponse(found, 'Cannot look up a token');
      if (dataOf(found)['path'] === pathOf(name, 'token')) own.push(accessor);
    }
    return own;
  }

  async revoke(name: ConsumerName, what: LeaseName | 'token'): Promise<void> {
    if (what !== 'token') await this.write(`sys/leases/revoke-prefix/${pathOf(name, what)}`);
    else
      for (const accessor of await this.tokens(name))
        await this.write('auth/token/revoke-accessor', { accessor });
  }

  [Symbol.dispose](): void {
    this.http[Symbol.dispose]();
  }
}

export function dataOf({ body }: { readonly body: unknown }): Readonly<Record<string, unknown>> {
  return (body as { readonly data?: Record<string, unknown> } | undefined)?.data ?? {};
}

function tokenSettings({ token: { type, ttl, max, explicitMax } }: Lifetimes) {
  return {
    token_type: type === 'batch' ? 'batch' : 'default',
    [type === 'periodic' ? 'token_period' : 'token_ttl']: ttl,
    token_max_ttl: max,
    token_explicit_max_ttl: explicitMax,
  };
}
