import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Loopback } from '../../chaos/index.ts';
import { startAgent } from '../delivery/agent/agent-ground.ts';
import { TestCluster } from '../harness/cluster.ts';
import { sendOnce } from '../harness/send-once.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';

const VOTERS = ['east-1', 'east-2', 'east-3'];
const PATIENTLY = { timeout: 90_000, interval: 500 };

test.runIf(hasPostgres)(
  "an agent's database account outlasts an outage and a change of leader, and is then replaced",
  async () => {
    await using postgres = await startPostgres();
    const site = new Loopback(1);
    await using cluster = await TestCluster.start({
      voters: 3,
      voterRegions: ['east', 'east', 'east'],
      replicas: ['west'],
      names: [...VOTERS, 'west'],
      site,
      ended: () => site[Symbol.asyncDispose](),
    });
    const root = await cluster.client();
    const { leader } = await root.call('cluster.status', {});
    const east = cluster.node((leader % 3) + 1);
    const west = cluster.node(4);
    const send = async (line: string, body?: object, node = east) => {
      const { status, json } = await sendOnce(cluster, node, line, body);
      expect(status, `${line}: ${JSON.stringify(json)}`).toBeLessThan(300);
      return json;
    };
    const links = (kind: 'stall' | 'pass') => {
      for (const voter of VOTERS)
        for (const proxy of [site.proxy(voter, 'west'), site.proxy('west', voter)])
          proxy.set({ kind });
    };
    const setUp = {
      'sys/policies/acl/app': { policy: 'path "database/creds/*" { capabilities = ["read"] }' },
      'sys/mounts/database': { type: 'database' },
      'database/config/main': {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/postgres?sslmode=disable`,
        username: postgres.username,
        password: postgres.password,
        allowed_roles: '*',
      },
      'database/roles/app': {
        db_name: 'main',
        default_ttl: '15s',
        creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
      },
      'sys/auth/approle': { type: 'approle' },
      'auth/approle/role/app': { token_policies: 'app', token_ttl: '10s' },
      'sys/config/consistency': { outage: '1h', outage_roles: 'app', outage_lease_grace: '30s' },
    };
    for (const [path, body] of Object.entries(setUp)) await send(`POST ${path}`, body);
    const file = (name: string) => join(cluster.folder, name);
    writeFileSync(file('role'), (await send('GET auth/approle/role/app/role-id')).data.role_id);
    writeFileSync(
      file('secret'),
      (await send('POST auth/approle/role/app/secret-id', {})).data.secret_id,
    );
    const agent = startAgent(
      cluster.folder,
      `vault {
        address = "https://${west.ready.apiAddress}"
        ca_cert = "${cluster.caFile}"
      }
      auto_auth {
        method "approle" {
          config = { role_id_file_path = "${file('role')}", secret_id_file_path = "${file('secret')}" }
        }
      }
      template {
        contents = "{{ with secret \\"database/creds/app\\" }}{{ .Data | toJSON }}{{ end }}"
        destination = "${file('login')}"
      }`,
      {},
    );
    const held = () =>
      JSON.parse(readFileSync(file('login'), 'utf8')) as Record<'username' | 'password', string>;
    const accounts = async () =>
      (await postgres.query("SELECT rolname FROM pg_roles WHERE rolname LIKE 'v-%'")).map(
        ({ rolname }) => rolname,
      );
    const refusals: unknown[] = [];
    const untilDropped = ({ username }: { readonly username: string }) =>
      expect
        .poll(async () => {
          await postgres
            .queryAs(held(), 'SELECT 1')
            .catch((error: unknown) => refusals.push(error));
          return await accounts();
        }, PATIENTLY)
        .not.toContain(username);
    await expect.poll(held, PATIENTLY).toHaveProperty('password');
    const unrenewed = await send('GET database/creds/app', undefined, west);
    const renewed = await send('GET database/creds/app', undefined, west);
    await send('POST sys/leases/renew', { lease_id: renewed.lease_id }, west);

    links('stall');
    const first = held();
    // An account from the connected region shows that the same lifetime has passed.
    await untilDropped((await send('GET database/creds/app')).data);
    const { data: later } = await send('GET database/creds/app');
    await cluster.node(leader).stop('SIGKILL');
    await untilDropped(later);
    for (const login of [first, unrenewed.data, renewed.data])
      await postgres.queryAs(login, 'SELECT 1');
    await send('POST sys/leases/revoke', { lease_id: renewed.lease_id });
    expect(await accounts()).not.toContain(renewed.data.username);

    links('pass');
    await untilDropped(first);
    await expect.poll(accounts, PATIENTLY).not.toContain(unrenewed.data.username);
    expect(refusals, `${agent.said.join('\n')}`).toEqual([]);
    await agent.stop();
  },
  400_000,
);
