/** What a careless tenant does. It runs in a thread of its own, so that it doesn't delay the other tenants' clients. */
import { once } from 'node:events';
import { setPriority } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parentPort, workerData } from 'node:worker_threads';
import { connect } from '../../../src/client/index.ts';
import { base64, heavyRequests, mount, policyOf, range, reading } from '../heavy-requests.ts';
import { inBatches } from '../in-batches.ts';
import { Refusal, type Send, type TenantAccess, tenantSender } from '../tenant-sender.ts';

/** Sent when an act begins, and again when it has ended. */
export interface ActReport {
  readonly act: string;
  /** "done", or the code of the error that stopped it. */
  readonly outcome?: string;
}

const { niceness, ...access } = workerData as Required<TenantAccess> & { niceness: number };
// On Linux, a priority applies to one thread.
if (process.platform === 'linux' && niceness > 0) setPriority(niceness);
const sendOnce = tenantSender(access);
const inChild = { 'x-vault-namespace': `${access.namespace}/child-0` };

/** Like a real client, it tries again if it is too fast. */
const send: Send = async (...request) => {
  for (;;) {
    try {
      return await sendOnce(...request);
    } catch (error) {
      if (!(error instanceof Refusal) || error.code !== 'request.rate-limited') throw error;
      await sleep(100);
    }
  }
};

/** Sends many requests at once, and reports the first failure when all have ended. */
async function flood(count: number, request: (at: number) => Promise<unknown>): Promise<void> {
  for (const ended of await Promise.allSettled(range(count).map(request)))
    if (ended.status === 'rejected') throw ended.reason;
}

async function oneByOne(count: number, request: (at: number) => Promise<unknown>): Promise<void> {
  for (const at of range(count)) await request(at);
}

await using client = await connect({ addresses: [access.url], ca: access.ca, token: access.token });
const watches = new AbortController();

/** The watches stay open during all later acts. */
async function openWatch(): Promise<void> {
  const options = { namespace: access.namespace, signal: watches.signal };
  const batches = client.watch({ mount: 'kv', path: '' }, options)[Symbol.asyncIterator]();
  await batches.next();
  const follow = async () => {
    while ((await batches.next()).done !== true);
  };
  follow().catch(() => {});
}

const heavy = (act: keyof typeof heavyRequests) => ({
  [act]: async () => (await heavyRequests[act](send))(),
});

/** The acts that fill a limit come last, because they leave no room for the others. */
const acts: Readonly<Record<string, () => Promise<unknown>>> = {
  '1,010 idle watches': () => inBatches(range(1_010), openWatch),
  ...heavy('a policy of 15,000 paths'),
  ...heavy('four such policies at once'),
  ...heavy('the first request with such a policy'),
  ...heavy('a batch of 10,000 encryptions'),
  ...heavy('50 lists of 10,000 names at once'),
  async '20 RSA keys of 4,096 bits at once'() {
    const transit = await mount(send, 'transit');
    await flood(20, (at) => send(`POST ${transit}/keys/key-${at}`, { type: 'rsa-4096' }));
  },
  async '100 new passwords at once'() {
    await send('POST sys/auth/people', { type: 'userpass' });
    await flood(100, (at) => send(`POST auth/people/users/user-${at}`, { password: base64(12) }));
  },
  '100 deleted mounts': () =>
    oneByOne(100, async () => send(`DELETE sys/mounts/${await mount(send, 'kv-v2')}`)),
  '100 child namespaces': () => oneByOne(100, (at) => send(`POST sys/namespaces/child-${at}`, {})),
  'a flood of reads in a child namespace': () =>
    flood(50, () =>
      oneByOne(200, () => sendOnce('GET sys/policies/acl/default', undefined, inChild)),
    ),
  '1,050 mounts below one folder': () => oneByOne(1_050, (at) => mount(send, 'kv-v2', `g/${at}`)),
  'tokens without end': () =>
    inBatches(range(5_000), () => send('POST auth/token/create', {}, inChild)),
  '5,000 wrapping tokens': () =>
    inBatches(range(5_000), () =>
      send('POST sys/wrapping/wrap', { a: 'b' }, { 'x-vault-wrap-ttl': '1h' }),
    ),
  'secrets of 500 kB without end': () =>
    oneByOne(200, (at) => send(`POST kv/data/large-${at}`, { data: { value: base64(375_000) } })),
  'policies of 310 kB without end': () =>
    oneByOne(63, (at) => send(`PUT sys/policies/acl/more-${at}`, policyOf(4_800, reading))),
};

/** Waits for the reply, so that each act begins when the other tenants are at work. */
async function report(message: ActReport): Promise<void> {
  if (parentPort === null) throw new Error('This file is the program of a thread');
  parentPort.postMessage(message);
  await once(parentPort, 'message');
}

for (const [act, run] of Object.entries(acts)) {
  await report({ act });
  const outcome = await run().then(
    () => 'done',
    (error: Error & { readonly code?: string }) => error.code ?? error.message,
  );
  await report({ act, outcome });
}
watches.abort();
