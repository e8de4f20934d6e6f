import { expect, it } from 'vitest';
import { readerOf, samplePages } from '../harness/manual/sample-pages.ts';

it.each(samplePages().unchanged)(
  'the unchanged samples of %s still print what the page says',
  async (path, page) => {
    await using reader = await readerOf(path);
    expect(await reader.follow(page)).toEqual([]);
  },
);
