import { createHash } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePortRow } from '../../../../src/cli/local-cluster/index.ts';
import { LoopbackNetwork } from '../../../harness/loopback-network.ts';
import { untilAnswering } from '../../../harness/servers/own-server.ts';
import type { Postgres } from '../../../harness/servers/postgres.ts';
import { lineOf, type Step } from './script.ts';

export type Session = Awaited<ReturnType<typeof startSession>>;
export type Output = Awaited<ReturnType<LoopbackNetwork['run']>>;

/** It is only registered, never mounted. */
const PLUGIN = '#!/bin/sh\nexit 1\n';
const POLICY = 'path "two/*" { capabilities = ["read", "list"] }\n';
/** Vault answers these before it has a leader again. */
const ELECTS = /unseal \$KEY2|snapshot restore|step-down/;

/** Starts a new server with `server -config`, and types commands for it. Both programs are a `vault`. */
export async function startSession(server: string, client: string, postgres: Postgres) {
  const network = await LoopbackNetwork.start();
  const port = await freePortRow(2);
  const url = `http://127.0.0.1:${port}`;
  const variables: Record<string, string> = {
    HOME: network.home,
    VAULT_ADDR: url,
    SHA256: createHash('sha256').update(PLUGIN).digest('hex'),
  };
  writeFiles(network.home, port, postgres);
  await network.expose(port);
  await network.reach(postgres.port);
  const child = network.spawn(server, ['server', '-config=server.json'], {
    stdio: 'ignore',
    env: { STRONGROOM_DEV_VAULT_COMPAT: '1' },
  });
  await untilAnswering(child, () => fetch(`${url}/v1/sys/seal-status`));

  async function untilServed(path: string, request: RequestInit = {}): Promise<void> {
    const headers = { 'x-vault-token': variables['VAULT_TOKEN'] ?? '' };
    const isServed = async () => (await fetch(`${url}/v1/${path}`, { ...request, headers })).ok;
    await eventually(isServed, path);
  }

  async function run(step: Step): Promise<Output> {
    const line = lineOf(step).replace(/^! /, '');
    const words = line.replace(/\$(\w+)/g, (_, name: string) => variables[name] ?? '').split(' ');
    const first = words.findIndex((word) => !word.includes('='));
    const own = Object.fromEntries(words.slice(0, first).map((word) => word.split('=')));
    const output = await network.run(client, words.slice(first), { env: { ...variables, ...own } });
    if (typeof step !== 'string') Object.assign(variables, step[1].exec(output.stdout)?.groups);
    if (ELECTS.test(line)) await untilServed('cubbyhole/a', { method: 'PUT', body: '{"a":1}' });
    // The first request creates an RSA key, and may time out on a busy machine.
    if (line === 'secrets enable transit') await untilServed('transit/wrapping_key');
    return { ...output, stdout: output.stdout.replaceAll(network.home, '~') };
  }

  return {
    network,
    client,
    variables,
    run,
    [Symbol.asyncDispose]: () => network[Symbol.asyncDispose](),
  };
}

function writeFiles(home: string, port: number, postgres: Postgres): void {
  for (const name of ['data', 'plugins']) mkdirSync(join(home, name));
  writeFileSync(join(home, 'plugins/codes'), PLUGIN, { mode: 0o755 });
  const app = '#!/bin/sh\necho received $WEB_DB_USER $WEB_DB_PASS_WORD $ODD_A\n';
  writeFileSync(join(home, 'app'), app, { mode: 0o755 });
  const files = {
    'server.json': {
      disable_mlock: true,
      api_addr: `http://127.0.0.1:${port}`,
      cluster_addr: `https://127.0.0.1:${port + 1}`,
      plugin_directory: join(home, 'plugins'),
      storage: { raft: { path: join(home, 'data'), node_id: 'a' } },
      listener: { tcp: { address: `127.0.0.1:${port}`, tls_disable: true } },
    },
    'values.json': { text: 'a b', empty: '', none: null, list: [1, 'x'], map: { on: true }, n: 90 },
    'database.json': {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/postgres?sslmode=disable`,
      username: postgres.username,
      password: postgres.password,
      allowed_roles: 'app',
    },
    'role.json': {
      db_name: 'db',
      default_ttl: '1h',
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
      revocation_statements: 'DROP ROLE "{{name}}"',
    },
    'health.json': { ca_validity_period: { enabled: true, root_expiry_warning: '4000d' } },
    'reader.hcl': POLICY,
    'written.hcl': POLICY,
    'key.b64': Buffer.alloc(32, 7).toString('base64'),
  };
  for (const [name, value] of Object.entries(files))
    writeFileSync(join(home, name), typeof value === 'string' ? value : JSON.stringify(value));
}
