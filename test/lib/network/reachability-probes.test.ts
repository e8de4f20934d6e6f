import { once } from 'node:events';
import { createServer, type LookupFunction } from 'node:net';
import { expect, test } from 'vitest';
import { deferred, ReachabilityProbes } from '../../../src/lib/index.ts';
import { freePort } from '../../harness/free-port.ts';

/** A port that reports when each connection is closed. */
async function startDoor(at?: number) {
  const port = at ?? (await freePort());
  const closed: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.resume();
    socket.on('close', () => {
      closed.push('one');
      server.emit('left');
    });
  });
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as { port: number }).port,
    left: () => once(server, 'left'),
    stop: () => new Promise<void>((resolve) => server.close(() => resolve())),
  };
}

/** A simulated network. Attempts to connect while it is cut never get an answer. */
function startNetwork() {
  let isCut = true;
  const asked: number[] = [];
  const lookup: LookupFunction = (_host, options, callback) => {
    asked.push(performance.now());
    if (isCut) return;
    if (options.all === true) callback(null, [{ address: '127.0.0.1', family: 4 }]);
    else callback(null, '127.0.0.1', 4);
  };
  const heal = () => {
    isCut = false;
  };
  return { lookup, asked, heal };
}

test('a probe reports once when a silent address answers, and which attempts are lost', async () => {
  const door = await startDoor();
  const network = startNetwork();
  using probes = new ReachabilityProbes({ lookup: network.lookup });
  const back = deferred<number>();
  const shown: number[] = [];
  const onBack = (knockedAtMs: number) => {
    shown.push(knockedAtMs);
    back.resolve(knockedAtMs);
  };
  probes.silent(`peer.test:${door.port}`, onBack);
  probes.silent(`peer.test:${door.port}`, onBack);
  await expect.poll(() => network.asked.length).toBeGreaterThan(1);
  expect(shown).toEqual([]);
  network.heal();
  const healedAtMs = performance.now();
  const left = door.left();
  expect(await back.promise).toBeGreaterThanOrEqual(healedAtMs);
  // The probe closes its connection at once.
  await left;
  expect(shown).toHaveLength(1);
  await door.stop();
});

test('an address that answers the first probe is not reported, because it was never silent', async () => {
  const door = await startDoor();
  using probes = new ReachabilityProbes();
  const shown: string[] = [];
  const left = door.left();
  probes.silent(`127.0.0.1:${door.port}`, () => shown.push('back'));
  await left;
  await door.stop();
  // The peer is silent again, and the earlier callers aren't notified.
  const back = deferred<void>();
  probes.silent(`127.0.0.1:${door.port}`, () => back.resolve());
  const later = await startDoor(door.port);
  await back.promise;
  expect(shown).toEqual([]);
  await later.stop();
});

test('a refused probe counts as silence, and the port is reported when it opens again', async () => {
  const door = await startDoor();
  await door.stop();
  using probes = new ReachabilityProbes();
  const back = deferred<void>();
  probes.silent(`127.0.0.1:${door.port}`, () => back.resolve());
  const again = await startDoor(door.port);
  await expect(back.promise).resolves.toBeUndefined();
  await again.stop();
});

test('probing stops some time after the last report', async () => {
  const network = startNetwork();
  let nowMs = 0;
  let due: (() => void) | undefined;
  const clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    after(delayMs: number, callback: () => void) {
      due = () => {
        nowMs += delayMs;
        callback();
      };
      return { cancel: () => (due = undefined) };
    },
  };
  using probes = new ReachabilityProbes({ clock, lookup: network.lookup });
  probes.silent('peer.test:1', () => undefined);
  for (let turns = 0; due !== undefined && turns < 1_000; turns++) due();
  expect(due).toBeUndefined();
  const first = network.asked.length;
  expect(first).toBeLessThan(100);
  // It starts again when the peer is reported as silent again.
  probes.silent('peer.test:1', () => undefined);
  expect(network.asked).toHaveLength(first + 1);
});
