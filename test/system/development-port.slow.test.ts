import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, test, vi } from 'vitest';
import { freePortRow } from '../../src/cli/local-cluster/index.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const cli = fileURLToPath(new URL('../../dist/cli/main.js', import.meta.url));

test('a development server opens its port only when its root token works', async () => {
  const home = temporaryFolder();
  const address = `127.0.0.1:${await freePortRow(2)}`;
  const flags = ['--dev', '--dev-root-token-id=root', `--dev-listen-address=${address}`];
  const node = spawn(process.execPath, [cli, 'server', ...flags], {
    env: { PATH: process.env['PATH'], HOME: home, TMPDIR: home },
    stdio: 'ignore',
  });
  const ended = once(node, 'exit');
  const headers = { 'x-vault-token': 'root' };
  const first = await vi.waitFor(() => fetch(`http://${address}/v1/sys/mounts`, { headers }), {
    timeout: 60_000,
    interval: 5,
  });
  expect(first.status).toBe(200);
  node.kill('SIGTERM');
  await ended;
});
