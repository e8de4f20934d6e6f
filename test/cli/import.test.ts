import { expect, it } from 'vitest';
import { run } from './fake-io.ts';

const env = { STRONGROOM_TOKEN: 'here', VAULT_ADDR: 'http://127.0.0.1:1', VAULT_TOKEN: 'there' };

it.each([
  [['--plan', '--verify'], env, /one of --plan and --verify/],
  [['--rate', '0'], env, /at least 1/],
  [[], {}, /VAULT_ADDR/],
  [['--from', 'old.example', '--plan'], env, /https:\/\/HOST:PORT/],
  [['--from-token', 'hvs.typed-here'], env, /as an argument/],
  [['--from-ca-cert', '/no/such.pem'], env, /\/no\/such\.pem/],
])('an import with %j is refused before any request', async (flags, variables, why) => {
  const { status, err, calls } = await run(['import', 'vault', ...flags], {}, { env: variables });
  expect([status, err]).toEqual([1, expect.stringMatching(why)]);
  expect(err).not.toContain('typed-here');
  expect(calls).toEqual([]);
});

it('an import from an unreachable vault reports that', async () => {
  const { status, err } = await run(['import', 'vault', '--plan'], {}, { env });
  expect([status, err]).toEqual([4, expect.stringContaining('Cannot reach 127.0.0.1:1')]);
});
