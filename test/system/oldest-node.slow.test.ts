import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { rootToken, startDevelopmentNode } from '../harness/development-node.ts';
import { oldestNode } from '../harness/oldest-node.ts';
import { release } from '../harness/release.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const main = join(release, 'cli/main.js');

test.skipIf(oldestNode === undefined)(
  'an installation with Node 20.15 keeps working after an update: nodes, commands and the client',
  async () => {
    const home = temporaryFolder();
    await using node = await startDevelopmentNode([main], home, {}, [], oldestNode);
    const run = (...args: readonly string[]) =>
      execFileSync(oldestNode ?? '', args, {
        encoding: 'utf8',
        env: {
          PATH: process.env['PATH'],
          HOME: home,
          STRONGROOM_ADDR: node.address,
          STRONGROOM_INSECURE_PLAINTEXT: '1',
          STRONGROOM_TOKEN: rootToken,
        },
      });
    expect(run(main, 'version')).toContain('(Node 20.15.0)');
    run(main, 'kv', 'put', 'secret/a', 'b=c');
    expect(run(main, 'kv', 'get', 'secret/a')).toMatch(/^b +c$/m);
    run(main, 'secrets', 'enable', 'transit');
    run(main, 'secrets', 'enable', 'pki');
    for (const request of [
      'transit/keys/a type=mldsa-65',
      'pki/keys/generate/internal key_type=mldsa',
    ])
      expect(() => run(main, 'write', ...request.split(' '))).toThrow(
        /Node 20.15.0, which\s+lacks/,
      );
    const program = `
      import { connect } from '${join(release, 'client/index.js')}';
      const vault = await connect({ addresses: ['http://${node.address}'], token: '${rootToken}' });
      const { data } = await vault.kv.get('a');
      console.log(data.b);
      await vault.close();
    `;
    expect(run('--input-type=module', '-e', program)).toBe('c\n');
  },
);
