// A program that runs for years. For each line of its input, it stores that line as its password and encrypts it. It first
// checks that nothing which was acknowledged earlier is lost.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { connect } from '../../../dist/client/index.js';

const roleId = readFileSync('role-id', 'utf8').trim();
const client = await connect({ login: { method: 'approle', roleId, secretIdFile: 'secret-id' } });
const key = { mount: 'transit', name: 'cards' };
const ciphertexts = new Map();
let stored;

async function work(password) {
  for (const [plain, ciphertext] of ciphertexts) {
    const { plaintext } = await client.call('transit.decrypt', { ...key, ciphertext });
    assert.equal(Buffer.from(plaintext).toString(), plain);
  }
  if (stored !== undefined) {
    const { data } = await client.kv.get('shop/db', { version: stored.version });
    assert.equal(data.password, stored.password);
  }
  const { version } = await client.kv.put('shop/db', { password });
  stored = { version, password };
  const { ciphertext } = await client.call('transit.encrypt', {
    ...key,
    plaintext: Buffer.from(password),
  });
  ciphertexts.set(password, ciphertext);
}

for await (const password of createInterface(process.stdin))
  console.log(
    await work(password).then(
      () => 'ok',
      (error) => JSON.stringify(String(error)),
    ),
  );
await client.close();
