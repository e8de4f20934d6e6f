import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../src/cli/local-cluster/index.ts';
import { connect } from '../../src/client/index.ts';
import { SystemRandom } from '../../src/lib/index.ts';
import { makeIdentity } from '../../src/seal/ceremony/index.ts';
import { Strongroom } from '../harness/strongroom-process.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const counts = { shares: 2, threshold: 2 };

async function holdersNamed(...names: readonly string[]) {
  const people = await Promise.all(
    names.map((name) => makeIdentity(name, 'a long passphrase', new SystemRandom(), 0, 4)),
  );
  return people.map(({ name, key, box }) => ({ name, key, box }));
}

/** Starts node "a", and lets its founding fail after the CA's key is stored, which is just before dual control is on. */
async function interruptFounding(
  holders: Awaited<ReturnType<typeof holdersNamed>> = [],
  otherSlots: readonly object[] = [],
) {
  const folder = temporaryFolder();
  const [api = '', ...ports] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  const keyFile = join(folder, 'join-key');
  writeFileSync(keyFile, randomBytes(32).toString('hex'));
  const run = (name: string) => Strongroom.start('server', '-c', join(folder, `${name}.json`));
  const start = (name: string, listen = ports.pop()) => {
    const config = {
      name,
      dataDir: join(folder, name),
      log: { file: join(folder, `${name}.log`) },
      api: { listen },
      peer: { listen: ports.pop() },
      bootstrap: listen === api,
      join: { keyFile, addresses: [api] },
      seal: { slots: [{ name: 'shares', kind: 'shamir' }, ...otherSlots] },
    };
    writeFileSync(join(folder, `${name}.json`), JSON.stringify(config));
    return run(name);
  };
  const logs = () =>
    ['a.log', 'b.log']
      .map((name) => join(folder, name))
      .filter((file) => existsSync(file))
      .map((file) => readFileSync(file, 'utf8'))
      .join('');

  const founder = start('a', api);
  await expect.poll(logs).toContain('Serving');
  const ca = readFileSync(join(folder, 'a/tls/ca.pem'), 'utf8');
  const anybody = await connect({ addresses: [api], ca, timeoutMs: 60_000 });
  onTestFinished(() => anybody.close());

  // The founding fails to delete the key's file, because that is a pipe which becomes a folder while it is read.
  const caKeyFile = join(folder, 'a/tls/ca.key');
  const caKey = readFileSync(caKeyFile);
  rmSync(caKeyFile);
  execFileSync('mkfifo', [caKeyFile]);
  const answerRead = async () => {
    await using pipe = await open(caKeyFile, 'w');
    rmSync(caKeyFile);
    mkdirSync(caKeyFile);
    await pipe.writeFile(caKey);
  };
  const founding = anybody.call('seal.init', { ...counts, holders });
  await Promise.all([
    answerRead(),
    expect(founding).rejects.toMatchObject({ code: 'node.internal' }),
  ]);
  rmdirSync(caKeyFile);
  const restart = async () => {
    await founder.kill();
    run('a');
    await expect.poll(() => anybody.call('seal.status', {})).toMatchObject({ state: 'unsealed' });
  };
  return { anybody, start, restart, logs, folder };
}

test('the join key admits no node before the founding has turned dual control on', async () => {
  const { anybody, start, logs } = await interruptFounding();
  start('b');
  await expect.poll(logs).toMatch(/Cannot accept the join key yet|Admitted a node/);

  const holders = await holdersNamed('ana', 'ben');
  await anybody.call('seal.init', { ...counts, holders, dualControl: true });
  await expect.poll(logs).toMatch(/Waiting to join until enough custodians|Admitted a node/);
  expect(logs()).not.toContain('Admitted a node');
});

test('a founding continues only with the holders who can know its root key and on its own machine, also after a restart', async () => {
  const holders = await holdersNamed('ana', 'ben');
  const { anybody, restart, folder } = await interruptFounding(holders, [
    { name: 'file', kind: 'dev' },
  ]);
  await restart();
  const { records } = await anybody.call('recovery.begin', {});
  expect(records.map(({ name }) => name)).toContain('seal/boxes/shares');
  const namesakes = await holdersNamed('ana', 'ben');
  for (const other of [
    {},
    { holders: namesakes },
    { holders: namesakes },
    { holders, threshold: 1 },
    { holders: holders.map((one) => ({ ...one, name: `${one.name} 2` })) },
  ])
    await expect(anybody.call('seal.init', { ...counts, ...other })).rejects.toThrow(
      'may have sealed shares to other holders',
    );
  const repeat = { ...counts, holders: holders.toReversed() };
  await expect(anybody.call('seal.init', repeat)).rejects.toMatchObject({
    code: 'auth.permission-denied',
  });
  const roster = join(folder, 'roster.json');
  writeFileSync(roster, repeat.holders.map((card) => JSON.stringify(card)).join('\n'));
  const flags = ['-t', '2', '--holder', roster, '-c', join(folder, 'a.json'), '--format', 'json'];
  const { out, err } = await Strongroom.run('operator', 'init', ...flags);
  expect(err).toContain('Each share is sealed to its holder');
  const { boxes } = JSON.parse(out);
  expect(boxes).toMatchObject([{ name: 'ben' }, { name: 'ana' }]);
});
