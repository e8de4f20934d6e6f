import { createHash } from 'node:crypto';
import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { CancelSource, StrongroomError } from '../../../../src/lib/index.ts';
import {
  openBackupStorage,
  storageConfigOf,
} from '../../../../src/server/backups/storage/open-backup-storage.ts';
import { S3Client } from '../../../../src/server/backups/storage/s3-client.ts';
import { s3Settings } from '../../../../src/server/backups/storage/s3-settings.ts';
import { particularStore } from '../../../harness/particular-store.ts';
import { S3Server, s3Installed } from '../../../harness/s3-server.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';
import { testIdentity } from '../../../harness/tls.ts';

const MIB = 1024 * 1024;
const signal = new CancelSource();

/** Bytes that contain their position. */
async function* bytesOf(
  length: number,
  onChunk: (at: number) => Promise<void> | void = () => {},
): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < length; at += MIB) {
    await onChunk(at);
    yield Buffer.alloc(Math.min(MIB, length - at), `${at} `);
  }
}

async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

const environmentOf = ({ accessKeyId, secretAccessKey }: S3Server) => ({
  AWS_ACCESS_KEY_ID: accessKeyId,
  AWS_SECRET_ACCESS_KEY: secretAccessKey,
});

async function withBucket(server: S3Server, ca = {}): Promise<S3Server> {
  const config = { endpoint: server.endpoint, ...ca };
  using client = new S3Client(await s3Settings('s3://backups', config, environmentOf(server)));
  await client.request('make a bucket', { method: 'PUT' }, signal);
  return server;
}

async function depotAt(server: S3Server, to = 's3://backups', changes = {}) {
  const s3 = { endpoint: server.endpoint };
  return await openBackupStorage(
    await storageConfigOf({ to, s3 }, { ...environmentOf(server), ...changes }),
  );
}

describe.runIf(s3Installed)('backup storage in S3', () => {
  let server: S3Server;
  beforeAll(async () => {
    server = await withBucket(await S3Server.start());
  });
  afterAll(() => server[Symbol.asyncDispose]());

  it('stores small files and large ones in parts, lists its folder, and removes files', async () => {
    const depot = await depotAt(server, 's3://backups/a folder/ä');
    const sizes = { 'f-empty': 0, 'f-large': 40 * MIB + 5, 'f-small': 100 };
    for (const [name, size] of Object.entries(sizes)) {
      await depot.write(name, bytesOf(size), signal);
      expect(await digestOf(depot.read(name, signal))).toBe(await digestOf(bytesOf(size)));
    }
    await (await depotAt(server)).write('f-above', bytesOf(1), signal);
    const found = await depot.list('f-', signal);
    expect(found).toEqual(Object.entries(sizes).map(([name, bytes]) => ({ name, bytes })));
    for (const { name } of found) await depot.remove(name, signal);
    await depot.remove('f-small', signal);
    expect(await depot.list('', signal)).toEqual([]);
  });

  it('shows nothing of an interrupted file, and removes its parts', async () => {
    const depot = await depotAt(server);
    const broken = new Error('the source ended');
    const cut = bytesOf(60 * MIB, (at) => {
      if (at >= 50 * MIB) throw broken;
    });
    await expect(depot.write('cut-short', cut, signal)).rejects.toBe(broken);
    // A killed process can't abort its upload.
    using client = new S3Client(
      await s3Settings('s3://backups', { endpoint: server.endpoint }, environmentOf(server)),
    );
    const uploads = { uploads: '' };
    await client.request('begin', { method: 'POST', key: 'cut-killed', query: uploads }, signal);
    const left = async () =>
      (await client.request('look', { method: 'GET', query: uploads }, signal)).texts.get(
        'ListMultipartUploadsResult/Upload/Key',
      ) ?? [];
    expect(await left()).toEqual(['cut-killed']);
    await depot.tidy('other-', signal);
    expect(await left()).toEqual(['cut-killed']);
    await depot.tidy('cut-', signal);
    expect(await left()).toEqual([]);
    expect(await depot.list('cut-', signal)).toEqual([]);
  });

  it.each([
    ['wants a checksum of all that it takes', { wantsChecksums: true }],
    ['takes no parts of different sizes', { wantsEqualParts: true }],
    ['says at the end of a good answer that it failed', { completing: 'fails-late' }],
    ['breaks off before it has said that the file is there', { completing: 'unheard' }],
  ] as const)('stores a large file in a store that %s', async (_, rules) => {
    await using store = await particularStore(server, rules);
    const s3 = { endpoint: store.endpoint };
    const depot = await openBackupStorage(
      await storageConfigOf({ to: 's3://backups', s3 }, environmentOf(server)),
    );
    const odd = async function* () {
      for await (const chunk of bytesOf(70 * MIB)) yield* [chunk.subarray(0, 7), chunk.subarray(7)];
    };
    await depot.write('particular', odd(), signal);
    expect(store.sizes).toEqual([32 * MIB, 32 * MIB, 6 * MIB]);
    expect(store.completed()).toBe('completing' in rules ? 2 : 1);
    expect(await digestOf(depot.read('particular', signal))).toBe(
      await digestOf(bytesOf(70 * MIB)),
    );
    await depot.remove('particular', signal);
  });

  it('refuses other credentials, and shows them in no error', async () => {
    const guess = 'a-secret-that-is-wrong';
    const errors: unknown[] = [];
    for (const changes of [
      { AWS_SECRET_ACCESS_KEY: guess },
      { AWS_ACCESS_KEY_ID: 'test:nobody' },
    ]) {
      const depot = await depotAt(server, 's3://backups', changes);
      errors.push(await depot.write('a', bytesOf(1), signal).catch((error: unknown) => error));
      errors.push(await depot.list('', signal).catch((error: unknown) => error));
    }
    for (const error of errors) {
      expect(error).toMatchObject({
        code: 'store.backup-depot-failed',
        message: expect.stringMatching(/refuses the credentials|denies access/),
      });
      expect(JSON.stringify([String(error), error])).not.toMatch(/a-secret|test:|127\.0\.0\.1/);
    }
    const elsewhere = await depotAt(server, 's3://another-bucket');
    await expect(elsewhere.list('', signal)).rejects.toThrow('there is no such bucket');
    await expect(digestOf((await depotAt(server)).read('gone', signal))).rejects.toThrow(
      'it was not found',
    );
  });

  it('continues after a store restarts, and reports one that stays down', async () => {
    const depot = await depotAt(server);
    const restarted = bytesOf(50 * MIB, async (at) => {
      if (at !== 40 * MIB) return;
      await server.restart();
    });
    await depot.write('restarted', restarted, signal);
    expect(await digestOf(depot.read('restarted', signal))).toBe(await digestOf(bytesOf(50 * MIB)));
    await server.stop();
    await expect(depot.list('', signal)).rejects.toThrow(
      'Cannot list the backups: the S3 store did not respond: the connection was refused (ECONNREFUSED)',
    );
    await server.start();
  });

  it('says when there is no space left', async () => {
    const depot = await depotAt(server);
    await server.fill();
    await expect(depot.write('first', bytesOf(MIB), signal)).rejects.toThrow('no space left');
    await server.fill(false);
    await depot.write('first', bytesOf(MIB), signal);
  });

  it('trusts the CA that is configured, and no other', async () => {
    const folder = temporaryFolder();
    const identity = await testIdentity();
    const file = (name: string, text: string) => {
      writeFileSync(join(folder, name), text);
      return join(folder, name);
    };
    const tls = {
      certificate: file('certificate.pem', identity.certificate),
      key: file('key.pem', identity.privateKey),
    };
    const caFile = file('ca.pem', identity.ca);
    await using secure = await S3Server.start({ tls });
    await withBucket(secure, { caFile });
    const trusting = await depotAt(secure, 's3://backups', { AWS_CA_BUNDLE: caFile });
    await trusting.write('a', bytesOf(5), signal);
    await expect((await depotAt(secure)).list('', signal)).rejects.toThrow(
      'not issued by a trusted CA',
    );
  });
});

describe('the credentials of an S3 store', () => {
  const secret = 'wJalr/+=K7MDENG';

  it('come from a file as people save it, under the requested profile', async () => {
    const path = join(temporaryFolder(), 'credentials');
    const text = `[default]\r\naws_access_key_id = one\r\naws_secret_access_key=1\r\n\r\n[ Backups ]\r\nAWS_Access_Key_Id=two\r\naws_secret_access_key = ${secret}\r\n`;
    writeFileSync(path, Buffer.from(`\ufeff${text}`, 'utf16le'), { mode: 0o600 });
    const environment = { AWS_ACCESS_KEY_ID: 'other', AWS_SECRET_ACCESS_KEY: 'other' };
    const config = { credentialsFile: path, profile: 'Backups', region: 'eu-central-1' };
    expect(await s3Settings('s3://my.bucket/x/', config, environment)).toMatchObject({
      credentials: { accessKeyId: 'two', secretAccessKey: secret },
      endpoint: 'https://s3.eu-central-1.amazonaws.com',
      prefix: 'x/',
      isPathStyle: true,
    });
    chmodSync(path, 0o644);
    await expect(s3Settings('s3://bucket', config, {})).rejects.toThrow('readable by other users');
  });

  it('are not requested from anywhere if none are configured', async () => {
    const environment = { AWS_SHARED_CREDENTIALS_FILE: join(temporaryFolder(), 'none') };
    await expect(s3Settings('s3://bucket', {}, environment)).rejects.toBeInstanceOf(
      StrongroomError,
    );
  });

  it('are refused in the endpoint, whose text appears in no error', async () => {
    const environment = { AWS_ACCESS_KEY_ID: 'a', AWS_SECRET_ACCESS_KEY: 'b' };
    const endpoint = `https://user:${secret}@example.org`;
    const failed = await s3Settings('s3://bucket', { endpoint }, environment).catch(String);
    expect(failed).toContain('its endpoint is not of the form https://HOST:PORT');
    expect(failed).not.toContain(secret);
  });
});
