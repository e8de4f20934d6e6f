import { existsSync, globSync, statSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished } from 'vitest';
import { HsmProcess, untilTokensAreWritten } from '../../src/hsm/hsm-process.ts';
import { initSoftHsmToken } from '../../src/hsm/index.ts';
import { PIN, softHsmInstalled } from '../harness/softhsm.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

/** Ends a process that was paused before it could finish its login. */
async function endedDuringLogin(code: string) {
  const directory = temporaryFolder();
  const token = { directory, label: 'one', pin: PIN, soPin: PIN };
  const { environment = {}, ...address } = await initSoftHsmToken(token);
  const clock = new SteppedClock();
  const child = new HsmProcess(clock, 'one', environment);
  onTestFinished(() => child.kill());
  await child.call('open', [address], 30_000);
  const pid = Number(child.pid);
  const [file = ''] = globSync(`${directory}/tokens/*/token.object`);
  const before = statSync(file).mtimeMs;
  process.kill(pid, 'SIGSTOP');
  const login = child.call('login', [PIN], 30_000);
  await setImmediate();
  if (code === 'hsm.closed') child.kill();
  else clock.advance(30_000);
  await expect(login).rejects.toMatchObject({ code });
  const ended = () => expect.poll(() => existsSync(`/proc/${pid}`)).toBe(false);
  return { pid, ended, isRewritten: () => statSync(file).mtimeMs > before };
}

describe.runIf(softHsmInstalled && process.platform === 'linux')('an ended HSM process', () => {
  it.each(['hsm.closed', 'hsm.timeout'])(
    'finishes the login in which SoftHSM rewrites the token, after %s',
    async (code) => {
      const { pid, ended, isRewritten } = await endedDuringLogin(code);
      process.kill(pid, 'SIGCONT');
      await untilTokensAreWritten();
      expect(isRewritten()).toBe(true);
      await ended();
    },
  );

  it('is killed if its login hangs', async () => {
    const { ended, isRewritten } = await endedDuringLogin('hsm.closed');
    await untilTokensAreWritten();
    await ended();
    expect(isRewritten()).toBe(false);
  });
});
