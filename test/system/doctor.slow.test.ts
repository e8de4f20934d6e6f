import { execFile } from 'node:child_process';
import { expect, it } from 'vitest';
import { rootToken, startDevelopmentNode } from '../harness/development-node.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

interface Shown {
  readonly ok: boolean;
  readonly checks: readonly { readonly id: string; readonly result: string }[];
}

it('a node for development lacks what production needs, and each check finds it', async () => {
  const home = temporaryFolder();
  await using node = await startDevelopmentNode(['dist/cli/main.js'], home);
  const env = {
    PATH: process.env['PATH'],
    HOME: home,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_INSECURE_PLAINTEXT: '1',
    STRONGROOM_TOKEN: rootToken,
  };
  const args = ['dist/cli/main.js', 'doctor', '--format', 'json'];
  const ask = async () => {
    const { status, out } = await new Promise<{ status: unknown; out: string }>((resolve) => {
      execFile(process.execPath, args, { env, encoding: 'utf8' }, (error, stdout) =>
        resolve({ status: error?.code ?? 0, out: stdout }),
      );
    });
    const { ok, checks } = JSON.parse(out) as Shown;
    return { status, ok, ...Object.fromEntries(checks.map(({ id, result }) => [id, result])) };
  };
  // A node that has just started doesn't know all names yet.
  await expect.poll(async () => Object.values(await ask())).not.toContain('unknown');
  expect(await ask()).toMatchObject({
    status: 3,
    ok: false,
    tls: 'trouble',
    hsm: 'trouble',
    voters: 'trouble',
    audit: 'trouble',
    backups: 'trouble',
    'root-tokens': 'trouble',
    clocks: 'ok',
    'old-secrets': 'ok',
  });
});
