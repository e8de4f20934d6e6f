import { expect, it } from 'vitest';
import { workOf } from '../../../harness/count-work.ts';

const { json, startVault } = await import('../../../harness/vault.ts');

it('a secret without links costs the same to read, however many others link to it', async () => {
  await using v = await startVault();
  const at = (path: string) => ({ mount: 'secret', path });
  const costOf = async (path: string) => {
    await v.call('kv.get', at(path));
    return await workOf(() => v.call('kv.get', at(path)));
  };
  await v.call('kv.put', { ...at('db'), data: json({ host: 'db1' }) });
  const alone = await costOf('db');
  const to = Array.from({ length: 100 }, (_, n) => `app-${n}`);
  await v.call('kv.allowLink', { ...at('db'), to });
  for (const path of to)
    await v.call('kv.put', { ...at(path), data: json({}), links: { host: 'db#host' } });
  expect(await costOf('db')).toBeLessThan(alone * 1.05);
});
