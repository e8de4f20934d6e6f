import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Client, credentials } from '@grpc/grpc-js';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import {
  type MountedFile,
  readMountResponse,
  runCsiProvider,
  writeMountRequest,
} from '../../../src/delivery/kubernetes/index.ts';
import { fillVolume } from '../../harness/kubernetes/csi-driver.ts';
import { samplesOf } from '../../harness/manual/samples.ts';
import { heard } from '../agent/agent-ground.ts';
import { startVaultInCluster, type VaultInCluster } from './vault-in-cluster.ts';

let all: VaultInCluster;
let driver: Client;
let done: Promise<void>;
const end = new AbortController();
const folder = mkdtempSync(join(tmpdir(), 'csi-'));
const pods = '/api/v1/namespaces/shop/pods';

beforeAll(async () => {
  all = await startVaultInCluster('strongroom-csi-provider');
  const socket = join(folder, 'vault.sock');
  done = runCsiProvider(
    { ...all.ports, socket, node: 'one', podsFolder: join(folder, 'pods') },
    end.signal,
  );
  // Up to version 1.5, the driver sends the path as `:authority` (kubernetes-sigs/secrets-store-csi-driver#1862).
  const options = { 'grpc.default_authority': socket };
  driver = new Client(`unix:${socket}`, credentials.createInsecure(), options);
});
afterAll(async () => {
  driver.close();
  end.abort();
  await done;
  await all[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** Requests a volume, like the driver when a pod starts. */
function mount(
  pod: string,
  objects: string,
  more: object = {},
  target = '',
): Promise<readonly MountedFile[]> {
  const attributes = JSON.stringify({
    roleName: 'shop',
    objects,
    'csi.storage.k8s.io/pod.name': pod,
    'csi.storage.k8s.io/pod.namespace': 'shop',
    'csi.storage.k8s.io/pod.uid': all.cluster.get(`${pods}/${pod}`).metadata.uid,
    'csi.storage.k8s.io/serviceAccount.name': 'web',
    ...more,
  });
  const request = writeMountRequest({ attributes, target, permission: '420' });
  return new Promise((resolve, reject) => {
    driver.waitForReady(Date.now() + 10_000, () =>
      driver.makeUnaryRequest(
        '/v1alpha1.CSIDriverProvider/Mount',
        (value: Uint8Array) => Buffer.from(value),
        (value: Buffer) => readMountResponse(value),
        request,
        (error, answer) => (error === null ? resolve(answer ?? []) : reject(error)),
      ),
    );
  });
}
const start = (pod: string) =>
  all.cluster.put(`${pods}/${pod}`, {
    spec: { nodeName: 'one', serviceAccountName: 'web' },
  });
const textsOf = (files: readonly MountedFile[]) =>
  files.map(({ path, mode, contents }) => [path, mode, Buffer.from(contents).toString()]);

const objects = `
- objectName: "password"
  secretPath: "secret/data/shop/db"
  secretKey: "password"
- objectName: "conf/user"
  secretPath: "secret/data/shop/db"
  secretKey: "user"
  filePermission: 0400
`;

it('the CSI provider gives pods the files of their class, with one login and one read', async () => {
  await all.put('shop/db', { user: 'shop', password: 'first' });
  for (const pod of ['a', 'b']) {
    start(pod);
    expect(textsOf(await mount(pod, objects))).toEqual([
      ['password', 0o644, 'first'],
      ['conf/user', 0o400, 'shop'],
    ]);
  }
  expect(all.count('kubernetes.login')).toBe(1);
  const reads = all.count('kv.get');
  expect(reads).toBe(1);
  const [before] = await mount('a', objects);
  expect(all.count('kv.get')).toBe(reads);
  await all.put('shop/db', { user: 'shop', password: 'second' });
  await expect.poll(async () => textsOf(await mount('a', objects))[0]?.[2]).toBe('second');
  expect((await mount('a', objects))[0]?.version).not.toBe(before?.version);
  await expect.poll(async () => textsOf(await mount('b', objects))[0]?.[2]).toBe('second');
  expect(all.count('kv.get')).toBe(reads + 1);
});

it('the CSI provider writes a change into filled volumes before the driver polls again', async () => {
  await all.put('shop/db', { user: 'shop', password: 'before' });
  start('d');
  const volume = join(folder, 'pods/d/volumes/kubernetes.io~csi/secrets/mount');
  fillVolume(volume, await mount('d', objects, {}, volume));
  const text = (name: string) => readFileSync(join(volume, name), 'utf8');
  // If the provider has not noticed these files yet, it writes them once more.
  await expect.poll(() => text('password')).toBe('before');
  await all.put('shop/db', { user: 'other', password: 'after' });
  await expect.poll(() => text('password')).toBe('after');
  expect(text('conf/user')).toBe('other');
  expect(statSync(join(volume, 'conf/user')).mode & 0o777).toBe(0o400);
  // After that, the driver has nothing to write.
  expect(fillVolume(volume, await mount('d', objects, {}, volume))).toBe(false);
});

it('the CSI provider logs in for the remaining pods when the newest one is gone', async () => {
  for (const pod of ['f', 'g']) {
    start(pod);
    await mount(pod, objects, { roleName: 'brief' });
  }
  all.cluster.remove(`${pods}/g`);
  const before = all.count('kubernetes.login');
  await expect.poll(() => all.count('kubernetes.login')).toBeGreaterThan(before + 1);
  all.cluster.remove(`${pods}/f`);
});

it('the CSI provider writes only into volumes of pods', async () => {
  start('e');
  const elsewhere = join(folder, 'pods/../elsewhere');
  fillVolume(elsewhere, await mount('e', objects, {}, elsewhere));
  const before = readFileSync(join(elsewhere, 'password'), 'utf8');
  const inside = join(folder, 'pods/e');
  fillVolume(inside, await mount('e', objects, {}, inside));
  await all.put('shop/db', { user: 'x', password: 'last' });
  await expect.poll(() => readFileSync(join(inside, 'password'), 'utf8')).toBe('last');
  expect(readFileSync(join(elsewhere, 'password'), 'utf8')).toBe(before);
});

it('the CSI provider reports an invalid class to the pod, without anything secret', async () => {
  start('c');
  const whyOf = (text: string, more?: object) =>
    mount('c', text, more).then(
      () => 'mounted',
      (error: Error) => error.message,
    );
  expect(await whyOf('- objectName: a')).toMatch(/"objects.0.secretPath" is missing/);
  expect(await whyOf('- { objectName: ../a, secretPath: b }')).toMatch(/within the volume/);
  expect(await whyOf('- { objectName: a, secretPath: secret/data/shop/none }')).toMatch(
    /not found/,
  );
  expect(await whyOf('- { objectName: a, secretPath: secret/data/other }')).toMatch(/denied/);
  const key = '- { objectName: a, secretPath: secret/data/shop/db, secretKey: none }';
  expect(await whyOf(key)).toMatch(/no field "none"/);
});

it('the CSI provider refuses a volume whose value is not in the encoding of its object', async () => {
  await all.put('shop/key', { good: 'a2V5', bad: 'key!' });
  start('encoded');
  const object = (secretKey: string, encoding: string) =>
    `[{objectName: key, secretPath: secret/data/shop/key, secretKey: ${secretKey}, encoding: ${encoding}}]`;
  expect(textsOf(await mount('encoded', object('good', 'base64')))[0]?.[2]).toBe('key');
  for (const encoding of ['base64', 'hex'])
    await expect(mount('encoded', object('bad', encoding))).rejects.toThrow(`not in ${encoding}`);
});

it('the CSI provider mounts the class of the manual', async () => {
  const sample = samplesOf(readFileSync('docs/guides/delivery/kubernetes-pods.md', 'utf8')).find(
    ({ text }) => text.includes('kind: SecretProviderClass'),
  );
  const { parameters } = parse(sample?.text ?? '').spec;
  await all.put('shop/db', { password: 'of-the-manual' });
  start('reader');
  await expect
    .poll(async () => textsOf(await mount('reader', parameters.objects, parameters)))
    .toEqual([['password', 0o644, 'of-the-manual']]);
});

it('a CSI provider that stops leaves the socket of its successor, which serves a driver of version 1.6', async () => {
  const socket = join(folder, 'next.sock');
  const run = async () => {
    const stop = new AbortController();
    const lines: string[] = [];
    const ended = runCsiProvider(
      { ...all.ports, log: heard(lines), socket, node: 'two' },
      stop.signal,
    );
    await expect.poll(() => lines.join()).toContain('Waiting for the driver');
    return () => {
      stop.abort();
      return ended;
    };
  };
  const stopFirst = await run();
  onTestFinished(await run());
  await stopFirst();
  const client = new Client(`unix:${socket}`, credentials.createInsecure());
  onTestFinished(() => client.close());
  const same = (bytes: Buffer) => bytes;
  const version = await new Promise((resolve) => {
    const path = '/v1alpha1.CSIDriverProvider/Version';
    client.makeUnaryRequest(path, same, same, Buffer.alloc(0), (error, bytes) =>
      resolve(error ?? bytes),
    );
  });
  expect(String(version)).toContain('strongroom-csi-provider');
});
