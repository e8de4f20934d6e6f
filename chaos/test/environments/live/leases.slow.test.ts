import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { temporaryFolder } from '../../../../test/harness/temporary-folder.ts';
import { filterTraffic } from '../../../environments/live/platforms/firewall.ts';
import { Leases } from '../../../environments/live/platforms/leases.ts';
import type { Action, RemoteShell } from '../../../environments/live/platforms/remote-action.ts';
import { wholeScript } from '../../../environments/live/platforms/run-tool.ts';
import { HealPlan } from '../../../heal/heal-plan.ts';

const action: Action = {
  what: 'break it',
  scope: 'process',
  inject: 'touch fault',
  undo: 'rm -f fault',
};

/** A node that is a folder, and cannot be reached while it has the file `cut`. */
function nodeWith(undoAfterMs: number) {
  const folder = temporaryFolder();
  const file = (name: string) => join(folder, name);
  const shell: RemoteShell = {
    command: ['sh', '-c', 'cd "$0" && test ! -e cut && exec sh -es', folder],
    folder: file("it's $(leases)"),
    detach: 'sh "$guard" > /dev/null 2>&1 &',
  };
  const plan = new HealPlan(folder, { scenario: 's', ground: 'live', startedAt: '' });
  const leases = new Leases({ shell: () => shell }, plan, undoAfterMs);
  return { file, plan, leases, left: () => readdirSync(shell.folder) };
}

describe.runIf(process.platform === 'linux')('an action on a node', () => {
  test('is undone by the node when the runner loses contact, and the release reports that', async () => {
    const { file, plan, leases, left } = nodeWith(1_000);
    writeFileSync(file('fault'), '');
    await leases.hold('layer', 'a1', { ...action, inject: 'touch cut' });
    await expect.poll(left).toEqual([]);
    expect(existsSync(file('fault'))).toBe(false);
    await expect(leases.release()).rejects.toThrow('exit status 1');
    expect(plan.steps).toHaveLength(1);
    rmSync(file('cut'));
    await expect(leases.release()).rejects.toThrow('a1 has undone "break it" early');
    expect(plan.steps).toEqual([]);
  });

  test('is renewed while it still begins, and is not repeated after its release', async () => {
    const { file, leases, left } = nodeWith(16_000);
    const inject = 'until [ -e renewed ] && [ -e fault ]; do sleep 0.1; done';
    await leases.hold('layer', 'a1', {
      ...action,
      inject,
      renew: 'touch renewed',
      repeat: 'touch fault',
    });
    await leases.release('layer');
    await expect.poll(left).toEqual([]);
    expect(existsSync(file('fault'))).toBe(false);
  });

  test('that has failed halfway is undone by heal.sh', async () => {
    const { file, leases, left } = nodeWith(600_000);
    const failing = { ...action, inject: 'touch fault; echo refused >&2; false' };
    await expect(leases.hold('layer', 'a1', failing)).rejects.toThrow('refused');
    expect(existsSync(file('fault'))).toBe(true);
    execFileSync('sh', [file('heal.sh')]);
    expect(existsSync(file('fault'))).toBe(false);
    await expect.poll(left).toEqual([]);
  });

  test.each(['$(id>ran)', '`id>ran`', "';id>ran;'", '");id>ran;#', '-s'])(
    'takes the host %s as text',
    (host) => {
      const cwd = temporaryFolder();
      const { inject } = filterTraffic('', [
        { address: `${host}:8201`, direction: 'input', shape: { blocked: 'drop' } },
      ]);
      // The functions keep the script from the name server and the firewall of this machine.
      const input = wholeScript(
        `getent() { printf %s "$3" > asked; }; nft() { touch ran; }\n${inject}`,
      );
      expect(spawnSync('sh', ['-es'], { cwd, input }).stderr.toString()).toBe(
        `cannot resolve ${host}\n`,
      );
      expect(readdirSync(cwd)).toEqual(['asked']);
      expect(readFileSync(join(cwd, 'asked'), 'utf8')).toBe(host);
    },
  );
});
