import { describe, expect, it } from 'vitest';
import { readerOf, samplePages } from '../harness/manual/sample-pages.ts';
import { withoutExceptions } from '../promises/exceptions.ts';
import { lastRelease } from '../promises/releases.ts';

const { changed, replaced } = samplePages();

// Directly after a release, no page has changed.
describe.runIf(changed.length + replaced.length > 0)('the samples of', () => {
  it.each(changed)('%s print what the page says', async (path, page) => {
    await using reader = await readerOf(path);
    expect(await reader.follow(page)).toEqual([]);
  });

  it.each(replaced)('%s of the previous release still work', async (path, page) => {
    await using reader = await readerOf(path);
    const surprises = await reader.follow(page, { isEarlier: true });
    expect(withoutExceptions(lastRelease, surprises)).toEqual([]);
  });
});
