// Watches secret/orders, and writes each new order exactly once to secret/receipts/typescript.
import { connect } from 'strongroom-client';

// The client discovers the other nodes, retries with request ids, logs in again, and resumes the watch.
const { ROLE_ID: roleId = '', SECRET_ID: secretId } = process.env;
const client = await connect({ login: { method: 'approle', roleId, secretId } });

let isFirst = true;
for await (const { events } of client.watch({ mount: 'secret', path: 'orders' })) {
  if (isFirst) console.log('watching');
  isFirst = false;
  for (const { kind, path, version } of events) {
    if (kind !== 'put') continue;
    const { data = {} } = await client.kv.get(path, { version });
    const receipt = await client.kv.put('receipts/typescript', data);
    console.log(`${path} has receipt ${receipt.version}`);
  }
}
