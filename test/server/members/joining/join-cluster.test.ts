import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { freePorts } from '../../../../src/cli/local-cluster/index.ts';
import {
  type Clock,
  StrongroomError,
  SystemRandom,
  systemClock,
} from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { createJoinToken } from '../../../../src/server/cluster/certificates/index.ts';
import { parseNodeConfig } from '../../../../src/server/config/index.ts';
import { joinCluster } from '../../../../src/server/members/joining/join-cluster.ts';
import { ApiFixture } from '../../../api/fixture.ts';
import { recordingLogger } from '../../../harness/seal.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const ports = await freePorts(4);
const [api, peer, ...dead] = ports.map((port) => `127.0.0.1:${port}`);
const own = { api: `${api}`, peer: `${peer}`, metrics: '' };

/** A joining node's configuration, with a token that contains `addresses`. */
function joining(ways: { readonly addresses: readonly string[]; readonly caFile?: string }) {
  const folder = temporaryFolder();
  const tokenFile = join(folder, 'token');
  const wanted = { caFingerprint: 'ab'.repeat(32), kind: 'voter', region: 'local' } as const;
  const lasting = { ttlMs: 60_000, nowMs: Date.now(), random: new SystemRandom() };
  writeFileSync(tokenFile, createJoinToken({ ...wanted, ...lasting }).text);
  return parseNodeConfig(
    JSON.stringify({
      name: 'b',
      dataDir: join(folder, 'data'),
      api: { listen: own.api },
      peer: { listen: own.peer },
      join: { tokenFile, ...ways },
      seal: { slots: [{ name: 'paper', kind: 'shamir' }] },
    }),
    'test',
  );
}

it('a joining node tries the next address if the first does not answer', async () => {
  const config = joining({ addresses: dead });
  const { log, lines } = recordingLogger();
  const stopping = new AbortController();
  const clock: Clock = {
    ...systemClock,
    after(_delayMs, callback) {
      if (lines.length === dead.length) stopping.abort(new Error('asked both'));
      return systemClock.after(0, callback);
    },
  };
  const options = { version: '1', clock, log, signal: stopping.signal };
  await expect(joinCluster(config, own, options)).rejects.toThrow('asked both');
  expect(lines.map((line) => dead.findIndex((one) => line.includes(one)))).toEqual([0, 1]);
});

it('a node that exited before it got its answer is recognised by its key when it joins again', async () => {
  await using api = await ApiFixture.start();
  const caFile = join(temporaryFolder(), 'ca.pem');
  writeFileSync(caFile, api.identity.ca);
  const config = joining({ addresses: [api.address], caFile });
  const asked: unknown[] = [];
  api.vault.handlers.set('cluster.join', ({ payload }) => {
    asked.push(payload['certificateRequest']);
    throw new StrongroomError('node.internal', 'The answer was lost');
  });
  const { signal } = new AbortController();
  const options = { version: '1', clock: systemClock, log: quietLogger, signal };
  const lost = { code: 'node.internal' };
  await expect(joinCluster(config, own, options)).rejects.toMatchObject(lost);
  await expect(joinCluster(config, own, options)).rejects.toMatchObject(lost);
  expect(asked[1]).toBe(asked[0]);
  // The other node was accepted with its own name and addresses.
  const other = { ...config, name: 'c' };
  await expect(joinCluster(other, own, options)).rejects.toMatchObject(lost);
  expect(asked[2]).not.toBe(asked[0]);
});

it('a node asks again if dual control was turned on during its request', async () => {
  await using api = await ApiFixture.start();
  const caFile = join(temporaryFolder(), 'ca.pem');
  writeFileSync(caFile, api.identity.ca);
  const codes = ['seal.dual-control', 'cluster.join-refused'] as const;
  let requests = 0;
  api.vault.handlers.set('cluster.join', () => {
    throw new StrongroomError(codes[requests++] ?? 'node.internal', 'Refused');
  });
  const { signal } = new AbortController();
  const options = { version: '1', clock: systemClock, log: quietLogger, signal };
  await expect(
    joinCluster(joining({ addresses: [api.address], caFile }), own, options),
  ).rejects.toMatchObject({ code: 'cluster.join-refused' });
});
