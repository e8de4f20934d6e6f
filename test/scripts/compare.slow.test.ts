import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { isIncidental, reasonFor } from '../../scripts/compare/deliberate.ts';
import { differences } from '../../scripts/compare/differences.ts';
import { DIFFERENCES_PAGE, differencesPage } from '../../scripts/compare/differences-page.ts';
import { hasHashicorpVault, VAULT_VERSIONS } from '../harness/servers/hashicorp-vault.ts';

it.runIf(hasHashicorpVault)('secrets, tokens and policies work as in the newest Vault', () => {
  const words = ['scripts/compare/main.ts', '--quick', '--vault', VAULT_VERSIONS[0]];
  const result = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect(result, `${result.stderr}${result.stdout}`).toMatchObject({
    stdout: expect.stringMatching(/^Vault \S+ \d{3} requests, .*, 0 without a reason\n$/),
    stderr: '',
    status: 0,
  });
});

it("the manual's table has the deliberate differences of all areas", async () => {
  const lines = (page: string) => page.replace(/([ -])\1+/g, '$1').split('\n');
  const committed = readFileSync(DIFFERENCES_PAGE, 'utf8');
  expect(lines(committed), 'Run `npm run generate`').toEqual(lines(await differencesPage()));
});

const refusal = (status: number, ...errors: string[]) => ({
  status,
  headers: {},
  body: { errors },
});
const success = (data: object) => ({ status: 200, headers: {}, body: { data } });

it("Vault's warning about the second that has passed before a renewal is no difference", () => {
  const warning = 'TTL of "768h" exceeded the effective max_ttl of "767h59m59s"; it is capped';
  const warned = (warnings: string[] | null) => ({ ...success({}), body: { warnings } });
  const found = differences(warned(null), warned([warning]));
  expect(found.map((one) => isIncidental({ line: 'PUT auth/token/renew-self' }, one))).toEqual([
    true,
  ]);
});

it.each([
  ['status', refusal(400, 'a'), refusal(500, 'a')],
  [
    'error text',
    refusal(403, 'permission denied'),
    refusal(403, 'permission denied, invalid token'),
  ],
  [
    'error text',
    refusal(403, 'permission denied, invalid token'),
    refusal(403, 'permission denied'),
  ],
  ['data.options.version', success({ options: {} }), success({ options: { version: '2' } })],
  ['data.a', success({ a: `${'x '.repeat(99)}1` }), success({ a: `${'x '.repeat(99)}2` })],
])('a new difference in %s is not excused', (at, ours, theirs) => {
  const step = { line: 'GET sys/mounts/secret/tune' };
  const open = differences(ours, theirs).filter(
    (one) => !isIncidental(step, one) && reasonFor(step, one) === undefined,
  );
  expect(open).toMatchObject([{ at }]);
});
