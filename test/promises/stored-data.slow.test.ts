import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { FORMAT_MIN } from '../../src/lib/index.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { withoutExceptions } from './exceptions.ts';
import { inProcess } from './in-process.ts';
import { factsOf, nodeBreaks, nodeFacts } from './interfaces/index.ts';
import { runWithConsent } from './recording/dual-control.ts';
import { readKmipObjects } from './recording/kmip-objects.ts';
import { RecordedNode, type RecordedNodeOptions } from './recording/recorded-node.ts';
import { LAST_WRITE, recordingOf, replay } from './recording/recording.ts';
import { command, hasSucceeded, nameOf } from './recording/steps.ts';
import { lastRelease, releases, unpacked } from './releases.ts';

describe.each(releases)('what a node of release %s stored', (release) => {
  const { deleted = [], replaced, ...recording } = recordingOf(release);
  const { atMs, kept, hsm, shares, backups, read, kmip, hasDualControl } = recording;
  const lastWrite = command(`kv get -f a ${LAST_WRITE}`);

  async function open(use: RecordedNodeOptions['hsm']): Promise<RecordedNode> {
    const files = unpacked(release, 'node.tar');
    const options = { root: '.', runOne: inProcess({}), files, kept, atMs, hsm: use };
    const node = await RecordedNode.prepare(options);
    await node.start();
    return node;
  }

  async function restore(node: RecordedNode, backup: string | undefined): Promise<void> {
    const step = command(`operator snapshot restore --yes {folder}/${backup}`);
    await (hasDualControl ? runWithConsent(node, shares, step) : node.must(step));
  }

  async function expectUndeleted(node: RecordedNode): Promise<void> {
    for (const item of deleted) {
      for (const { step } of item.read) expect(await node.run(step)).not.toSatisfy(hasSucceeded);
      await node.must(item.undo);
      expect(withoutExceptions(release, await replay(item.read, node))).toEqual([]);
    }
  }

  test('is unsealed by its key shares', async () => {
    await using node = await open('nothing');
    for (const input of shares.slice(1)) await node.run(command('operator unseal -', { input }));
    await node.untilUnsealed();
    expect(await node.run(lastWrite)).toMatchObject({ status: 0, out: 'last' });
  });

  describe.runIf(softHsmInstalled)('with its HSM', () => {
    let node: RecordedNode;
    beforeAll(async () => {
      node = await open(hsm);
      await node.untilUnsealed();
    });
    afterAll(() => node[Symbol.asyncDispose]());

    test('is complete after a crash, and commands, HTTP and gRPC answer as they did', async () => {
      expect(await node.run(lastWrite)).toMatchObject({ status: 0, out: 'last' });
      expect(withoutExceptions(release, await replay(read, node))).toEqual([]);
    });

    test.runIf(kmip)('reaches a KMIP client with a certificate of that release', async () => {
      expect(Object.keys(kmip ?? {})).toHaveLength(3);
      expect(await readKmipObjects(node)).toEqual(kmip);
    });

    test.runIf(release === lastRelease)(
      'is served with all routes and metrics of that release',
      async () => {
        const found = async () =>
          withoutExceptions(release, nodeBreaks(factsOf(release, 'node'), await nodeFacts(node)));
        // Some metrics appear when their background job first runs.
        const absent = async () => (await found()).filter((line) => /^served .+ gone$/.test(line));
        await expect.poll(absent, { interval: 1_000 }).toEqual([]);
        expect(await found()).toEqual([]);
      },
    );

    test.runIf(deleted.length > 0)('has deleted items that come back', () => expectUndeleted(node));

    test('has an audit log whose chain goes on', async () => {
      const verify = command('audit verify --node voter-1 {folder}/audit.log');
      expect(await node.run(verify)).toMatchObject({ status: 0 });
    });
  });

  test.runIf(softHsmInstalled)(
    'keeps its namespaces when their keys leave the keyring',
    async () => {
      await using node = await open(hsm);
      await node.untilUnsealed();
      const inTenants = read.filter(({ step }) => nameOf(step).includes('--namespace acme'));
      expect(inTenants.length).toBeGreaterThan(2);
      await node.must(command('namespace create later'));
      const note = join(node.folder, 'data/format.json');
      await expect
        .poll(async () => (JSON.parse(await readFile(note, 'utf8')) as { version: number }).version)
        .toBeGreaterThanOrEqual(FORMAT_MIN);
      await node.must(command('operator rotate root'));
      await node.process.stop('SIGKILL');
      await node.start();
      await node.untilUnsealed();
      expect(withoutExceptions(release, await replay(inTenants, node))).toEqual([]);

      // Its own backup brings back a keyring that holds the keys, and the next change moves them again.
      await restore(node, backups[0]);
      await node.must(command('namespace create later'));
      expect(withoutExceptions(release, await replay(inTenants, node))).toEqual([]);
    },
  );

  test.runIf(softHsmInstalled).each(replaced ? [replaced] : [])(
    'has a restore that can be taken back',
    async (state) => {
      await using node = await open(hsm);
      await node.untilUnsealed();
      for (const { step } of state.read) expect(await node.run(step)).not.toSatisfy(hasSucceeded);
      await runWithConsent(node, shares, state.undo);
      expect(withoutExceptions(release, await replay(state.read, node))).toEqual([]);
      expect(await node.run(lastWrite)).not.toSatisfy(hasSucceeded);
    },
  );

  test.runIf(softHsmInstalled).each(backups)('comes back from its backup in %s', async (backup) => {
    await using node = await open(hsm);
    await node.untilUnsealed();
    await node.must(command('kv put secret/team/db since=then'));
    for (const item of ['secret secret/team/db', 'namespace acme --as copy']) {
      const step = command(`restore ${item} --yes --from {folder}/${backup}`);
      await (hasDualControl && item.includes('--as')
        ? runWithConsent(node, shares, step)
        : node.must(step));
    }
    expect(await node.run(command('kv get -f since secret/team/db'))).not.toMatchObject({
      status: 0,
    });
    await restore(node, backup);
    expect(await node.run(lastWrite)).not.toMatchObject({ status: 0 });
    // This secret id has a number of uses. A restore drops it, because it may have been used up since.
    const dropped = /^approle\.(?:list|lookup)SecretId|approle\/role\/mine\/secret-id\//;
    // The restore has also added a replaced state to the deleted items.
    const changed = [dropped, /^deleted\.list$|sys\/deleted\/items/];
    const lasting = read.filter(({ step }) => !changed.some((one) => one.test(nameOf(step))));
    expect(withoutExceptions(release, await replay(lasting, node))).toEqual([]);
    expect(kmip && (await readKmipObjects(node))).toEqual(kmip);
    await expectUndeleted(node);
  });
});
