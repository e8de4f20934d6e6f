import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { sandboxWorks } from '../../../../src/plugins/external/host/program.ts';
import { STOCK_LEVELDB } from '../../../harness/stock-leveldb.ts';
import { tempDirectory } from '../../../store/harness.ts';

test.runIf(await sandboxWorks())(
  'a sandboxed plug-in inherits no file, even from a LevelDB without our patch',
  async () => {
    await using folder = await tempDirectory();
    const listOpen = 'for fd in {0..99}; do (exec >&$fd) && echo $fd; done';
    const node = `${STOCK_LEVELDB}
      const { launch } = await import('./src/plugins/external/host/program.ts');
      const plugin = { env: [], args: ['--norc', '-c', process.argv[2]] };
      launch({ plugin, path: '/bin/bash', sockets: db.location, readable: [] }).stdout.pipe(process.stdout);`;
    const args = ['--input-type=module', '-e', node, folder.path, listOpen];
    expect(execFileSync(process.execPath, args).toString()).toBe('0\n1\n2\n');
  },
);
