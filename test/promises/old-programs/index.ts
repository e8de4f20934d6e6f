import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type * as clientModule from '../../../src/client/public.ts';
import type { TestCluster } from '../../harness/cluster.ts';
import { importFrom } from '../releases.ts';
import { firstProgram } from './first-program.ts';
import { fifthProgram, fourthProgram, secondProgram, thirdProgram } from './later-programs.ts';

/**
 * Runs the programs that the last release's client runs, and checks their results.
 * @param root the built checkout whose client they use.
 */
export async function expectOldPrograms(root: string, cluster: TestCluster): Promise<void> {
  const module = await importFrom<typeof clientModule>(root, 'dist/client/index.js');
  const ca = readFileSync(cluster.caFile, 'utf8');
  const options = { addresses: cluster.addresses, ca, token: cluster.rootToken };
  expect(await firstProgram(module, options)).toEqual({
    versions: [1, 2, 1],
    data: { a: 1 },
    isSame: true,
    text: '{"b":true}',
    names: ['call', 'program'],
    missing: 'kv.not-found',
    policies: ['root'],
    changes: ['old/watched'],
    hasSnapshot: true,
    hasRevision: true,
  });
  expect(await secondProgram(module, options)).toEqual({
    isTyped: true,
    isWrapped: true,
  });
  expect(await thirdProgram(module, options)).toEqual({
    first: { password: 'one' },
    followed: [{ password: 'one' }, { password: 'two' }],
    login: 'request.invalid',
  });
  expect(
    await fourthProgram(module, await importFrom(root, 'dist/functions/index.js'), options),
  ).toEqual({ password: 'one' });
  expect(await fifthProgram(module, options)).toEqual({ data: { password: 'one' } });
}
