import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { inProcess } from '../promises/in-process.ts';

/** A cluster of one node whose root token was lost. */
async function abandoned(slots: Parameters<typeof TestCluster.start>[0]['slots']) {
  const cluster = await TestCluster.start({ voters: 1, ...(slots === undefined ? {} : { slots }) });
  const client = await cluster.client();
  const shares = await client.call('seal.addSlot', {
    name: 'shares',
    kind: 'shamir',
    shares: 3,
    threshold: 2,
  });
  await client.kv.put('kept', { a: 1 });
  await client.call('token.revokeSelf', {});
  await expect(client.kv.get('kept')).rejects.toMatchObject({ code: 'auth.permission-denied' });
  const environment = {
    STRONGROOM_ADDR: cluster.addresses.join(','),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_FORMAT: 'json',
  };
  const run = inProcess(environment);
  const generate = async (...args: string[]) => {
    const { status, text } = await run(['operator', 'generate-root', ...args], '', {});
    return {
      status,
      ...(JSON.parse(text) as {
        rootToken?: string;
        sharesGiven?: number;
        error?: { code: string };
      }),
    };
  };
  return { cluster, shares: shares.shares, generate };
}

test('enough shares create a new root token if none is left, and fewer do not', async () => {
  const { cluster, shares, generate } = await abandoned(undefined);
  await using _cluster = cluster;
  const files = shares.map((share, at) => {
    const file = join(cluster.folder, `share-${at}`);
    writeFileSync(file, share, { mode: 0o600 });
    return `@${file}`;
  });
  const [first = '', , third = ''] = files;
  const few = await generate('--shares-from', first);
  expect(few).toMatchObject({ status: 2, error: { code: 'seal.foreign-closed' } });
  const made = await generate('--shares-from', first, third);
  const client = await cluster.client({ token: made.rootToken ?? '' });
  expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
  expect((await client.call('token.lookupSelf', {})).policies).toEqual(['root']);
  const audit = readFileSync(join(cluster.node(1).dataDir, 'audit.log'), 'utf8');
  expect(audit).toContain('recovery.generateRoot');
  expect(audit).not.toContain(made.rootToken);
});

test('holders submit their shares separately, and the last one gets a token that expires', async () => {
  const { cluster, shares, generate } = await abandoned(undefined);
  await using _cluster = cluster;
  const give = (share: string, ...more: string[]) => {
    const file = join(cluster.folder, 'one-share');
    writeFileSync(file, `${share}\r\n`, { mode: 0o600 });
    return generate(`--one-share=@${file}`, ...more);
  };
  const [first = '', second = ''] = shares;
  expect(await give(first.replace(/.$/, 'z'))).toMatchObject({ status: 2 });
  expect(await give(first)).toMatchObject({ status: 0, sharesGiven: 1, sharesNeeded: 2 });
  expect(await give(first)).toMatchObject({ status: 0, sharesGiven: 1, rootToken: '' });
  const made = await give(second, '--ttl', '2h');
  const client = await cluster.client({ token: made.rootToken ?? '' });
  expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
  const { ttlMs } = await client.call('token.lookupSelf', {});
  expect(ttlMs).toBeGreaterThan(3_600_000);
  expect(ttlMs).toBeLessThanOrEqual(7_200_000);
});

test.skipIf(!softHsmInstalled)(
  'the holder of the HSM creates a root token with the configuration of a node',
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('strongroom');
    const slot = { name: 'hsm', kind: 'pkcs11' as const, module, token: label };
    const slots = [{ ...slot, pinFile: hsm.pinFile(), environment: { ...environment } }];
    const { cluster, generate } = await abandoned(slots);
    await using _cluster = cluster;
    const made = await generate('-c', cluster.node(1).configFile);
    const client = await cluster.client({ token: made.rootToken ?? '' });
    expect((await client.kv.get('kept')).data).toEqual({ a: 1 });
  },
);
