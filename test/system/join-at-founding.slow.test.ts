import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../src/cli/local-cluster/index.ts';
import { connect } from '../../src/client/index.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

test('the join key admits no node until the founding has decided on dual control', async () => {
  const folder = temporaryFolder();
  const [api = '', ...ports] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const keyFile = join(folder, 'join-key');
  writeFileSync(keyFile, randomBytes(32).toString('hex'));
  const start = (name: string, listen?: string, peer?: string) => {
    const config = {
      name,
      dataDir: join(folder, name),
      log: { file: join(folder, `${name}.log`) },
      api: { listen },
      peer: { listen: peer },
      bootstrap: listen === api,
      join: { keyFile, addresses: [api] },
      seal: { slots: [{ name: 'dev', kind: 'dev', path: join(folder, 'dev.key') }] },
    };
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(config));
    Strongroom.start('server', '-c', join(folder, `${name}.json`));
  };
  const logOf = (name: string) => readFileSync(join(folder, `${name}.log`), 'utf8');

  start('a', api, ports[0]);
  await expect.poll(() => existsSync(join(folder, 'a.log')) && logOf('a')).toContain('Serving');
  const ca = readFileSync(join(folder, 'a/tls/ca.pem'), 'utf8');
  await using anybody = await connect({ addresses: [api], ca, timeoutMs: 60_000 });
  // The founding stores the CA's key, deletes its file, and only then turns dual control on. Here the deletion fails,
  // because the file is a pipe that becomes a folder while it is read.
  const caKeyFile = join(folder, 'a/tls/ca.key');
  const caKey = readFileSync(caKeyFile);
  rmSync(caKeyFile);
  execFileSync('mkfifo', [caKeyFile]);
  const founding = anybody.call('seal.init', {});
  const pipe = await open(caKeyFile, 'w');
  rmSync(caKeyFile);
  mkdirSync(caKeyFile);
  await pipe.writeFile(caKey);
  await Promise.all([
    pipe.close(),
    expect(founding).rejects.toMatchObject({ code: 'node.internal' }),
  ]);
  rmdirSync(caKeyFile);

  start('b', ports[1], ports[2]);
  await expect
    .poll(() => existsSync(join(folder, 'b.log')) && logOf('b') + logOf('a'))
    .toMatch(/Cannot accept the join key yet|Admitted a node/);
  expect(logOf('a')).not.toContain('Admitted a node');

  await anybody.call('seal.init', {});
  await expect.poll(() => logOf('a')).toContain('Admitted a node');
});
