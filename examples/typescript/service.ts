// Watches secret/orders, and copies each order exactly once to secret/receipts/typescript.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, hasCode, type StrongroomClient, StrongroomError } from 'strongroom-client';

const { ROLE_ID: roleId = '', SECRET_ID: secretId } = process.env;
const orders = { mount: 'secret', path: 'orders' };
let connected: StrongroomClient | undefined;
/** The revision up to which all orders have a receipt; 0 if unknown. */
let done = 0;

for (;;) {
  try {
    // The client discovers the other nodes, retries with request ids, and logs in again.
    connected ??= await connect({ login: { method: 'approle', roleId, secretId } });
    await watch(connected);
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const { code, message, traits } = error;
    if (code === 'store.compacted' || code === 'replication.unknown-revision') done = 0;
    else if (traits.retry === 'never') throw error;
    console.error(`resuming after ${code}: ${message}`);
  }
  await sleep(1000);
}

async function watch(client: StrongroomClient): Promise<void> {
  for await (const { events, revision } of client.watch({ ...orders, afterRevision: done })) {
    if (done === 0) await catchUp(client, revision);
    for (const event of events)
      if (event.kind === 'put') await writeReceipt(client, event.path, event.revision);
    done = Math.max(done, revision);
  }
}

/** Handles the orders from before the watch. */
async function catchUp(client: StrongroomClient, revision: number): Promise<void> {
  for (let after: string | undefined = ''; after !== undefined; ) {
    const page = await client.call('kv.scan', { ...orders, after }, atLeast(revision));
    for (const name of page.names) await writeReceipt(client, `orders/${name}`, revision);
    after = page.more ? page.names.at(-1) : undefined;
  }
  console.log('watching');
}

async function writeReceipt(client: StrongroomClient, path: string, revision: number) {
  try {
    const { data } = await client.kv.get(path, atLeast(revision));
    if (data === undefined) return;
    // A request id lasts for a minute and one token. After that, check-and-set prevents a second write.
    await client.kv.put(`receipts/typescript/${path}`, data, { cas: 0 });
    console.log(`${path} has a receipt`);
  } catch (error) {
    // The order was deleted, or already has its receipt.
    if (!hasCode(error, 'kv.not-found', 'kv.check-and-set-mismatch')) throw error;
  }
}

/** Any node that has this revision can respond without the leader. */
function atLeast(revision: number) {
  return { consistency: { kind: 'at-least', revision } } as const;
}
