import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { homePath } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

beforeEach(() => void vi.stubEnv('HOME', '/home/ann'));
afterEach(() => void vi.unstubAllEnvs());

it('only a leading "~" means the home folder', () => {
  expect(['~', '~/vault', '/a/~/b', '~bob/x', 'a~', '~x'].map((path) => homePath(path))).toEqual([
    '/home/ann',
    '/home/ann/vault',
    '/a/~/b',
    '~bob/x',
    'a~',
    '~x',
  ]);
});

it('a folder named "~" that a node created earlier is still used', () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, '~', 'vault'), { recursive: true });
  expect(homePath('~/vault', folder)).toBe('~/vault');
  expect(homePath('~/other', folder)).toBe('/home/ann/other');
});
