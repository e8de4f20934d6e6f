import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { HealPlan, healStateFile } from '../../heal/heal-plan.ts';
import { makeOwnedFolder, removeAbandoned } from '../../seeded/owned-folder.ts';

let temporary = '';
beforeEach(() => {
  temporary = mkdtempSync(join(tmpdir(), 'strongroom-owned-test-'));
  vi.stubEnv('TMPDIR', temporary);
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(temporary, { recursive: true, force: true });
});

/** Makes the owner look dead, because no process has this id and start time. */
function forget(folder: string, file = 'owner.json'): void {
  const path = join(folder, file);
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, text.replace(/"started": ?"\d+"/, '"started":"1"'));
}

test('the folder of a process that was killed is removed, and nothing that it links to', async () => {
  const folder = makeOwnedFolder('copy');
  const linked = join(temporary, 'linked');
  mkdirSync(linked);
  writeFileSync(join(linked, 'kept'), '');
  symlinkSync(linked, join(folder, 'node_modules'));
  expect(await removeAbandoned(() => {})).toEqual([]);
  forget(folder);
  expect(await removeAbandoned(() => {})).toEqual([folder]);
  expect(existsSync(folder)).toBe(false);
  expect(existsSync(join(linked, 'kept'))).toBe(true);
});

test('folders of living processes, without an owner or of another kind stay', async () => {
  const own = makeOwnedFolder('run');
  const unnamed = mkdtempSync(join(temporary, 'strongroom-seeded-'));
  const broken = mkdtempSync(join(temporary, 'strongroom-seeded-'));
  writeFileSync(join(broken, 'owner.json'), '{"pid":0}');
  const elsewhere = makeOwnedFolder('run');
  const record = readFileSync(join(elsewhere, 'owner.json'), 'utf8');
  writeFileSync(join(elsewhere, 'owner.json'), record.replace(/pid:\[\d+\]/, 'pid:[1]'));
  forget(elsewhere);
  const other = makeOwnedFolder('run').replace('seeded-', 'other-');
  mkdirSync(other);
  const target = makeOwnedFolder('copy');
  forget(target);
  const link = join(temporary, 'strongroom-seeded-link');
  symlinkSync(target, link);
  expect(await removeAbandoned(() => {})).toEqual([target]);
  const stored = [own, unnamed, broken, elsewhere, other];
  expect(stored.filter((folder) => existsSync(folder))).toEqual(stored);
});

test('the nodes of a killed run are stopped before its folder is removed', async () => {
  const folder = makeOwnedFolder('run');
  const data = join(temporary, 'data');
  mkdirSync(data);
  const wait = 'console.log("up"); setInterval(() => {}, 1000)';
  const node = spawn(process.execPath, ['-e', wait, join(data, 'n1.yaml')], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const ended = once(node, 'exit');
  await once(node.stdout, 'data');
  const plan = new HealPlan(folder, { scenario: 's', ground: 'processes', startedAt: 'now' });
  plan.add({ id: 'nodes', what: 'end the nodes', kind: 'end-processes', folder: data });
  forget(folder);
  // According to the state file, the runner is still alive, so the folder is left alone.
  const lines: string[] = [];
  expect(await removeAbandoned((line) => lines.push(line))).toEqual([]);
  expect(lines.join()).toContain('is still in progress');
  forget(folder, healStateFile);
  expect(await removeAbandoned(() => {})).toEqual([folder]);
  expect(await ended).toEqual([null, 'SIGKILL']);
});
