import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { policyFor } from '../../../console/src/access/folder-policy.ts';
import { type CliSession, startCliSession } from '../../harness/cli-session.ts';

const home = mkdtempSync(join(tmpdir(), 'strongroom-role-'));
let s: CliSession;
beforeAll(async () => {
  s = await startCliSession(home);
}, 120_000);
afterAll(async () => {
  await s?.[Symbol.asyncDispose]();
  rmSync(home, { recursive: true });
});

async function person(name: string, path: string, mayManage = false) {
  const policy = policyFor({ folders: [{ path, may: 'change', mayManage }] }, [
    { path: 'secret', type: 'kv' },
  ]);
  return { STRONGROOM_TOKEN: await s.login(name, policy) };
}

describe('the role "Read and change"', { timeout: 120_000 }, () => {
  it("is enough for the commands on the manual's page on environments", async () => {
    const ana = await person('ana', 'secret/shop/');
    const page = readFileSync(
      new URL('../../../docs/guides/secrets/environments.md', import.meta.url),
      'utf8',
    );
    for (const [, name = '', text = ''] of page.matchAll(/`(\w+\.env)`:\s+```ini\n([^`]+)/g))
      writeFileSync(join(home, name), text);
    const commands = [...page.matchAll(/^\$ strongroom (.+?)( \|\| .*)?$/gm)];
    expect(commands.length).toBeGreaterThan(5);
    for (const [, line = '', differs] of commands) {
      const { status, err } = await s.run(
        line.replace(/\w+\.env$/, (name) => join(home, name)),
        ana,
      );
      expect(status, `${line}: ${err}`).toBe(differs === undefined ? 0 : 3);
    }
  });

  it('allows links, moving and copying only with its checkbox', async () => {
    const ben = await person('ben', 'secret/blog/');
    const cem = await person('cem', 'secret/blog/', true);
    await s.http('POST secret/data/blog/db', { data: { host: 'db1' } });
    for (const command of ['allow-link', 'withdraw-link', 'copy', 'move']) {
      const line = `kv ${command} secret/blog/db secret/blog/${command.split('-').at(-1)}`;
      expect((await s.run(line, ben)).status, `strongroom ${line}`).toBe(2);
      expect(await s.run(line, cem)).toMatchObject({ status: 0 });
    }
  });
});
