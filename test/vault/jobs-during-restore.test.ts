import { expect, it, onTestFinished } from 'vitest';
import { json, startVault } from '../harness/vault.ts';

const SECOND_MS = 1_000;

it('a leader survives a restore of several minutes, and continues its background jobs', async () => {
  await using v = await startVault();
  const unhandled: unknown[] = [];
  const note = (error: unknown) => void unhandled.push(error);
  process.on('unhandledRejection', note);
  onTestFinished(() => void process.off('unhandledRejection', note));
  const pass = async (seconds: number) => {
    for (let at = 0; at < seconds; at++) {
      v.clock.advance(SECOND_MS);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const put = (password: string) =>
    v.call('kv.put', { mount: 'secret', path: 'db', data: json({ password }) });
  const openLeaks = async () => (await v.call('leak.list', { open: true })).leaks.length;

  await put('leaked');
  await v.call('leak.report', { path: 'secret/db' });
  v.vault.start();
  await pass(2);

  v.set.restoring = true;
  await pass(180);
  expect(unhandled).toEqual([]);
  v.set.restoring = false;

  await put('replaced');
  await expect
    .poll(async () => {
      await pass(10);
      return await openLeaks();
    })
    .toBe(0);
});

it('a lost majority can be recovered during a restore, while secrets stay closed', async () => {
  await using v = await startVault();
  v.set.restoring = true;
  await v.call('recovery.survey', { controlKey: 'key' });
  await v.call('recovery.writeOff', { controlKey: 'key', nodes: [1] });
  const read = v.call('kv.get', { mount: 'secret', path: 'db' });
  await expect(read).rejects.toMatchObject({ code: 'cluster.restoring' });
});
