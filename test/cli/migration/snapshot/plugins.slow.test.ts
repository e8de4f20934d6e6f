import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { hex, sha256 } from '../../../../src/lib/index.ts';
import { change, entriesOf, type MovingIn, startMovingIn } from './moving-in.ts';

/** A login that reaches this plug-in gets a status from 500, and one that is refused before gets 400. */
const BROKEN = '#!/bin/sh\nexit 1\n';
const pluginFolder = realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-test-')));
let to: MovingIn;

beforeAll(async () => {
  writeFileSync(join(pluginFolder, 'words'), BROKEN, { mode: 0o755 });
  to = await startMovingIn({ pluginFolder });
  await to.vault.write('sys/plugins/catalog/auth/words', {
    sha256: hex(sha256(BROKEN)),
    version: 'v2.0.0',
  });
});
afterAll(async () => {
  await to[Symbol.asyncDispose]();
  rmSync(pluginFolder, { recursive: true });
});

const method = (entries = {}) => entriesOf({ 'auth/words': entries });
const login = async () => (await to.vault.as('').send('POST auth/words/login/ana', {})).status;

it('another program of the same name gets no data', async () => {
  const entries = method();
  change(entries, /^core\/auth$/, (table) => {
    table.entries[0].running_sha256 = '0'.repeat(64);
  });
  expect((await to.bring(entries)).faults.join()).toContain('another program and version');
});

it('no login reaches a plug-in while a policy is missing', async () => {
  const policy = JSON.stringify({ Raw: 'path "a" { future_rule = true }' });
  await to.bring(method().set('sys/policy/limits', policy));
  expect(await login()).toBe(400);
});

it('a plug-in that does not start is a fault', async () => {
  expect((await to.bring(method())).faults).toEqual(['auth/words/: its plug-in does not start']);
  expect(await login()).toBeGreaterThanOrEqual(500);
});

it('no login reaches a plug-in while one of its entries is missing', async () => {
  const { faults } = await to.bring(method({ denied: Buffer.alloc(1_200_000) }));
  expect(faults.join()).toContain('refuses all logins');
  expect(await login()).toBe(400);
});
