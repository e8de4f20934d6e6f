import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { pgpKey } from '../../../src/api/http/vault-api/ceremonies.ts';
import { pgpKeyIn } from '../../../src/cli/vault-compat/pgp-keys.ts';
import { withEnvironment } from '../../../src/client/environment.ts';
import { connectionIn } from '../../../src/client/functions/connection.ts';
import { openSecrets } from '../../../src/client/functions/function-secrets.ts';
import { settingsFrom } from '../../../src/client/options.ts';
import { caAt } from '../../../src/delivery/agent/config/connection-config.ts';
import { blankFault } from '../../../src/lib/index.ts';
import { addressOf } from '../../../src/server/audit/audit-targets.ts';
import { readerOf } from '../../../src/server/keys/rekey/pgp.ts';
import { run } from '../../cli/fake-io.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const CAUSE = /it is empty|it has only comments/;
const env = { STRONGROOM_ADDR: 'vault.example', SECRET: 'secret' };

function fileWith(content: string | Buffer): string {
  const file = join(temporaryFolder(), 'file');
  writeFileSync(file, content);
  return file;
}

describe.each([
  ['nothing', ''],
  ['white space', ' \r\n\t\n'],
  ['a byte order mark', '\ufeff'],
  ['the mark of UTF-16', Buffer.from([0xff, 0xfe])],
  ['comments', '\ufeff# one\r\n\n  # two'],
])('a file with %s', (_, content) => {
  it.each([
    'operator init -n 3 -t 2 --holder FILE',
    'status --ca-cert FILE',
    'export to-vault https://vault.example --to-token env:SECRET --to-ca-cert FILE',
  ])('stops "%s" before it changes anything', async (line) => {
    const args = line.replace('FILE', fileWith(content)).split(' ');
    const { status, err, calls } = await run(args, { 'seal.getDualControl': {} }, { env });
    expect(err).toMatch(CAUSE);
    expect(status).toBe(1);
    expect(calls.filter(([name]) => name !== 'seal.getDualControl')).toEqual([]);
  });

  it('is no PGP key', () => {
    expect(() => pgpKeyIn(fileWith(content))).toThrow(CAUSE);
  });

  it('is no CA for clients, the agent or a node', async () => {
    const caFile = fileWith(content);
    const variables = { ...env, STRONGROOM_CACERT: caFile };
    expect(() => withEnvironment({}, variables)).toThrow(CAUSE);
    expect(() => connectionIn(variables)).toThrow(CAUSE);
    const faults: string[] = [];
    caAt(caFile, ['https://vault.example'], (why) => faults.push(why));
    expect(faults.join()).toMatch(CAUSE);
    await expect(addressOf({ to: 'https://audit.example', caFile })).rejects.toThrow(CAUSE);
  });
});

it('a file may have comments beside its content', () => {
  expect(blankFault('# Root\r-----BEGIN CERTIFICATE-----')).toBeUndefined();
});

it('the HTTP API refuses a blank PGP key, but takes "" for none', async () => {
  expect(pgpKey('\n')).not.toHaveLength(0);
  await expect(readerOf(pgpKey('\n'))).rejects.toThrow('not an OpenPGP public key');
  expect(pgpKey('')).toHaveLength(0);
});

it.each([
  'token create --policy',
  'export to-archive - --recipient',
  'kv promote secret/a secret/b --field',
  'run true --broker --only',
])('"%s" refuses an empty list', async (line) => {
  for (const value of ['', ' , ']) {
    const { status, err, calls } = await run([...line.split(' '), value], {}, { env });
    expect(err).toContain('is empty: name at least one value');
    expect({ status, calls }).toEqual({ status: 1, calls: [] });
  }
});

it('a setting from an empty file is refused, but an empty value can be named', async () => {
  const write = (value: string) =>
    run(['write', 'db/config/a', `tls_ca=${value}`], { 'PUT db/config/a': {} }, { env });
  expect(await write(`@${fileWith('')}`)).toMatchObject({
    status: 1,
    err: expect.stringContaining('tls_ca is empty'),
    calls: [],
  });
  expect((await write('')).status).toBe(0);
});

it('a field of a secret can be the copy of an empty file', async () => {
  const args = ['kv', 'put', 'secret/a', `note=@${fileWith('')}`];
  const { calls } = await run(args, { 'kv.put': {} }, { env });
  expect(calls.map(([name]) => name)).toContain('kv.put');
});

it('an empty text is no CA for the client libraries', () => {
  const options = { addresses: ['127.0.0.1:1'], ca: '' };
  expect(() => settingsFrom(options)).toThrow('"ca" is empty');
  expect(() => openSecrets(options)).toThrow('"ca" is empty');
  expect(settingsFrom({ ...options, insecurePlaintext: true }).insecurePlaintext).toBe(true);
});
