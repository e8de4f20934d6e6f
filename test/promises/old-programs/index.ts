import { readFileSync } from 'node:fs';
import { expect } from 'vitest';
import type * as clientModule from '../../../src/client/index.ts';
import type { TestCluster } from '../../harness/cluster.ts';
import { importFrom, releases } from '../releases.ts';
import { firstProgram } from './first-program.ts';
import { fifthProgram, fourthProgram, secondProgram, thirdProgram } from './later-programs.ts';

/**
 * Runs the programs for a release and for all before it, and checks their results.
 * @param root the built checkout whose client they use.
 */
export async function expectOldPrograms(
  release: string,
  root: string,
  cluster: TestCluster,
): Promise<void> {
  // The path in the first release's documentation.
  const module = await importFrom<typeof clientModule>(root, 'dist/client/index.js');
  const ca = readFileSync(cluster.caFile, 'utf8');
  const options = { addresses: cluster.addresses, ca, token: cluster.rootToken };
  const has = (since: string) => releases.indexOf(since) <= releases.indexOf(release);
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
  if (has('5e6bb191'))
    expect(await secondProgram(module, options)).toEqual({
      isTyped: true,
      isWrapped: true,
      called: ['cluster.status'],
      isUnknownRegion: true,
    });
  if (has('ad2dd2a2'))
    expect(await thirdProgram(module, options)).toEqual({
      first: { password: 'one' },
      followed: [{ password: 'one' }, { password: 'two' }],
      own: 2,
      login: 'request.invalid',
    });
  if (has('7405ab97'))
    expect(
      await fourthProgram(module, await importFrom(root, 'dist/functions/index.js'), options),
    ).toEqual({ password: 'one' });
  if (has('322c15bc7'))
    expect(await fifthProgram(module, options)).toEqual({ data: { password: 'one' } });
}
