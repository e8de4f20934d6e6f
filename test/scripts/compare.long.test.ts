import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { areaNames } from '../../scripts/compare/search/search-areas.ts';
import { sideAt } from '../../scripts/compare/side.ts';
import { type DevelopmentNode, startDevelopmentNode } from '../harness/development-node.ts';
import { hasHashicorpVault } from '../harness/servers/hashicorp-vault.ts';

const folder = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
let nodes: readonly DevelopmentNode[] = [];

beforeAll(async () => {
  const start = () => startDevelopmentNode(['dist/cli/main.js'], folder);
  nodes = [await start(), await start()];
});
afterAll(async () => {
  for (const node of nodes) await node[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

const compare = (...flags: readonly string[]) => {
  const [ours = '', theirs = ''] = nodes.map(({ address }) => `http://${address}`);
  const words = ['scripts/compare/main.ts', '--ours', ours, '--reference', theirs, ...flags];
  const { status, stdout, stderr } = spawnSync(process.execPath, [...words], {
    encoding: 'utf8',
  });
  // Lists that need PostgreSQL are skipped without it.
  expect(stderr.replace(/^.*: left out, .*\n/gm, '')).toBe('');
  return { status, stdout };
};

it.runIf(hasHashicorpVault)('every difference in handwritten requests has a reason', () => {
  expect(
    spawnSync(process.execPath, ['scripts/compare/main.ts', '--handwritten'], { encoding: 'utf8' }),
  ).toMatchObject({
    stdout: expect.stringMatching(/^(?:Vault \S+ \d+ requests, .*, 0 without a reason\n){2}$/),
    status: 0,
  });
});

it.runIf(hasHashicorpVault).each(areaNames())(
  'every difference in generated requests has a reason: %s',
  (area) => {
    const flags = ['--area', area, '--seed=1', '--requests=300'];
    const result = spawnSync(process.execPath, ['scripts/compare/main.ts', ...flags], {
      encoding: 'utf8',
    });
    expect(result, `${result.stderr}${result.stdout}`).toMatchObject({
      stdout: expect.stringMatching(/: 0 differences without a reason\n$/),
      status: 0,
    });
  },
);

it.each(['namespaces', 'issuers of SSH'])('two nodes agree about %s, which Vault lacks', (name) => {
  expect(compare('--only', name)).toEqual({
    status: 0,
    stdout: expect.stringMatching(/ 0 without a reason\n$/),
  });
});

it('an answer that differs is shown with its request, and the comparison exits with 1', async () => {
  const [, other] = nodes;
  const stored = await fetch(`http://${other?.address}/v1/cubbyhole/a`, {
    method: 'PUT',
    headers: { 'X-Vault-Token': 'root' },
    body: '{"a":1}',
  });
  expect(stored.status).toBe(204);
  const { status, stdout } = compare('--only', 'keeps for itself');
  expect(status).toBe(1);
  expect(stdout).toContain(
    'what a token keeps for itself: GET cubbyhole/a\n    status: 404, there 200\n',
  );
});

it('a server on another machine is compared only after a second confirmation', () => {
  const other = 'https://vault.example:8200';
  expect(() => sideAt(other, 'root', false)).toThrow('add --elsewhere');
  expect(() => sideAt('http://127.evil.example', 'root', false)).toThrow('is another machine');
  expect(() => sideAt('127.0.0.1:8200', 'root', true)).toThrow('is no address');
  expect(sideAt(other, 'root', true).address).toBe(other);
  expect(sideAt('http://127.0.0.1:8200/', 'root', false).address).toBe('http://127.0.0.1:8200');
});
