import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { type Payload, SecretBytes, StrongroomError } from '../../../src/lib/index.ts';
import { signHead } from '../../../src/plugins/audit-sinks/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { run } from '../fake-io.ts';

const clusterId = '0f'.repeat(16);
const seed = SecretBytes.take(new Uint8Array(32).fill(7));

/** A head of node 1's chain, as the API returns it. */
function headOf(sequence: number, hash: string): Payload {
  const { signature, publicKey, ...head } = signHead(seed, {
    clusterId,
    node: 1,
    sink: 'file',
    sequence,
    hash,
    committedAtMs: sequence,
  });
  return { ...head, head: hash, signature, publicKey };
}

const heads = [headOf(1, 'a'.repeat(64)), headOf(2, 'b'.repeat(64))];
const keys = [{ node: 1, publicKey: heads[0]?.['publicKey'] }];
const members = [1, 2, 3].map((node) => ({
  node,
  name: `n${node}`,
  apiAddress: `127.0.0.1:${node}`,
}));

/** A cluster whose nodes answer in the order of the members. */
function cluster(of: (node: number) => Payload) {
  let calls = 0;
  return {
    'cluster.status': { clusterId, members },
    'audit.heads': () => of((calls++ % members.length) + 1),
  };
}

const emptyLog = () => {
  const file = join(temporaryFolder(), 'audit.log');
  writeFileSync(file, '');
  return file;
};

test('verify finds the node that lacks a head which the others have', async () => {
  const answers = cluster((node) => ({ heads: node === 2 ? heads.slice(1) : heads, keys }));
  const { status, err } = await run(['audit', 'verify', emptyLog(), '--node', '1'], answers);
  expect(status).toBe(3);
  expect(err).toContain('Node n2 is missing 1 audit heads of chain');
  expect(err).not.toMatch(/Node n[13] /);
});

test('a head that is committed while the nodes are queried does not count as a difference', async () => {
  let calls = 0;
  const answers = {
    'cluster.status': { clusterId, members },
    'audit.heads': () => ({ heads: ++calls === 1 ? heads.slice(1) : heads, keys }),
  };
  const { err } = await run(['audit', 'verify', emptyLog(), '--node', '1'], answers);
  expect(err).not.toContain('lacks');
});

test('heads that were saved to a file verify a log without the cluster', async () => {
  const file = join(temporaryFolder(), 'heads.json');
  const ofNode1 = cluster(() => ({ heads, keys }));
  const exported = await run(['audit', 'heads', file], ofNode1);
  expect(exported.status).toBe(0);
  expect(JSON.parse(readFileSync(file, 'utf8'))).toMatchObject({ clusterId });
  expect((await run(['audit', 'heads', file], ofNode1)).err).toContain('already exists');

  const log = emptyLog();
  const args = ['audit', 'verify', log, '--node', '1', '--heads', file];
  const { status, err, calls } = await run(args);
  expect([status, calls]).toEqual([3, []]);
  expect(err).toContain('the cluster knows of record 2: it was truncated');
  writeFileSync(file, '{}');
  expect((await run(args)).err).toContain('was not written by "strongroom audit heads"');
});

test('a node that does not answer is reported, and the others are compared', async () => {
  const answers = cluster((node) => {
    if (node === 3) throw new StrongroomError('client.unreachable', 'Nobody answers');
    return { heads, keys };
  });
  const { err } = await run(['audit', 'verify', emptyLog(), '--node', '1'], answers);
  expect(err).toContain('Node n3 was not compared: Nobody answers');
});
