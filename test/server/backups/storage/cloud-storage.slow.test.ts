import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { CancelSource } from '../../../../src/lib/index.ts';
import type { BackupStorage } from '../../../../src/server/backups/storage/backup-storage.ts';
import {
  openBackupStorage,
  storageConfigOf,
} from '../../../../src/server/backups/storage/open-backup-storage.ts';
import { startGoogleApi } from '../../../harness/google-api.ts';
import { startAzureStorage } from '../../../harness/servers/azure-storage.ts';
import { startGoogleStorage } from '../../../harness/servers/google-storage.ts';
import { startMicrosoftGraph } from '../../../harness/servers/microsoft-graph.ts';
import type {
  StoreFault,
  StoreQuestion,
  StoreServer,
} from '../../../harness/servers/store-server.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

const MIB = 1024 * 1024;
const signal = new CancelSource();
const SECRET = 'canary-of-a-secret';

interface Ground {
  readonly store: StoreServer;
  /** @param changes settings, or variables in capitals. */
  readonly depot: (
    to?: string,
    changes?: Readonly<Record<string, string>>,
  ) => Promise<BackupStorage>;
}

const open: AsyncDisposable[] = [];
function kept<T extends AsyncDisposable>(one: T): T {
  open.push(one);
  return one;
}
afterEach(async () => {
  vi.unstubAllEnvs();
  for (const one of open.splice(0)) await one[Symbol.asyncDispose]();
});

async function googleGround(pageFiles?: number): Promise<Ground> {
  const api = kept(await startGoogleApi());
  const file = join(temporaryFolder(), 'key.json');
  writeFileSync(file, api.keyFile('backup@shop.iam.gserviceaccount.com'), { mode: 0o600 });
  const other = join(temporaryFolder(), 'other.json');
  writeFileSync(other, api.keyFile('other@shop.iam.gserviceaccount.com'), { mode: 0o600 });
  const scope = 'https://www.googleapis.com/auth/devstorage.read_write';
  const mayUse = (token: string) =>
    token === 'of-the-instance' || token === `backup@shop.iam.gserviceaccount.com ${scope}`;
  const store = kept(await startGoogleStorage(mayUse, pageFiles));
  vi.stubEnv('GCE_METADATA_HOST', api.url);
  return {
    store,
    depot: async (to = 'backups', { who = '', ...gcs } = {}) => {
      const config = { endpoint: store.url, ...gcs };
      const environment = { GOOGLE_APPLICATION_CREDENTIALS: who === 'other' ? other : file };
      return await openBackupStorage(
        await storageConfigOf({ to: `gs://${to}`, gcs: config }, environment),
      );
    },
  };
}

async function azureGround(pageFiles?: number): Promise<Ground> {
  const graph = kept(await startMicrosoftGraph());
  const [own, other] = [graph.addApplication(), graph.addApplication()];
  const secrets = new Map([own, other].map((one) => [one, graph.addSecret(one).secretText]));
  const mayUse = (token: string) => token === `of-${own.appId}`;
  const store = kept(await startAzureStorage(mayUse, pageFiles));
  return {
    store,
    depot: async (to = 'backups', { who = '', ...azure } = {}) => {
      const application = who === 'other' ? other : own;
      const environment = {
        AZURE_TENANT_ID: graph.tenantId,
        AZURE_CLIENT_ID: application.appId,
        AZURE_CLIENT_SECRET: secrets.get(application),
        AZURE_AUTHORITY_HOST: graph.url,
      };
      const config = { endpoint: store.url, ...azure };
      return await openBackupStorage(
        await storageConfigOf({ to: `az://${to}`, azure: config }, environment),
      );
    },
  };
}

/** Bytes that contain their position. */
async function* bytesOf(length: number) {
  for (let at = 0; at < length; at += MIB) {
    yield Buffer.alloc(Math.min(MIB, length - at), `${at} `);
    await Promise.resolve();
  }
}

async function digestOf(chunks: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) hash.update(chunk);
  return hash.digest('hex');
}

/** Only the first request for which `isMeant` holds fails. */
function once(isMeant: (question: StoreQuestion) => boolean, fault: StoreFault) {
  let isDone = false;
  return (question: StoreQuestion) => {
    if (isDone || !isMeant(question)) return undefined;
    isDone = true;
    return fault;
  };
}

const isPart = ({ query }: StoreQuestion) => query.has('partNumber') || query.has('blockid');
const isCommit = ({ method, query }: StoreQuestion) =>
  (method === 'POST' && query.has('uploadId')) || query.get('comp') === 'blocklist';
const isList = ({ query }: StoreQuestion) => query.has('prefix');

describe.each([
  ['Google Cloud Storage', googleGround, 'gs'],
  ['Azure Blob Storage', azureGround, 'az'],
] as const)('backup storage in %s', (service, ground, scheme) => {
  it('stores files of all sizes, lists those of its folder in several pages, and removes them', async () => {
    const { store, depot } = await ground(2);
    const own = await depot('backups/a folder/ä');
    expect(own.address).toBe(`${scheme}://backups/a folder/ä/`);
    const sizes = { 'f-empty': 0, 'f-large': 33 * MIB + 5, 'f-small': 100, 'g-other': 7 };
    for (const [name, size] of Object.entries(sizes)) {
      await own.write(name, bytesOf(size), signal);
      expect(await digestOf(own.read(name, signal))).toBe(await digestOf(bytesOf(size)));
    }
    await (await depot()).write('f-above', bytesOf(1), signal);
    const all = Object.entries(sizes).map(([name, bytes]) => ({ name, bytes }));
    expect(await own.list('', signal)).toMatchObject(all);
    expect(await own.list('f-', signal)).toMatchObject(all.slice(0, 3));
    for (const { name } of all) await own.remove(name, signal);
    await own.remove('f-small', signal);
    expect(await own.list('', signal)).toEqual([]);
    expect([...store.files.keys()]).toEqual(['f-above']);
  });

  it('leaves nothing of an interrupted file, and cleans up after a killed process', async () => {
    const { store, depot } = await ground();
    const own = await depot();
    const broken = new Error('the source ended');
    // Parts are sent as soon as they are whole, so the store has some by then.
    const cut = async function* () {
      yield* bytesOf(64 * MIB);
      throw broken;
    };
    await expect(own.write('cut-short', cut(), signal)).rejects.toBe(broken);
    expect(store.requests).toContain(
      scheme === 'gs' ? 'PUT partNumber uploadId' : 'PUT blockid comp',
    );
    expect([store.unfinished(), [...store.files.keys()]]).toEqual([[], []]);

    // A process that was killed can't clean up.
    await own.write('cut-whole', bytesOf(5), signal);
    const isCleaning = ({ method, headers, query }: StoreQuestion) =>
      (method === 'DELETE' && query.has('uploadId')) || headers['if-none-match'] === '*';
    store.fault = (question) =>
      isCleaning(question) ? { kind: 'refuse', status: 400 } : undefined;
    await expect(own.write('cut-killed', cut(), signal)).rejects.toBe(broken);
    store.fault = () => undefined;
    expect(store.unfinished()).toEqual(['cut-killed']);
    await own.tidy('other-', signal);
    expect(store.unfinished()).toEqual(['cut-killed']);
    await own.tidy('cut-', signal);
    expect([store.unfinished(), [...store.files.keys()]]).toEqual([[], ['cut-whole']]);
  });

  it('continues after a busy, slow or broken store, without damaging the file', async () => {
    const { store, depot } = await ground();
    const own = await depot();
    const faults: (readonly [(question: StoreQuestion) => boolean, StoreFault])[] = [
      [isPart, { kind: 'refuse', status: 429 }],
      [isPart, { kind: 'refuse', status: 503, body: '<Error><Code>ServerBusy</Code></Error>' }],
      [isPart, { kind: 'unheard' }],
      [isPart, { kind: 'slow', ms: 50 }],
      [isCommit, { kind: 'refuse', status: 500 }],
      [isCommit, { kind: 'unheard' }],
      [({ method, query }) => method === 'GET' && query.size === 0, { kind: 'broken' }],
    ];
    store.fault = (question) => (faults[0]?.[0](question) ? faults.shift()?.[1] : undefined);
    await own.write('f', bytesOf(33 * MIB), signal);
    expect(await digestOf(own.read('f', signal))).toBe(await digestOf(bytesOf(33 * MIB)));
    expect(faults).toEqual([]);
    expect(await own.list('', signal)).toMatchObject([{ name: 'f', bytes: 33 * MIB }]);
    expect(store.unfinished()).toEqual([]);
  });

  it('never mistakes half a page of a list for the whole', async () => {
    const { store, depot } = await ground(2);
    const own = await depot();
    for (const name of ['a', 'b', 'c']) await own.write(name, bytesOf(1), signal);
    for (const kind of ['half', 'broken', 'unheard'] as const) {
      store.fault = once(isList, { kind });
      expect((await own.list('', signal)).map(({ name }) => name)).toEqual(['a', 'b', 'c']);
    }
  });

  it("says what is wrong, and quotes neither credentials nor the store's message", async () => {
    const { store, depot } = await ground();
    const other = await depot('backups', { who: 'other' });
    const errors = [
      await other.write('a', bytesOf(1), signal).catch((error: unknown) => error),
      await other.list('', signal).catch((error: unknown) => error),
    ];
    for (const error of errors) {
      expect(error).toMatchObject({
        code: 'store.backup-depot-failed',
        message: expect.stringContaining(`${service} denies access to these credentials`),
      });
      expect(JSON.stringify([String(error), error])).not.toMatch(/canary|127\.0\.0\.1/);
    }
    const gone = scheme === 'gs' ? 'there is no such bucket' : 'there is no such container';
    await expect((await depot('elsewhere')).list('', signal)).rejects.toThrow(gone);
    await expect(digestOf((await depot()).read('gone', signal))).rejects.toThrow(
      'it was not found',
    );
    await expect(depot('backups', { endpoint: `https://a:${SECRET}@store` })).rejects.toThrow(
      /not of the form https:\/\/HOST:PORT\/PATH$/,
    );
    await expect(depot('backups', { endpoint: 'http://store.example' })).rejects.toThrow(
      /not of the form https:\/\/HOST:PORT\/PATH$/,
    );
    await expect(depot('UPPER')).rejects.toThrow('it names no');
    expect(store.files.size).toBe(0);
  });
});

it('the identity of a machine of Google Cloud needs no key', async () => {
  const { depot, store } = await googleGround();
  const own = await depot('backups', { identity: 'instance' });
  await own.write('a', bytesOf(1), signal);
  expect([...store.files.keys()]).toEqual(['a']);
});

it('credentials that Google refuses are named as the reason', async () => {
  const { store } = await googleGround();
  const api = kept(await startGoogleApi());
  const file = join(temporaryFolder(), 'ended.json');
  writeFileSync(file, api.keyFile('backup@shop.iam.gserviceaccount.com'), { mode: 0o600 });
  api.accounts.clear();
  const gcs = { endpoint: store.url, credentialsFile: file };
  const own = await openBackupStorage(await storageConfigOf({ to: 'gs://backups', gcs }, {}));
  await expect(own.list('', signal)).rejects.toThrow(
    /^Cannot list the backups: .* did not issue an access token for these credentials: invalid_grant$/,
  );
});

it('no credentials are sought at a metadata address unless the configuration names them', async () => {
  await expect(storageConfigOf({ to: 'gs://backups' }, {})).rejects.toThrow('no credentials');
  await expect(
    storageConfigOf({ to: 'az://backups', azure: { account: 'shop' } }, {}),
  ).rejects.toThrow('no credentials');
  await expect(
    storageConfigOf({ to: 'az://backups', azure: { identity: 'instance' } }, {}),
  ).rejects.toThrow('it names no storage account');
  const azure = { account: 'shop', identity: 'instance' } as const;
  expect(await storageConfigOf({ to: 'az://backups/x', azure }, {})).toMatchObject({
    settings: { endpoint: 'https://shop.blob.core.windows.net', prefix: 'x/' },
  });
});
