/**
 * `node test/harness/everything/main.ts fill|use|change FILE` fills the vault at VAULT_ADDR and writes the credentials
 * to FILE, uses those in FILE, or changes the vault and prints the new ones. It reads VAULT_TOKEN, VAULT_CACERT, VAULT_NAMESPACE and, for the database engine,
 * POSTGRES_URL.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { changeEverything } from './changes.ts';
import { fillEverything, useEverything, VaultApi } from './everything.ts';
import { postgresAt } from './postgres-at.ts';

const [step, file] = process.argv.slice(2);
const { VAULT_ADDR, VAULT_TOKEN, VAULT_CACERT, VAULT_NAMESPACE, POSTGRES_URL } = process.env;
if (
  !['fill', 'use', 'change'].includes(step ?? '') ||
  file === undefined ||
  VAULT_ADDR === undefined
)
  throw new Error('Usage: VAULT_ADDR=URL VAULT_TOKEN=TOKEN main.ts fill|use|change FILE');
using http = new VaultHttp({
  addresses: [VAULT_ADDR],
  token: VAULT_TOKEN,
  ca: VAULT_CACERT && readFileSync(VAULT_CACERT, 'utf8'),
});
const vault = new VaultApi(http, { namespace: VAULT_NAMESPACE });
const database = POSTGRES_URL === undefined ? undefined : postgresAt(POSTGRES_URL);
if (step === 'fill') {
  const credentials = await fillEverything(vault, database);
  writeFileSync(file, `${JSON.stringify(credentials, null, 2)}\n`, { mode: 0o600 });
} else if (step === 'change') {
  const changes = await changeEverything(vault, JSON.parse(readFileSync(file, 'utf8')));
  process.stdout.write(`${JSON.stringify(changes, null, 2)}\n`);
} else {
  const credentials = JSON.parse(readFileSync(file, 'utf8'));
  const failures = await useEverything(vault, credentials, database);
  for (const name of Object.keys(credentials))
    process.stdout.write(`${name}: ${failures[name] ?? 'works'}\n`);
  process.exitCode = Object.keys(failures).length === 0 ? 0 : 1;
}
