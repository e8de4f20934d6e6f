import { expect, it } from 'vitest';
import { TcpProxy } from '../../../../chaos/index.ts';
import { deferred } from '../../../../src/lib/index.ts';
import type { NodeId } from '../../../../src/raft/index.ts';
import { watchPreviousLeaders } from '../../../../src/server/cluster/peers/previous-leaders.ts';
import { answering, answeringNode, ask, linksTo } from './nodes.ts';

const node = (id: number) => id as NodeId;

/** Node 1, which answers everything except writes, and a client that was connected to it. */
async function formerLeader() {
  const arrived = deferred<void>();
  const gate = deferred<void>();
  const handle = answering(async (question) => {
    if (question !== 'write') return question;
    arrived.resolve();
    await gate.promise;
    return question;
  });
  const address = await answeringNode({ handle });
  const proxy = await TcpProxy.listen({ port: Number(address.split(':').at(-1)) });
  const links = linksTo(`127.0.0.1:${proxy.port}`);
  const write = ask(links, 'write').catch((error: unknown) => error);
  await arrived.promise;
  const answered = deferred<void>();
  const watch = watchPreviousLeaders(links, async (_, signal) => {
    const report = await ask(links, 'report', signal);
    answered.resolve();
    return report;
  });
  return {
    write,
    gate,
    proxy,
    watch,
    answered,
    [Symbol.asyncDispose]: () => proxy[Symbol.asyncDispose](),
  };
}

it('a request to a silent former leader may be sent to the next one', async () => {
  await using former = await formerLeader();
  former.watch({ leader: node(1) });
  former.proxy.set({ kind: 'stall' });
  former.watch({ leader: undefined });
  expect(await former.write).toMatchObject({ code: 'replication.outcome-unknown' });
});

it('a former leader that still answers keeps its requests', async () => {
  await using former = await formerLeader();
  former.watch({ leader: node(1) });
  former.watch({ leader: node(3) });
  await former.answered.promise;
  await new Promise((resolve) => setImmediate(resolve));
  former.gate.resolve();
  expect(await former.write).toBe('write');
});
