import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, expect, test } from 'vitest';
import { identityOf } from '../../../scripts/build-identity.mjs';
import { programVersion, vaultVersion } from '../../../src/lib/index.ts';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const folders: string[] = [];
afterEach(() => {
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
});

/**
 * Creates a folder with these files.
 * @returns its identity.
 */
function identityWith(files: Readonly<Record<string, string>>): string {
  const folder = mkdtempSync(join(tmpdir(), 'strongroom-build-'));
  folders.push(folder);
  mkdirSync(join(folder, 'cli'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  utimesSync(folder, 1, folders.length);
  return identityOf(folder);
}

test('the same modules are the same build, wherever they are and whatever is beside them', () => {
  const modules = { 'cli/main.js': 'run();', 'wire.js': 'exports.a = 1;' };
  const one = identityWith(modules);
  expect(one).toMatch(/^[0-9a-f]{12}$/);
  expect(identityWith({ ...modules, '.built': 'now', 'wire.js.map': '/home/me' })).toBe(one);
  expect(identityWith({ ...modules, 'build-id': 'of the build before' })).toBe(one);
});

test('a changed byte, or the same bytes in another module, is another build', () => {
  const one = identityWith({ 'a.js': 'x', 'b.js': '' });
  expect(identityWith({ 'a.js': 'y', 'b.js': '' })).not.toBe(one);
  expect(identityWith({ 'a.js': '', 'b.js': 'x' })).not.toBe(one);
});

test("a built program's version includes the identity of its build, and one run from sources does not", () => {
  const main = join(root, 'dist/cli/main.js');
  const said = execFileSync(process.execPath, [main, 'version'], { encoding: 'utf8' });
  const identity = readFileSync(join(root, 'dist/build-id'), 'utf8').trim();
  expect(said).toMatch(/^Strongroom \d+\.\d+\.\d+\+[0-9a-f]{12} \(Node /);
  expect(said).toContain(`+${identity} `);
  expect(programVersion()).toMatch(/^\d+\.\d+\.\d+$/);
});

test('the version that clients of Vault read has three parts between its dots', () => {
  expect(vaultVersion('0.1.0+5d41402abc4b')).toBe('2.0.3+strongroom-0-1-0-5d41402abc4b-ent');
});
