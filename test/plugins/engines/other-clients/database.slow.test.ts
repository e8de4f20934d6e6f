import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { hasHvac, PYTHON } from '../../../harness/python-modules.ts';
import { hasPostgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { startTlsVault } from '../../../harness/tls-vault.ts';

const program = fileURLToPath(new URL('database.py', import.meta.url));

it.runIf(hasPostgres && hasHvac())(
  'programs that were written for Vault get logins of PostgreSQL',
  async () => {
    await using db = await startPostgres();
    await db.query("CREATE ROLE app LOGIN PASSWORD 'first'");
    await using tls = await startTlsVault([databaseEngine()]);
    tls.vault.clock.nowMs = Date.now();
    const ca = join(temporaryFolder(), 'ca.pem');
    writeFileSync(ca, tls.identity.ca);
    const child = spawn(PYTHON, [program]);
    const url = `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`;
    const { username, password } = db;
    const world = { address: tls.address, token: tls.vault.rootToken, ca, url, username, password };
    child.stdin.end(JSON.stringify(world));
    const [out, err] = await Promise.all([text(child.stdout), text(child.stderr)]);
    expect(err.replace(/.*Warning.*\n.*\n/g, '')).toBe('');
    const { login, 'static login': fixed, ...told } = JSON.parse(out);
    expect(told).toEqual({
      connections: ['shop'],
      connection: ['postgresql-database-plugin', ['reader', 'listed', 'unruled', 'app'], username],
      role: ['shop', 1800, 7200, []],
      roles: ['reader'],
      statements: true,
      'listed login': 'v-root-li',
      lease: [true, 1800, true],
      renewed: 3600,
      'static roles': ['app'],
      static: ['app', 3600, true],
      'unknown role': 'InvalidRequest',
      'wrong connection': 'InvalidRequest',
      'no plugin': 'InvalidRequest',
      'no password policy': 'InvalidRequest',
      gone: 'InvalidPath',
    });
    for (const one of [login, fixed]) expect(await db.queryAs(one, 'SELECT 1')).toHaveLength(1);
  },
);
