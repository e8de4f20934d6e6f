import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Networks } from '../../../../src/lib/index.ts';
import { RotationHooks } from '../../../../src/plugins/engines/index.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { json, parsed, startVault, type VaultFixture } from '../../../harness/vault.ts';

interface Login {
  readonly username: string;
  readonly password: string;
}
interface Question {
  readonly action: 'set' | 'test' | 'retire';
  readonly data: Login;
  readonly current: Login;
}

const ACCOUNTS = ['app_a', 'app_b'] as const;
const otherOf = ({ username }: Login) => (username === ACCOUNTS[0] ? ACCOUNTS[1] : ACCOUNTS[0]);

let db: Postgres;
let v: VaultFixture;
let site: Server;
let folder: string;

/** Two accounts are used in turn, so that a password that was just read still works. */
async function change({ action, data, current }: Question): Promise<object> {
  const literal = `'${data.password.replaceAll("'", "''")}'`;
  if (action === 'set') {
    const username = otherOf(current);
    await db.query(`ALTER ROLE ${username} LOGIN PASSWORD ${literal}`);
    return { values: { username } };
  }
  if (action === 'test') await db.queryAs(data, 'SELECT 1');
  else await db.query(`ALTER ROLE ${data.username} NOLOGIN`);
  return {};
}

/** The same as a program. It has its own connection settings for the database. */
const program = () => `#!/bin/sh
export PATH='${process.env['PATH']}'
export PGHOST=127.0.0.1 PGPORT=${db.port} PGDATABASE=postgres PGUSER=tester PGPASSWORD=tester
question=$(cat)
ask() { printf %s "$question" | jq -r "$1"; }
literal=$(ask '.data.password | "\\u0027" + gsub("\\u0027"; "\\u0027\\u0027") + "\\u0027"')
case $(ask .action) in
  set)
    if [ "$(ask .current.username)" = app_a ]; then other=app_b; else other=app_a; fi
    echo "ALTER ROLE $other LOGIN PASSWORD $literal" | psql -qv ON_ERROR_STOP=1 >&2 || exit 75
    echo "{\\"values\\": {\\"username\\": \\"$other\\"}}" ;;
  test)
    PGUSER=$(ask .data.username) PGPASSWORD=$(ask .data.password) psql -qc 'SELECT 1' >&2 ;;
  retire)
    echo "ALTER ROLE $(ask .data.username) NOLOGIN" | psql -qv ON_ERROR_STOP=1 >&2 || exit 75 ;;
esac
`;

describe.runIf(hasPostgres)(
  'an application that reads its login of PostgreSQL from the vault',
  () => {
    beforeAll(async () => {
      db = await startPostgres();
      await db.query("CREATE ROLE app_a LOGIN PASSWORD 'first'; CREATE ROLE app_b NOLOGIN");
      site = createServer((request, answer) => {
        text(request)
          .then((body) => change(JSON.parse(body) as Question))
          .then(
            (shown) => answer.end(JSON.stringify(shown)),
            () => answer.writeHead(422).end(),
          );
      }).listen(0, '127.0.0.1');
      folder = mkdtempSync(join(tmpdir(), 'strongroom-hook-'));
      const path = join(folder, 'change-login');
      writeFileSync(path, program());
      chmodSync(path, 0o700);
      const hooks = new RotationHooks({
        programs: [{ name: 'change-login', path }],
      });
      v = await startVault({ kv: { hooks }, allowAddresses: new Networks(['127.0.0.1']) });
    });
    afterAll(async () => {
      site?.close();
      await v?.[Symbol.asyncDispose]();
      await db?.[Symbol.asyncDispose]();
      rmSync(folder, { recursive: true, force: true });
    });

    it.each(['hookUrl', 'hookProgram'] as const)(
      'is never refused, whatever %s does',
      async (hook) => {
        const at = { mount: 'secret', path: hook };
        const { port } = site.address() as AddressInfo;
        const asked = { hookUrl: `http://127.0.0.1:${port}`, hookProgram: 'change-login' };
        await db.query("ALTER ROLE app_a LOGIN PASSWORD 'first'");
        await v.call('kv.put', { ...at, data: json({ username: 'app_a', password: 'first' }) });
        await v.call('kv.putRotation', {
          ...at,
          [hook]: asked[hook],
          fields: { items: ['password'] },
          hookFields: { items: ['username'] },
          graceMs: 60_000,
        });
        let logins = 0;
        let isOver = false;
        const seen = new Set<string>();
        const application = (async () => {
          while (!isOver) {
            const { data } = await v.call('kv.get', at);
            const login = parsed(data) as Login;
            await db.queryAs(login, 'SELECT 1');
            seen.add(login.password);
            logins++;
          }
        })();
        for (let round = 0; round < 4; round++) {
          await Promise.race([v.call('kv.runRotation', at), application]);
          // It reads the secret once more. It may still have the login before this one, but no older one.
          const until = logins + 2;
          while (logins < until) {
            await Promise.race([new Promise((resolve) => setImmediate(resolve)), application]);
          }
        }
        isOver = true;
        await application;
        expect(seen.size).toBe(5);
      },
    );
  },
);
