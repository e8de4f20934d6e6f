import fc from 'fast-check';
import { expect, it } from 'vitest';
import { kvEngine } from '../../../../src/plugins/engines/index.ts';
import { type Crash, DyingNode, PasswordKeeper } from '../../../harness/dying-node.ts';
import { json, parsed, startVault } from '../../../harness/vault.ts';

const HOUR_MS = 3_600_000;
const at = { mount: 'secret', path: 'db' };

const crash: fc.Arbitrary<Crash> = fc.record({
  step: fc.integer({ min: 0, max: 14 }),
  isDone: fc.boolean(),
});

async function start(server: PasswordKeeper, settings: object) {
  const node = new DyingNode(() => server);
  const { hooks } = node;
  const v = await startVault({ kv: { hooks }, otherEngines: [kvEngine({ hooks })] });
  await v.call('kv.put', { ...at, data: json({ password: 'first' }) });
  await v.call('kv.putRotation', { ...at, hookUrl: 'https://hook.example', ...settings });
  const readBy = async (consumer: string) => {
    const { data } = await v.callOther('kv.get', at, { consumer });
    return (parsed(data) as { password: string }).password;
  };
  return { v, node, readBy };
}

it('whenever the leader dies, everybody reads a working value, and the next leader completes the rotation', async () => {
  const crashes = fc.array(crash, { minLength: 1, maxLength: 3 });
  await fc.assert(
    fc.asyncProperty(fc.boolean(), crashes, fc.boolean(), async (takesTwo, all, refusesFirst) => {
      const server = new PasswordKeeper(takesTwo);
      server.refusals = refusesFirst ? 1 : 0;
      const { v, node, readBy } = await start(server, {});
      await using _ = v;
      for (const one of all) {
        await node.crash(v, one, () => v.call('kv.runRotation', at));
        // The next leader runs everything that is due, including failed attempts after their pause.
        v.clock.advance(HOUR_MS);
        await v.callOther('kv.runRotation', at).catch(() => undefined);
        expect(server.works).toContain(await readBy('app'));
      }
      server.refusals = 0;
      for (let round = 0; round < 2; round++) await v.callOther('kv.runRotation', at);
      expect(server.works).toContain(await readBy('app'));
      // The previous password waits to be retired. All others are deleted.
      expect(server.works.size).toBe(takesTwo ? 2 : 1);
    }),
    { numRuns: 25 },
  );
});

it('whenever the leader dies while a new value is withdrawn, all consumers return to the working one', async () => {
  await fc.assert(
    fc.asyncProperty(crash, async (one) => {
      const server = new PasswordKeeper(true);
      const canary = { canaryConsumers: { items: ['first-*'] }, canaryMs: HOUR_MS };
      const { v, node, readBy } = await start(server, { graceMs: HOUR_MS, ...canary });
      await using _ = v;
      await v.call('kv.runRotation', at);
      expect([await readBy('app'), (await readBy('first-1')) === 'first']).toEqual([
        'first',
        false,
      ]);
      await node.crash(v, one, () => v.call('kv.takeBackRotation', at));
      for (const name of ['app', 'first-1']) expect(server.works).toContain(await readBy(name));
      await v.callOther('kv.takeBackRotation', at).catch(() => undefined);
      expect([await readBy('app'), await readBy('first-1')]).toEqual(['first', 'first']);
      expect(server.works).toContain('first');
    }),
    { numRuns: 12 },
  );
});
