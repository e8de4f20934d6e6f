import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { temporaryFolder } from '../../../../test/harness/temporary-folder.ts';
import { HookSwitch } from '../../../environments/live/hook-switch.ts';
import { runCommand } from '../../../environments/live/live-capabilities.ts';
import { HealPlan } from '../../../heal/heal-plan.ts';

let folder = '';
beforeEach(() => {
  folder = temporaryFolder();
});
afterEach(() => {
  vi.unstubAllEnvs();
});

/** A hook that logs its arguments. Healing fails while `folder/broken` exists. */
function newSwitch() {
  const log = join(folder, 'log');
  const note = `require('fs').appendFileSync(${JSON.stringify(log)}, [...process.argv.slice(1), ...(process.env.STRONGROOM_TOKEN ? ['a token'] : [])].join('|') + '\\n');`;
  const breaks = `if (require('fs').existsSync(${JSON.stringify(join(folder, 'broken'))})) { console.error('no route'); process.exit(7); }`;
  const plan = new HealPlan(folder, { scenario: 's', ground: 'live', startedAt: 'now' });
  const hook = {
    inject: [process.execPath, '-e', note, '--', 'on', '{node}', 'by {delay}'],
    heal: [process.execPath, '-e', `${breaks}${note}`, '--', 'off', '{node}'],
    timeoutMs: 10_000,
  };
  const calls = () => (existsSync(log) ? readFileSync(log, 'utf8').trim().split('\n') : []);
  return { one: new HookSwitch('hsm.link', hook, plan), plan, calls };
}

test('a hook command gets its arguments unchanged, without a shell and without a token', async () => {
  const { one, calls } = newSwitch();
  vi.stubEnv('STRONGROOM_TOKEN', 'hvs.x');
  await one.addLayer('a', 'l', { node: '$(id); rm -rf "x"', delay: '5' });
  expect(calls()).toEqual(['on|$(id); rm -rf "x"|by 5']);
});

test('a hook can get its own credentials with VAULT_TOKEN', async () => {
  vi.stubEnv('VAULT_TOKEN', 'hvs.x');
  await expect(runCommand(['printenv', 'VAULT_TOKEN'], 60_000)).resolves.toBeUndefined();
});

test('the newest of several faults applies, and removing the last one heals', async () => {
  const { one, plan, calls } = newSwitch();
  await one.addLayer('a', 'first', { node: 'a', delay: '1' });
  await one.addLayer('a', 'second', { node: 'a', delay: '2' });
  await one.removeLayer('a', 'second');
  expect(calls()).toEqual(['on|a|by 1', 'on|a|by 2', 'on|a|by 1']);
  expect(plan.steps).toHaveLength(1);
  await one.removeLayers('first');
  await one.removeLayers('first');
  expect(calls().slice(3)).toEqual(['off|a']);
  expect(plan.steps).toEqual([]);
});

test('a heal that fails says why and stays in the plan, and the next one is tried', async () => {
  const { one, plan } = newSwitch();
  await one.addLayer('a', 'l', { node: 'a', delay: '1' });
  writeFileSync(join(folder, 'broken'), '');
  await expect(one.removeLayer('a', 'l')).rejects.toThrow(/exit status 7\): no route/);
  expect(plan.steps).toMatchObject([{ kind: 'hook', what: 'heal hsm.link of a' }]);
  rmSync(join(folder, 'broken'));
  await one.heal();
  expect(plan.steps).toEqual([]);
});
