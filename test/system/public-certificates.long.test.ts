import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DATA_FORMAT } from '../../src/vault/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { hasKnot, startKnot } from '../harness/servers/knot.ts';
import { hasPebble, startPebble } from '../harness/servers/pebble.ts';

test.runIf(hasPebble && hasKnot)(
  'a certificate is issued although the leader dies during its order, renews itself, and shows in doctor if it cannot',
  async () => {
    await using knot = await startKnot();
    await using pebble = await startPebble(knot.address, { lifeSeconds: 30 });
    await using cluster = await TestCluster.start({ voters: 3 });
    const run = async (...words: readonly string[]) => {
      const { status, err } = await strongroom(cluster, words);
      expect({ status, err }).toMatchObject({ status: 0 });
    };
    const write = (path: string, fields: object) =>
      run('write', path, ...Object.entries(fields).map((pair) => pair.join('=')));
    const troubles = async () => {
      const { out } = await strongroom(cluster, ['doctor', '--day', '0', '--format', 'json']);
      const { checks }: { checks: { id: string }[] } = JSON.parse(out);
      return checks.find(({ id }) => id === 'acme-renewals');
    };
    const client = await cluster.client();
    const web = { mount: 'acme', name: 'web' };
    await run('secrets', 'enable', 'acme');
    await write('acme/config', pebble.config);
    await write('acme/zones/example.com', knot.zone);
    const leader = cluster.node((await client.call('cluster.status', {})).leader);
    const domains = { items: ['www.example.com'] };
    await client.call('acme.putCert', { ...web, domains, secret: 'secret/web' });
    await eventually(
      async () => (await knot.challenges('www.example.com')).length > 0,
      'the record',
    );
    await leader.stop('SIGKILL');
    const versionOf = async (version: number) =>
      pebble.verified(
        (await insist(() => client.kv.get('web', { version }), `version ${version}`)).data ?? {},
      );
    const first = await versionOf(1);
    await leader.start();
    expect(await troubles()).toMatchObject({ result: 'ok' });
    expect((await versionOf(2)).publicKey.equals(first.publicKey)).toBe(false);
    for (const { dataDir } of cluster.nodes)
      expect(JSON.parse(readFileSync(join(dataDir, 'format.json'), 'utf8')).version).toBe(
        DATA_FORMAT,
      );

    await knot.stop();
    await eventually(
      async () => (await client.call('acme.getCert', web)).state === 'failing',
      'a failure',
    );
    expect(await troubles()).toMatchObject({
      result: 'trouble',
      troubles: [{ found: expect.stringMatching(/^acme\/certs\/web \(valid until /) }],
    });
  },
);
