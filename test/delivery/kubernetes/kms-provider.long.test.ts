import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { expect, it, onTestFinished, vi } from 'vitest';
import { encodeFields, ProtoFields } from '../../../src/lib/index.ts';
import { TestCluster } from '../../harness/cluster.ts';
import { startSilentFront } from '../../harness/silent-front.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { prepareKms, startKmsProvider } from './kms-setup.ts';

const SEED = randomBytes(32);
const ROTATE = 'strongroom transit rotate kubernetes';

/** Starts a provider, and connects to it like an API server. */
async function connectProvider(args: readonly string[], folder = temporaryFolder()) {
  const socket = join(folder, 'kms.sock');
  const program = await startKmsProvider([...args, `--socket=${socket}`]);
  const client = new Client(`unix:${socket}`, credentials.createInsecure());
  onTestFinished(() => client.close());
  const call = (method: string, ...values: (string | Buffer)[]) =>
    new Promise<Buffer[]>((resolve, reject) => {
      client.makeUnaryRequest(
        `/v2.KeyManagementService/${method}`,
        (bytes: Buffer) => bytes,
        (bytes) => [1, 2, 3].map((number) => new ProtoFields(bytes).bytes(number)),
        encodeFields(values.map((value, at) => [at + 1, value])),
        new Metadata({ waitForReady: true }),
        (error, fields = []) => (error === null ? resolve(fields) : reject(error)),
      );
    });
  const status = async () => {
    const [, health = '', id = ''] = (await call('Status')).map(String);
    return { health, id };
  };
  const healthyId = () =>
    vi.waitFor(
      async () => {
        const { health, id } = await status();
        expect(health).toBe('ok');
        return id;
      },
      { interval: 500 },
    );
  const encrypt = async () => {
    const [ciphertext = '', id = ''] = (await call('Encrypt', SEED)).map(String);
    return { ciphertext, id };
  };
  const decrypt = async ({ ciphertext, id }: { ciphertext: string; id: string }) =>
    (await call('Decrypt', ciphertext, 'uid', id))[0];
  return { program, folder, socket, status, healthyId, encrypt, decrypt };
}

const unhealthy = (reason: RegExp) => ({ health: expect.stringMatching(reason), id: '' });

it('providers agree on a key id that never returns, and never stands for other key material', async () => {
  await using vault = await TestCluster.start({ voters: 1 });
  const { args, shell } = await prepareKms(vault);
  let first = await connectProvider(args);
  const second = await connectProvider(args);
  const v1 = await first.healthyId();
  expect(await second.healthyId()).toBe(v1);
  await shell(`strongroom operator snapshot save v1.snapshot; ${ROTATE}`);
  const old = await first.encrypt();
  expect(old.id).toBe(v1);
  const v2 = await first.healthyId();
  const rotated = await first.encrypt();
  expect(rotated.id).toBe(v2);
  expect(await second.decrypt(rotated)).toEqual(SEED);
  for (const id of ['', 'another-provider', v2, `strongroom:v1:${'0'.repeat(32)}`])
    await expect(first.decrypt({ ...old, id })).rejects.toThrow(/did not issue|authentication/);

  await first.program.kill();
  await shell('strongroom operator snapshot restore v1.snapshot --no-carry-forward --yes');
  first = await connectProvider(args, first.folder);
  await expect.poll(first.status).toEqual(unhealthy(/has lost the key.*version 3/));
  expect(await first.decrypt(old)).toEqual(SEED);
  await shell(ROTATE);
  await expect(first.encrypt()).rejects.toThrow('has lost the key');
  const otherV2 = await second.healthyId();
  await shell(ROTATE);
  const v3 = await first.healthyId();
  expect(await second.healthyId()).toBe(v3);

  await shell(`
    echo 'path "transit/*" { capabilities = ["create", "update"] }' | strongroom policy write kubernetes-kms -
    strongroom write transit/keys/kubernetes/config deletion_allowed=true
    strongroom delete transit/keys/kubernetes`);
  expect(await first.status()).toEqual(unhealthy(/transit\/hmac/));
  await expect(first.encrypt()).rejects.toThrow('transit/hmac');
  await shell(
    'if strongroom read transit/keys/kubernetes; then exit 1; fi; strongroom transit create kubernetes',
  );
  expect(await first.status()).toEqual(unhealthy(/has lost the key/));
  const otherV1 = await (await connectProvider(args)).healthyId();
  expect(new Set([v1, v2, v3, otherV1, otherV2]).size).toBe(5);
});

it('the provider serves a burst with a revoked token, notices a missing right, and logs no secret', async () => {
  await using vault = await TestCluster.start({ voters: 1 });
  const { args, shell, folder } = await prepareKms(vault);
  const provider = await connectProvider(args);
  await provider.healthyId();
  expect(statSync(provider.socket).mode & 0o777).toBe(0o600);
  const sealed = await provider.encrypt();
  await shell('strongroom write sys/leases/revoke-prefix/auth/approle');
  const seeds = await Promise.all(Array.from({ length: 2_000 }, () => provider.decrypt(sealed)));
  expect(seeds.every((seed) => seed?.equals(SEED))).toBe(true);
  for (const right of ['encrypt', 'decrypt']) {
    await shell(`grep -v ${right} kubernetes-kms.hcl | strongroom policy write kubernetes-kms -`);
    expect(await provider.status()).toEqual(unhealthy(new RegExp(`${right}.*403`)));
  }
  await expect(provider.decrypt(sealed)).rejects.toThrow('403');

  provider.program.interrupt();
  const { status, out, err } = await provider.program.ended();
  expect(status).toBe(0);
  expect(err.match(/Logged in/g)).toHaveLength(2);
  expect(out + err).not.toContain(readFileSync(join(folder, 'secret-id'), 'utf8').trim());
  expect(out + err).not.toContain(SEED.toString('base64'));
  expect(readdirSync(provider.folder).sort()).toEqual(['kms.sock', 'kms.sock.key-id']);

  for (const [flag, reason] of [
    [`--socket=${folder}/role-id`, 'not a socket'],
    [`--socket=${folder}/missing/kms.sock`, 'Cannot listen'],
    ['--client-cert=kms.pem', 'Choose one login'],
  ] as const)
    expect((await Strongroom.run(...args, flag)).err).toContain(reason);
});

it('the token of a certificate login is renewed, and replaced before it expires', async () => {
  await using vault = await TestCluster.start({ voters: 1 });
  const { args, shell, folder } = await prepareKms(vault);
  await shell(`
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=kms -keyout kms.key -out kms.pem
    strongroom auth enable cert
    strongroom write auth/cert/certs/kms certificate=@kms.pem token_policies=kubernetes-kms token_ttl=8s token_max_ttl=12s`);
  const provider = await connectProvider([
    ...args.filter((arg) => !arg.includes('-id-file')),
    `--client-cert=${folder}/kms.pem`,
    `--client-key=${folder}/kms.key`,
  ]);
  const id = await provider.healthyId();
  await shell(
    'strongroom write auth/cert/certs/kms certificate=@kms.pem token_policies=kubernetes-kms token_ttl=9s token_max_ttl=12s',
  );
  await provider.program.said('"ttlSeconds":9');
  expect(await provider.healthyId()).toBe(id);
  provider.program.interrupt();
  expect((await provider.program.ended()).err).not.toMatch(/Cannot renew.*certificate/);
});

it('the provider passes a silent node and a killed one, and never trusts a replica that is cut off', async () => {
  await using vault = await TestCluster.start({ voters: 1, replicas: ['east', 'west'] });
  const { args, shell } = await prepareKms(vault);
  await shell('strongroom operator consistency set --mount transit --outage 1h');
  await using silent = await startSilentFront(0, Number.POSITIVE_INFINITY);
  const [, east, west] = vault.addresses;
  const provider = await connectProvider([
    ...args,
    `--address=127.0.0.1:${silent.port},${east},${west}`,
  ]);
  const id = await provider.healthyId();
  const sealed = await provider.encrypt();
  await vault.node(2).stop('SIGKILL');
  expect(await provider.decrypt(sealed)).toEqual(SEED);

  await vault.node(1).stop('SIGKILL');
  await vi.waitFor(() =>
    shell(`strongroom write --address ${west} transit/hmac/kubernetes input=YQ==`),
  );
  expect(await provider.status()).toEqual(unhealthy(/Cannot|did not respond/));
  await vault.node(1).start();
  expect(await provider.healthyId()).toBe(id);
});
