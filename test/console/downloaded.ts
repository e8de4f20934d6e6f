import type { Page } from 'playwright-core';

/** Returns the path of the file that the browser saves during this action. */
export async function downloaded(page: Page, action: () => Promise<unknown>): Promise<string> {
  const [download] = await Promise.all([page.waitForEvent('download'), action()]);
  return await download.path();
}
