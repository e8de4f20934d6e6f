import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../src/lib/telemetry/index.ts';
import { openFileSink, verifyAuditFiles } from '../../../src/plugins/audit-sinks/index.ts';
import { openTargets } from '../../../src/server/audit/audit-targets.ts';
import { readNodeConfig } from '../../../src/server/config/index.ts';
import { startGoogleApi } from '../../harness/google-api.ts';
import { startAzureStorage } from '../../harness/servers/azure-storage.ts';
import { startGoogleStorage } from '../../harness/servers/google-storage.ts';
import { startMicrosoftGraph } from '../../harness/servers/microsoft-graph.ts';
import { startStoreServer } from '../../harness/servers/store-server.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { recordOf, sinkOptions } from '../../plugins/audit-sinks/chain-fixture.ts';

const HOUR_MS = 3_600_000;

const servers: AsyncDisposable[] = [];
async function started<T extends AsyncDisposable>(server: Promise<T>): Promise<T> {
  servers.push(await server);
  return await server;
}
afterEach(async () => {
  for (const one of servers.splice(0)) await one[Symbol.asyncDispose]();
});

/** The role of a container. One server issues its credentials and is the store. */
async function inAws() {
  const files = new Map<string, Buffer>();
  const role = { AccessKeyId: 'ASIAROLE', SecretAccessKey: 'secret', Token: 'session' };
  const store = await started(
    startStoreServer(
      files,
      () => [],
      ({ method, bucket, key, headers, body }) => {
        if (bucket === 'role') return { status: 200, body: JSON.stringify(role) };
        if (method !== 'PUT' || headers['x-amz-security-token'] !== role.Token)
          return { status: 403 };
        files.set(key, body);
        return { status: 200 };
      },
    ),
  );
  vi.stubEnv('AWS_CONTAINER_CREDENTIALS_FULL_URI', `${store.url}/role`);
  return { store, target: { to: 's3://backups/audit', s3: { endpoint: store.url } } };
}

/** The service account of a machine. */
async function inGoogle() {
  vi.stubEnv('GCE_METADATA_HOST', (await started(startGoogleApi())).url);
  const store = await started(startGoogleStorage((token) => token === 'of-the-instance'));
  const gcs = { endpoint: store.url, identity: 'instance' };
  return { store, target: { to: 'gs://backups/audit', gcs } };
}

async function inAzure() {
  const graph = await started(startMicrosoftGraph());
  const own = graph.addApplication();
  vi.stubEnv('AZURE_AUTHORITY_HOST', graph.url);
  vi.stubEnv('AZURE_TENANT_ID', graph.tenantId);
  vi.stubEnv('AZURE_CLIENT_ID', own.appId);
  vi.stubEnv('AZURE_CLIENT_SECRET', graph.addSecret(own).secretText);
  const store = await started(startAzureStorage((token) => token === `of-${own.appId}`));
  return { store, target: { to: 'az://backups/audit', azure: { endpoint: store.url } } };
}

function configWith(target: object, folder = temporaryFolder()) {
  const config = {
    name: 'n1',
    dataDir: folder,
    api: { listen: '127.0.0.1:8200' },
    peer: { listen: '127.0.0.1:8201' },
    seal: { slots: [{ name: 'people', kind: 'shamir' }] },
    audit: {
      files: [{ name: 'main', path: 'audit.log' }],
      targets: [{ name: 'archive', kind: 'bucket', ...target }],
    },
  };
  writeFileSync(join(folder, 'node.yaml'), JSON.stringify(config));
  return readNodeConfig(join(folder, 'node.yaml'));
}

async function shippingTo(target: object) {
  const config = configWith(target);
  const sink = await openFileSink(sinkOptions(join(config.dataDir, 'audit.log')));
  const parts = { clock: systemClock, log: quietLogger, metrics: quietMetrics };
  const [shipper] = await openTargets({ config, sinks: [sink], ...parts });
  return {
    shipper,
    write: (count: number) =>
      Promise.all(Array.from({ length: count }, (_, at) => sink.append(recordOf(at)))),
    async [Symbol.asyncDispose]() {
      await shipper?.close();
      await sink.close();
    },
  };
}

/** Checks the files in the order of their names. */
async function verdictOf(files: ReadonlyMap<string, Buffer>) {
  const copy = join(temporaryFolder(), 'copy.log');
  const sorted = [...files].sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(copy, Buffer.concat(sorted.map(([, bytes]) => bytes)));
  return await verifyAuditFiles([copy], { firstRecord: 1 });
}

describe('audit records in a bucket', () => {
  it.each([
    ['S3', inAws],
    ['Google Cloud Storage', inGoogle],
    ['Azure Blob Storage', inAzure],
  ])('arrive in %s as one chain, also after the store has refused them', async (_, cloud) => {
    const { store, target } = await cloud();
    await using node = await shippingTo({ ...target, everyMs: 200 });
    await node.write(1);
    await expect.poll(() => node.shipper?.behind).toBe(0);
    store.fault = ({ method }) => (method === 'PUT' ? { kind: 'refuse', status: 403 } : undefined);
    await node.write(2);
    await expect.poll(() => node.shipper?.isHealthy).toBe(false);
    store.fault = () => undefined;
    await expect.poll(() => node.shipper?.behind).toBe(0);
    expect(await verdictOf(store.files)).toMatchObject({ isIntact: true, records: 3 });
    for (const name of store.files.keys())
      expect(name).toMatch(/^audit\/n1\.archive\.\d{8}T\d{6}\.\d{3}Z\.log$/);
  });

  it('are collected until there are many, or the node stops', async () => {
    const { store, target } = await inGoogle();
    {
      await using node = await shippingTo({ ...target, everyMs: HOUR_MS });
      await node.write(1);
      await expect.poll(() => node.shipper?.behind).toBe(0);
      for (let batch = 0; batch < 10; batch++) await node.write(100);
      await expect.poll(() => node.shipper?.behind).toBe(0);
      await node.write(3);
    }
    expect(store.files.size).toBe(3);
    expect(await verdictOf(store.files)).toMatchObject({ isIntact: true, records: 1004 });
  });

  it('need the settings of their own store, whose files are beside the configuration', () => {
    const folder = temporaryFolder();
    const { audit } = configWith({ to: 'gs://logs', gcs: { credentialsFile: 'key.json' } }, folder);
    expect(audit.targets[0]?.gcs).toEqual({ credentialsFile: join(folder, 'key.json') });
    expect(() => configWith({ to: 'gs://logs', s3: {} })).toThrow('begin with s3://');
    expect(() => configWith({ to: 'https://logs.example' })).toThrow('must begin with s3://');
    expect(() => configWith({ kind: 'stdout', everyMs: 1000 })).toThrow('only for a bucket');
  });
});
