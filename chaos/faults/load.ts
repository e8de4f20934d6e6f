import { z } from 'zod';
import { sleep } from '../../src/lib/index.ts';
import type { VaultClient, VaultClientOptions } from '../environments/environment.ts';
import { mountOnce } from '../environments/mount-once.ts';
import { manyRequests, manyTokens, secretRewritten } from '../evidence/load.ts';
import { duration } from '../scenario/units.ts';
import { defineFault, type Injection } from './fault.ts';

const IN_FLIGHT = 64;
const OWN_TTL_MS = 3_600_000;
const STORM = 'chaos-storm';
const CALL_MS = 10_000;
/** These few keys are overwritten again and again, so the log grows but the state does not. */
const FILLED_KEYS = 8;

/** Calls `one` up to `count` times, with limited concurrency, and stops early if `isOver`. */
async function many(count: number, isOver: () => boolean, one: () => Promise<unknown>) {
  let left = count;
  const lane = async () => {
    while (left-- > 0 && !isOver()) await one();
  };
  await Promise.all(Array.from({ length: Math.min(IN_FLIGHT, count) }, lane));
}

/** Opens a client whose requests are the evidence of the fault. */
async function loadClient({ cluster, load }: Injection, options?: VaultClientOptions) {
  const client = await cluster.client(options);
  return load?.attach(client) ?? client;
}

export const leaseStorm = defineFault({
  name: 'lease-storm',
  summary: 'makes up to thousands of tokens that expire at one moment; the heal revokes the rest',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({
    tokens: z.int().min(1).max(100_000).default(2_000),
    expire: duration().default(5_000),
  }),
  needs: () => ['cluster.load', 'cluster.admin'],
  evidence: manyTokens,
  async inject(injection) {
    const { cluster, parameters, signal, undo, clues } = injection;
    const client = await cluster.client();
    // A game day's token has its policy in the root namespace, so a child in the run's namespace would have no rights.
    const policy = JSON.stringify({ path: { 'auth/token/create': { capabilities: ['update'] } } });
    await client.call('policy.put', { name: STORM, policy });
    const parent = await client.call('token.create', {
      policies: [STORM],
      ttlMs: OWN_TTL_MS,
      displayName: 'storm',
    });
    clues?.set('accessor', parent.accessor);
    const own = await loadClient(injection, { token: parent.token });
    let isRevoked = false;
    undo('revoke the tokens that are left', async () => {
      if (!isRevoked) await own.call('token.revokeSelf', {});
      isRevoked = true;
      await Promise.all([client.close(), own.close()]);
    });
    const { clock } = cluster;
    const end = clock.monotonicMs() + parameters.expire;
    // Stops at the common expiry time, because later tokens would not expire together with the others.
    const isOver = () => signal.aborted || clock.monotonicMs() >= end;
    await many(parameters.tokens, isOver, () => {
      const ttlMs = Math.max(1, Math.ceil(end - clock.monotonicMs()));
      return own.call('token.create', { ttlMs, renewable: false }, { timeoutMs: CALL_MS });
    });
  },
});

export const clientStorm = defineFault({
  name: 'client-storm',
  summary: 'opens many clients at once, which all ask as fast as they are answered',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({ clients: z.int().min(1).max(1_000).default(100) }),
  needs: () => ['cluster.load'],
  evidence: manyRequests('token.lookupSelf'),
  async inject(injection) {
    const { cluster, parameters, undo } = injection;
    const over = new AbortController();
    const clients: VaultClient[] = [];
    undo('close the clients', async () => {
      over.abort();
      await Promise.all(clients.splice(0).map((client) => client.close()));
    });
    const flood = async (client: VaultClient) => {
      while (!over.signal.aborted)
        // The cluster refuses requests under overload, as it should. The client retries a little later.
        await client
          .call('token.lookupSelf', {}, { timeoutMs: CALL_MS })
          .catch(() => sleep(cluster.clock, IN_FLIGHT, over.signal));
    };
    for (let count = 0; count < parameters.clients; count++) {
      const client = await loadClient(injection);
      clients.push(client);
      void flood(client);
    }
  },
});

/** The signing key for the flood. No other workload uses it, and it is not deleted afterwards. */
const FLOOD = 'chaos-flood';

export const signatureFlood = defineFault({
  name: 'signature-flood',
  summary:
    'many clients sign as fast as they are answered, by a key in the HSM that unseals the nodes',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({ clients: z.int().min(1).max(1_000).default(64) }),
  needs: () => ['cluster.load', 'cluster.admin', 'hsm.keys'],
  evidence: manyRequests('transit.sign'),
  async inject(injection) {
    const { cluster, parameters, undo } = injection;
    const over = new AbortController();
    const clients: VaultClient[] = [];
    undo('close the clients', async () => {
      over.abort();
      await Promise.all(clients.splice(0).map((client) => client.close()));
    });
    const first = await cluster.client();
    clients.push(first);
    await mountOnce(first, FLOOD, 'transit');
    const key = { name: FLOOD, library: 'hsm', keyLabel: FLOOD, curve: 'P256' };
    await first.call('hsm.putKey', { ...key, allowGenerateKey: true, anyMount: true });
    const managed = { type: 'managed_key', managedKeyName: FLOOD };
    await first.call('transit.createKey', { mount: FLOOD, name: FLOOD, ...managed });
    const message = { mount: FLOOD, name: FLOOD, input: new Uint8Array(32) };
    const sign = (client: VaultClient) =>
      client.call('transit.sign', message, { timeoutMs: CALL_MS });
    // The first signature must succeed, because otherwise there would be no load.
    await sign(first);
    const flood = async (client: VaultClient) => {
      while (!over.signal.aborted)
        await sign(client).catch(() => sleep(cluster.clock, IN_FLIGHT, over.signal));
    };
    // The first client stays out of the flood, so that its trial signature is no evidence.
    while (clients.length <= parameters.clients) clients.push(await loadClient(injection));
    for (const client of clients.slice(1)) void flood(client);
  },
});

const VALUE_MAX = 512 * 1024;
const filled = (id: string, key: number) => ({ mount: 'secret', path: `chaos/${id}/${key}` });

export const fillLog = defineFault({
  name: 'fill-log',
  summary: 'writes so much that the log is compacted, and a node that is behind needs a snapshot',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({
    value: z
      .int()
      .min(1)
      .max(VALUE_MAX)
      .default(64 * 1024),
    pause: duration().default(5),
  }),
  needs: () => ['log.short', 'cluster.load'],
  evidence: secretRewritten((id) => filled(id, 0)),
  async inject({ cluster, id, parameters, random, undo }) {
    const over = new AbortController();
    const client = await cluster.client();
    const secret = (key: number) => filled(id, key);
    let filling = Promise.resolve();
    let isClosed = false;
    undo('remove what was written', async () => {
      over.abort();
      await filling;
      if (isClosed) return;
      for (let key = 0; key < FILLED_KEYS; key++)
        await client.call('kv.deleteMetadata', secret(key)).catch(() => undefined);
      isClosed = true;
      await client.close();
    });
    // Random data, because it does not compress. Each byte becomes two hexadecimal digits.
    const value = Buffer.from(random.bytes(Math.ceil(parameters.value / 2))).toString('hex');
    const data = new TextEncoder().encode(JSON.stringify({ value }));
    const fill = async () => {
      for (let count = 0; !over.signal.aborted; count++) {
        const request = { ...secret(count % FILLED_KEYS), data };
        await client.call('kv.put', request, { timeoutMs: CALL_MS }).catch(() => undefined);
        await sleep(cluster.clock, parameters.pause, over.signal);
      }
    };
    filling = fill();
  },
});

export const snapshotPressure = defineFault({
  name: 'snapshot-pressure',
  summary: 'saves snapshots of the whole state, one after the other, and throws them away',
  danger: 'mild',
  targets: 'none',
  lasting: true,
  parameters: z.strictObject({ pause: duration().default(100) }),
  needs: () => ['cluster.snapshot'],
  evidence: manyRequests('cluster.saveSnapshot'),
  async inject(injection) {
    const { cluster, parameters, undo } = injection;
    const over = new AbortController();
    const client = await loadClient(injection);
    let saving = Promise.resolve();
    undo('save no more', async () => {
      over.abort();
      await saving;
      await client.close();
    });
    const save = async () => {
      while (!over.signal.aborted) {
        await saveOnce(client, over.signal).catch(() => undefined);
        await sleep(cluster.clock, parameters.pause, over.signal);
      }
    };
    saving = save();
  },
});

async function saveOnce(client: VaultClient, signal: AbortSignal): Promise<void> {
  if (client.saveSnapshot === undefined) throw new Error('The ground cannot save snapshots');
  let bytes = 0;
  for await (const chunk of client.saveSnapshot({ signal })) bytes += chunk.length;
  if (bytes === 0) throw new Error('A snapshot of nothing');
}
