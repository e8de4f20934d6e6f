import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { transitEngine } from '../../src/plugins/engines/index.ts';
import { managedKeys, noHsms } from '../../src/vault/index.ts';
import { samplesOf } from '../harness/manual/samples.ts';
import { startTlsVault } from '../harness/tls-vault.ts';

const samples = samplesOf(readFileSync('docs/guides/delivery/gitops.md', 'utf8'));
const textOf = (wanted: RegExp) => samples.find(({ text }) => wanted.test(text))?.text ?? '';

// sops isn't in any registry that the project's tools come from, so its calls are made here:
// `hcvault/keysource.go` of 3.9 writes the data key of a file to "encrypt" and reads it from "decrypt", at
// the address in the file.
it('the policies of the page are what sops needs, and no more', async () => {
  await using vault = await startTlsVault([transitEngine(managedKeys(noHsms))]);
  const rules = textOf(/policy write sops-reader/);
  const tokens: Record<string, string> = {};
  for (const who of ['writer', 'reader']) {
    const [, policy] = new RegExp(`printf '([^']+)' > sops-${who}\\.hcl`).exec(rules) ?? [];
    await vault.ask(`PUT sys/policies/acl/sops-${who}`, { policy });
    const { json } = await vault.ask('POST auth/token/create', { policies: [`sops-${who}`] });
    tokens[who] = json.auth.client_token;
  }
  await vault.ask('POST sys/mounts/transit', { type: 'transit' });
  await vault.ask('POST transit/keys/sops', {});

  const { creation_rules } = parse(textOf(/creation_rules/));
  const url = new URL(creation_rules[0].hc_vault_transit_uri);
  const [, engine, , name] = url.pathname.slice(1).split('/');
  const ask = (verb: string, body: object, who: string) =>
    vault.ask(`PUT ${engine}/${verb}/${name}`, body, { token: tokens[who] ?? '' });

  const dataKey = randomBytes(32).toString('base64');
  const sealed = await ask('encrypt', { plaintext: dataKey }, 'writer');
  const { ciphertext } = sealed.json.data;
  expect(ciphertext).toMatch(/^vault:v1:/);
  await vault.ask('POST transit/keys/sops/rotate', {});
  const opened = await ask('decrypt', { ciphertext }, 'reader');
  expect(opened.json.data.plaintext).toBe(dataKey);
  expect((await ask('decrypt', { ciphertext }, 'writer')).status).toBe(403);
  expect((await ask('encrypt', { plaintext: dataKey }, 'reader')).status).toBe(403);
});
