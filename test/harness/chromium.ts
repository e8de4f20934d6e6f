import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { requirement } from './requirements.ts';

/** Undefined if the machine has no Chromium. The headless shell comes first, because it draws no window for each visitor. */
export const chromiumPath = [
  'chromium-headless-shell',
  'chromium',
  'chromium-browser',
  'google-chrome',
]
  .flatMap((name) => (process.env['PATH'] ?? '').split(delimiter).map((at) => join(at, name)))
  .find((path) => existsSync(path));

requirement('Chromium', chromiumPath !== undefined, 'install chromium');
