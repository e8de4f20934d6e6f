import { existsSync, globSync, statSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HsmProcess } from '../../src/hsm/hsm-process.ts';
import { initSoftHsmToken } from '../../src/hsm/index.ts';
import { PIN, softHsmInstalled } from '../harness/softhsm.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** Closes a process that was paused before it could finish its login. */
async function closedDuringLogin() {
  const directory = temporaryFolder();
  const token = { directory, label: 'one', pin: PIN, soPin: PIN };
  const { environment = {}, ...address } = await initSoftHsmToken(token);
  const clock = new SteppedClock();
  const child = new HsmProcess(clock, 'one', environment);
  onTestFinished(() => void clock.advance(60_000));
  await child.call('open', [address], 30_000);
  const pid = Number(child.pid);
  const [file = ''] = globSync(`${directory}/tokens/*/token.object`);
  const before = statSync(file).mtimeMs;
  process.kill(pid, 'SIGSTOP');
  const login = child.call('login', [PIN], 30_000);
  await setImmediate();
  child.kill();
  await expect(login).rejects.toMatchObject({ code: 'hsm.closed' });
  const ended = () => expect.poll(() => existsSync(`/proc/${pid}`)).toBe(false);
  return { pid, clock, ended, isRewritten: () => statSync(file).mtimeMs > before };
}

describe.runIf(softHsmInstalled && process.platform === 'linux')('a closed HSM process', () => {
  it('finishes its login, in which SoftHSM rewrites the token', async () => {
    const { pid, ended, isRewritten } = await closedDuringLogin();
    process.kill(pid, 'SIGCONT');
    await ended();
    expect(isRewritten()).toBe(true);
  });

  it('is killed if its login hangs', async () => {
    const { clock, ended, isRewritten } = await closedDuringLogin();
    clock.advance(2_000);
    await ended();
    expect(isRewritten()).toBe(false);
  });
});
