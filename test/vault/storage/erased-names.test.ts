import { expect, it } from 'vitest';
import { memoryBudget } from '../../../src/lib/index.ts';
import { json, startVault } from '../../harness/vault.ts';

it('the names of erased secrets leave the cache, and those of their neighbours still work', async () => {
  await using v = await startVault();
  const use = async (path: string) => {
    await v.call('kv.put', { mount: 'secret', path, data: json({ path }) });
    return (await v.call('kv.get', { mount: 'secret', path })).data;
  };
  const growthOf = async (folder: string, isErased: boolean) => {
    const before = memoryBudget.bytesByPart().names;
    for (let job = 0; job < 100; job++) {
      await use(`${folder}/${job}`);
      if (isErased)
        await v.call('kv.deleteMetadata', { mount: 'secret', path: `${folder}/${job}` });
    }
    return memoryBudget.bytesByPart().names - before;
  };
  const below = await use('erased/7/below');
  expect(await growthOf('erased', true)).toBeLessThan((await growthOf('kept', false)) / 3);
  const { data } = await v.call('kv.get', { mount: 'secret', path: 'erased/7/below' });
  expect(data).toEqual(below);
});
