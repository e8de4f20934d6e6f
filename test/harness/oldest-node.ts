import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { requirement } from './requirements.ts';

const oldest = resolve('node_modules/.oldest-node/node_modules/.bin/node');
/** The oldest Node that runs the client library; undefined if `scripts/setup.mjs` could not install it. */
export const oldestNode = requirement(
  'the oldest Node',
  existsSync(oldest),
  'install it with "npm run test:long"',
)
  ? oldest
  : undefined;
