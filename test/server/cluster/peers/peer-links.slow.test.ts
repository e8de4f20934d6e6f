import { describe, expect, it } from 'vitest';
import { TcpProxy } from '../../../../chaos/index.ts';
import {
  deferred,
  type OnBack,
  SecretBytes,
  StrongroomError,
  systemClock,
} from '../../../../src/lib/index.ts';
import { quietLogger } from '../../../../src/lib/telemetry/index.ts';
import { decodeMessage, encodeMessage, methods } from '../../../../src/lib/wire/index.ts';
import type { KeyProof } from '../../../../src/server/cluster/peers/key-proof.ts';
import { PeerCalls } from '../../../../src/server/cluster/peers/peer-exchange.ts';
import { PeerPort } from '../../../../src/server/cluster/peers/peer-port.ts';
import type { NodeReport } from '../../../../src/server/cluster/peers/peer-request.ts';
import type { Member } from '../../../../src/server/cluster/records/member.ts';
import type { VaultRequest } from '../../../../src/vault/index.ts';
import { startSilentFront } from '../../../harness/silent-front.ts';
import {
  answering,
  answeringNode,
  anyRequest,
  ask,
  linksTo,
  listen,
  one,
  unsealed,
} from './nodes.ts';

const portOf = (address: string) => Number(address.split(':').at(-1));
const failureOf = (work: Promise<unknown>) => work.catch((error: unknown) => error);
const report = { node: 1, leader: 1, role: 'leader' } as NodeReport;

describe('a request to another node', () => {
  it('is answered concurrently with others, in any order, each to its caller', async () => {
    const gates = new Map<string, () => void>();
    const handle = answering(async (question) => {
      if (question.startsWith('late'))
        await new Promise<void>((resolve) => gates.set(question, resolve));
      if (question === 'last') for (const open of gates.values()) open();
      return `answer to ${question}`;
    });
    const links = linksTo(await answeringNode({ handle }));
    const late = Array.from({ length: 300 }, (_, i) => ask(links, `late ${i}`));
    expect(await ask(links, 'quick')).toBe('answer to quick');
    expect(await ask(links, 'last')).toBe('answer to last');
    expect(await Promise.all(late)).toEqual(late.map((_, i) => `answer to late ${i}`));
  });

  it('fails with the remote error code, and errors without a code are not passed on', async () => {
    const handle = answering((question) => {
      if (question !== 'coded') throw new Error('the secret is x');
      throw new StrongroomError('raft.not-leader', 'It does not lead', { details: { leader: 3 } });
    });
    const links = linksTo(await answeringNode({ handle }));
    expect(await failureOf(ask(links, 'coded'))).toMatchObject({
      code: 'raft.not-leader',
      message: 'It does not lead',
      details: { leader: '3' },
    });
    const bug = await failureOf(ask(links, 'bug'));
    expect(bug).toMatchObject({ code: 'node.internal' });
    expect(String(bug)).not.toContain('secret');
  });

  it("has its sender's region if it names none", async () => {
    const handle = (request: VaultRequest) =>
      answering(async () => String(request.region))(request);
    expect(await ask(linksTo(await answeringNode({ handle })), 'where')).toBe('west');
  });

  it('may be for the node itself', async () => {
    const links = linksTo(await answeringNode({ handlers: { report: () => report } }));
    const caller = new PeerCalls(links);
    expect(await caller.request(1, { kind: 'report' })).toEqual(report);
    const unknown = { kind: 'of-tomorrow' } as never;
    expect(await failureOf(caller.request(1, unknown))).toMatchObject({ code: 'request.invalid' });
  });

  it('is cancelled when its caller gives up', async () => {
    const cancelled = deferred<unknown>();
    const arrived = deferred<void>();
    const handle = answering((_, signal) => {
      arrived.resolve();
      signal.addEventListener('abort', () => cancelled.resolve(signal.reason));
      return new Promise(() => undefined);
    });
    const links = linksTo(await answeringNode({ handle }));
    const giveUp = new AbortController();
    const answer = failureOf(ask(links, 'x', giveUp.signal));
    await arrived.promise;
    const enough = new StrongroomError('request.cancelled', 'Enough');
    giveUp.abort(enough);
    expect(await answer).toBe(enough);
    expect(await cancelled.promise).toMatchObject({ code: 'request.cancelled' });
  });

  it('has an unknown outcome when the connection is lost after it was sent', async () => {
    const arrived = deferred<void>();
    const handle = answering(() => {
      arrived.resolve();
      return new Promise(() => undefined);
    });
    const port = portOf(await answeringNode({ handle }));
    await using proxy = await TcpProxy.listen({ port });
    const links = linksTo(`127.0.0.1:${proxy.port}`);
    const lost = failureOf(ask(links, 'write'));
    await arrived.promise;
    proxy.set({ kind: 'cut' });
    expect(await lost).toMatchObject({ code: 'replication.outcome-unknown' });
    expect(await failureOf(ask(links, 'again'))).toMatchObject({
      code: 'replication.unreachable',
    });
  });

  it('is accepted only from members', async () => {
    let handled = 0;
    let isMember = true;
    const handle = answering(async () => String(++handled));
    const address = await answeringNode({ handle, isMember: () => isMember });
    // It claims to be another node than its certificate names.
    const liar = failureOf(ask(linksTo(address, {}, 3), 'x'));
    expect(await liar).toMatchObject({ code: 'replication.unreachable' });
    const links = linksTo(address);
    expect(await ask(links, 'x')).toBe('1');
    isMember = false;
    expect(await failureOf(ask(links, 'x'))).toMatchObject({
      code: 'replication.outcome-unknown',
    });
    expect(await failureOf(ask(links, 'x'))).toMatchObject({
      code: 'replication.unreachable',
      cause: { message: expect.stringContaining('not a member') },
    });
    expect(handled).toBe(1);
  });
});

describe("a node's report about a client", () => {
  const request = {
    operation: 'kv.put',
    payload: { mount: 'secret', path: 'a', data: Buffer.from('b') },
    token: 'one',
    namespace: 'team/a',
    consistency: { kind: 'at-least', revision: 2 ** 40 } as const,
    requestId: Buffer.alloc(16, 7),
    requestAgeMs: 12_345,
    correlationId: 'two',
  };
  const seen = {
    remoteAddress: '192.0.2.1:5',
    clientCertificates: [Buffer.from('leaf'), Buffer.from('issuer')],
    wrapMs: 60_000,
  };
  const consumer = 'billing';
  const { signal } = new AbortController();

  /** The request that node 1 receives when node 2 forwards it. */
  async function handedOn(keys: KeyProof | undefined) {
    const heard = deferred<object>();
    const handle = (asked: object) => {
      heard.resolve(asked);
      return Promise.resolve({ payload: {} });
    };
    const address = await answeringNode({ handle });
    await new PeerCalls(linksTo(address, { keys })).forward(1, {
      ...request,
      ...seen,
      consumer,
      signal,
    });
    return heard.promise;
  }

  it('is trusted while the node proves that it is unsealed', async () => {
    expect(await handedOn(unsealed())).toMatchObject({ ...request, ...seen });
  });

  it('has the name that the client sends', async () => {
    expect(await handedOn(undefined)).toMatchObject({ consumer });
  });

  it.each([
    ['is sealed', undefined],
    ['has the keys of another cluster', unsealed(2)],
  ] as const)('is not trusted when it %s', async (_, keys) => {
    const asked = await handedOn(keys);
    expect(asked).toMatchObject({ ...request, remoteAddress: 'node-2/192.0.2.1:5' });
    expect(asked).not.toHaveProperty('clientCertificates');
    expect(asked).not.toHaveProperty('wrapMs');
  });

  it('is trusted again as soon as the node is unsealed, and no longer once it is sealed', async () => {
    const addresses: string[] = [];
    const handle = async ({ remoteAddress }: { readonly remoteAddress: string }) => {
      addresses.push(remoteAddress);
      return { payload: {} };
    };
    const keys = unsealed();
    const calls = new PeerCalls(linksTo(await answeringNode({ handle }), { keys }));
    const ask = () => calls.forward(1, { ...request, ...seen, signal });
    await ask();
    keys.use(undefined);
    await ask();
    keys.use({ deriveSecret: () => SecretBytes.take(new Uint8Array(32).fill(1)) });
    await ask();
    expect(addresses).toEqual([
      seen.remoteAddress,
      `node-2/${seen.remoteAddress}`,
      seen.remoteAddress,
    ]);
  });

  it('may cause a refusal, and the client is then sent to another node', async () => {
    const handle = () =>
      Promise.reject(new StrongroomError('auth.permission-denied', 'Only wrapped'));
    const calls = new PeerCalls(linksTo(await answeringNode({ handle })));
    const ask = (wrapMs?: number) =>
      failureOf(calls.forward(1, { ...request, ...seen, wrapMs, signal }));
    expect(await ask(60_000)).toMatchObject({
      code: 'seal.sealed',
      traits: { retry: 'other-node' },
    });
    expect(await ask()).toMatchObject({ code: 'auth.permission-denied' });
  });
});

describe('a node that was picked out', () => {
  it.each([
    ['gets a client’s request once it has shown that it is unsealed', unsealed(), 'handled'],
    ['gets none while it is sealed', undefined, 'seal.sealed'],
    ['gets none with the keys of another cluster', unsealed(2), 'seal.sealed'],
  ])('%s', async (_, shown, outcome) => {
    let handled = 0;
    const address = await answeringNode({
      handle: answering(async () => String(++handled)),
      handlers: {
        async work(request, { node: to }) {
          const challenge = request.kind === 'show-keys' ? request.challenge : '';
          const proof = shown?.of({ as: 'asked', node: 1, to, challenge })() ?? [];
          return { proof: Buffer.from(proof).toString('base64') };
        },
      },
    });
    const calls = new PeerCalls(linksTo(address), {
      node: 2,
      keys: unsealed(),
      members: { get: () => ({ kind: 'replica' }) as Member },
    });
    const asked = calls.forwardTo(1, anyRequest('x')).then(
      () => 'handled',
      ({ code }: StrongroomError) => code,
    );
    expect(await asked).toBe(outcome);
    expect(handled).toBe(outcome === 'handled' ? 1 : 0);
  });
});

describe('the links to other nodes', () => {
  const echo = answering(async (question) => question);

  it('notice a peer that is silently cut off', async () => {
    const arrived = deferred<void>();
    const handle = answering(() => {
      arrived.resolve();
      return new Promise(() => undefined);
    });
    await using proxy = await TcpProxy.listen({ port: portOf(await answeringNode({ handle })) });
    const lost = failureOf(ask(linksTo(`127.0.0.1:${proxy.port}`), 'write'));
    await arrived.promise;
    proxy.set({ kind: 'stall' });
    expect(await lost).toMatchObject({ code: 'replication.outcome-unknown' });
  });

  it('do not lose a peer because either was busy for more than a second', async () => {
    const arrived = deferred<void>();
    const gate = deferred<void>();
    const handle = answering(async (question) => {
      if (question !== 'write') return question;
      arrived.resolve();
      await gate.promise;
      return question;
    });
    const links = linksTo(await answeringNode({ handle }));
    // On a busy machine, the first attempt to connect may time out.
    await expect.poll(() => ask(links, 'first').catch(() => '')).toBe('first');
    const answer = ask(links, 'write');
    await arrived.promise;
    // The next ping is due during the first stall. The second stall begins just after it was sent.
    for (let stall = 0; stall < 2; stall++) {
      const until = performance.now() + 1_300;
      while (performance.now() < until);
      await new Promise((resolve) => setTimeout(resolve, 0));
    }
    expect(await ask(links, 'another')).toBe('another');
    gate.resolve();
    expect(await answer).toBe('write');
  });

  it('are restored once the other side is back', async () => {
    await using proxy = await TcpProxy.listen({
      port: portOf(await answeringNode({ handle: echo })),
    });
    const links = linksTo(`127.0.0.1:${proxy.port}`);
    expect(await ask(links, 'before')).toBe('before');
    proxy.set({ kind: 'cut' });
    expect(await failureOf(ask(links, 'during'))).toBeInstanceOf(StrongroomError);
    proxy.set({ kind: 'pass' });
    await expect.poll(() => ask(links, 'after').catch(() => '')).toBe('after');
  });

  it('are established even if that takes longer than callers wait, as between overloaded nodes', async () => {
    const port = portOf(await answeringNode({ handle: echo }));
    await using front = await startSilentFront(port, 0, 150);
    const links = linksTo(`127.0.0.1:${front.port}`, { connectTimeoutMs: 100 });
    expect(await failureOf(ask(links, 'early'))).toMatchObject({
      code: 'replication.unreachable',
    });
    await expect.poll(() => ask(links, 'late').catch(() => '')).toBe('late');
  });

  it('are retried as soon as a probe is answered, without waiting for earlier attempts', async () => {
    const port = portOf(await answeringNode({ handle: echo }));
    await using front = await startSilentFront(port, 3);
    const reports: OnBack[] = [];
    let nowMs = 0;
    // The test decides when a connection is given up.
    const late: (() => void)[] = [];
    const clock = {
      ...systemClock,
      monotonicMs: () => nowMs,
      after(_: number, callback: () => void) {
        late.push(callback);
        return { cancel: () => undefined };
      },
    };
    const probes = { silent: (_: string, onBack: OnBack) => void reports.push(onBack) };
    const links = linksTo(`127.0.0.1:${front.port}`, { clock, probes });
    const lost = failureOf(ask(links, 'lost'));
    await expect.poll(() => front.sockets.length).toBe(1);
    late.shift()?.();
    const unreachable = { code: 'replication.unreachable' };
    expect(await lost).toMatchObject(unreachable);
    // The clock doesn't advance, so pauses never end by themselves.
    expect(await failureOf(ask(links, 'early'))).toMatchObject(unreachable);
    // Only the connection that nobody waits for is being opened.
    await expect.poll(() => front.sockets.length).toBe(2);
    const [onBack] = reports;
    onBack?.(nowMs);
    const waiting = failureOf(ask(links, 'begun before the knock'));
    await expect.poll(() => front.sockets.length).toBe(3);
    nowMs = 1;
    onBack?.(nowMs);
    expect(await waiting).toMatchObject(unreachable);
    expect(await ask(links, 'after')).toBe('after');
  });

  it('buffer only a limited amount for a node that reads nothing', async () => {
    await using front = await startSilentFront(1, Number.POSITIVE_INFINITY);
    const links = linksTo(`127.0.0.1:${front.port}`);
    const long = 'x'.repeat(15 * 1024 * 1024);
    const asked = Array.from({ length: 5 }, () => failureOf(ask(links, long)));
    expect(await asked[4]).toMatchObject({ code: 'request.overloaded' });
    await links[Symbol.asyncDispose]();
    expect(await asked[0]).toMatchObject({ code: 'replication.unreachable' });
  });

  it('report a failure whose code only a later release knows', async () => {
    const { path, request, response } = methods['pipeline.open'];
    const port = new PeerPort({ tls: one, clock: systemClock });
    port.answer(path, (call) => {
      call.begin();
      call.messages().on('data', (bytes: Buffer) => {
        const error = { code: 'seal.of-tomorrow', message: 'It is too early' };
        const answers = decodeMessage(request, bytes).calls.map(({ id }) => ({ id, error }));
        call.send(encodeMessage(response, { answers }));
      });
    });
    expect(await failureOf(ask(linksTo(await listen(port)), 'x'))).toMatchObject({
      code: 'node.internal',
      message: expect.stringContaining('seal.of-tomorrow'),
      traits: { retry: 'never' },
    });
  });

  it('warn once about a node that stays down, and not about one that is only restarted', async () => {
    const said: string[] = [];
    const note = (level: string) => (fields: object, message: string) =>
      void said.push(`${level}: ${message} ${Object.keys(fields).join()}`);
    const log = { ...quietLogger, info: note('info'), warn: note('warn') };
    let nowMs = 0;
    const links = linksTo('127.0.0.1:1', {
      log,
      // There is no pause between two attempts.
      clock: { ...systemClock, monotonicMs: () => (nowMs += 60_000) },
    });
    const usual = 'info: Cannot connect to a peer yet why';
    for (let tries = 1; tries <= 12; tries++) await failureOf(ask(links, 'x'));
    expect(said).toEqual([
      ...Array.from({ length: 9 }, () => usual),
      'warn: Cannot connect to a peer why',
    ]);
  });

  it('report that nothing was done if nobody listens or the node is unknown', async () => {
    const links = linksTo('127.0.0.1:1');
    const unreachable = { code: 'replication.unreachable' };
    expect(await failureOf(ask(links, 'x'))).toMatchObject(unreachable);
    expect(await failureOf(ask(links, 'x', undefined, 9))).toMatchObject(unreachable);
  });
});
