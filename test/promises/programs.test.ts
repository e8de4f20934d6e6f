import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type * as clientModule from '../../src/client/index.ts';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { inProcess } from './in-process.ts';
import { fillingCommands } from './old-commands.ts';
import { oldProgram } from './old-program.ts';
import { type Outcome, runCommands } from './run-commands.ts';
import { misfits } from './still-fits.ts';

const recorded = 'test/promises/format-1';

describe('programs and files for the first release', () => {
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({ voters: 1 });
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  test('command lines do what they did, and answer in the same form', async () => {
    const answers = JSON.parse(readFileSync(join(recorded, 'answers.json'), 'utf8')) as {
      readonly filled: readonly Outcome[];
    };
    const runOne = inProcess({
      STRONGROOM_ADDR: cluster.addresses.join(','),
      STRONGROOM_CACERT: cluster.caFile,
    });
    const stored = new Map([['root', cluster.rootToken]]);
    const now = await runCommands(fillingCommands, stored, runOne);
    const differences = now.flatMap(({ command, status, out }, at) => {
      const then = answers.filled[at];
      const isOk = status === then?.status;
      const what = isOk
        ? misfits(then.out, out, true)
        : [`ended with status ${status}`, String(out)];
      return what.map((one) => `${command} ${one}`);
    });
    expect(differences).toEqual([]);
  });

  test('a program finds the client where it was, and gets the same results', async () => {
    // The path in the first release's documentation.
    const path = '../../dist/client/index.js';
    const module = (await import(path)) as typeof clientModule;
    const ca = readFileSync(cluster.caFile, 'utf8');
    const options = { addresses: cluster.addresses, ca, token: cluster.rootToken };
    expect(await oldProgram(module, options)).toEqual({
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
  });

  test.each(readdirSync(join(recorded, 'configs')))('the configuration %s is accepted', (file) => {
    const text = readFileSync(join(recorded, 'configs', file), 'utf8');
    expect(parseNodeConfig(text, file).seal.slots.length).toBeGreaterThan(0);
  });
});
