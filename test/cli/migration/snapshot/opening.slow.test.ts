import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { type KmsSettings, openKms } from '../../../../src/seal/kms/index.ts';
import { startKeyServices } from '../../../harness/key-services.ts';
import { PIN, pkcs11ToolInstalled, SoftHsm, softHsmInstalled } from '../../../harness/softhsm.ts';
import {
  fixtureFile,
  gcm,
  kvEntries,
  packed,
  proto,
  snapshotFiles,
  sumsOf,
  type WrittenSeal,
} from '../../../harness/written-snapshot.ts';
import { type MovingIn, startMovingIn } from './moving-in.ts';

const real = readFileSync(fixtureFile('openbao.snap'));
const shares = readFileSync(fixtureFile('shares.txt'), 'utf8').trim().split('\n');
const entries = kvEntries([['one', ['{"a":1}']]]);
let to: MovingIn;

beforeAll(async () => {
  to = await startMovingIn();
});
afterAll(() => to[Symbol.asyncDispose]());

async function refusal(snapshot: Buffer, input?: string, variables = {}): Promise<string> {
  const args = ['import', 'snapshot', to.file(snapshot), '--shares', '-'];
  const { status, out, err } = await to.run(args, input, variables);
  expect([status === 0, out]).toEqual([false, '']);
  expect((await to.vault.read('sys/import/status')).phase).toBe('none');
  for (const share of shares) expect(err).not.toContain(share);
  return err;
}

describe('nothing is written', () => {
  it('if the snapshot is cut off, damaged, or something else', async () => {
    expect(await refusal(real.subarray(0, -5))).toContain('it is incomplete');
    const damaged = Buffer.from(real).fill(0, 5000, 5004);
    expect(await refusal(damaged)).toContain('damaged or changed');
    expect(await refusal(Buffer.from('path "x" {}'))).toContain('not a Raft snapshot');
  });

  it('if somebody has changed the state, also with new checksums', async () => {
    const files = await snapshotFiles(entries);
    const state = Buffer.concat([files['state.bin'], proto([1, proto([1, 'x'])]).subarray(1)]);
    const changed = { ...files, 'state.bin': state };
    expect(await refusal(packed(changed))).toContain('checksums do not match');
    const SHA256SUMS = sumsOf(files['meta.json'], state);
    expect(await refusal(packed({ ...changed, SHA256SUMS }))).toContain('does not confirm');
  });

  it('with too few shares, the same one twice, or one of another vault', async () => {
    const [a, b] = shares;
    expect(await refusal(real, `${a}\n${b}\n${a}`)).toContain('needs 3 different ones, and got 2');
    const other = Buffer.concat([randomBytes(32), Buffer.of(0)]).toString('hex');
    expect(await refusal(real, `${a}\n${b}\n${other}`)).toContain('the shares do not open it');
  });

  it('with a token that has sudo everywhere, but is not root', async () => {
    const policy = 'path "*" { capabilities = ["read", "update", "sudo"] }';
    await to.vault.write('sys/policies/acl/almost', { policy });
    const { auth } = await to.vault.ask('POST auth/token/create', { policies: ['almost'] });
    const variables = { STRONGROOM_TOKEN: auth.client_token };
    expect(await refusal(real, shares.join('\n'), variables)).toContain('needs a root token');
  });

  it('if the seal has a type that cannot be opened', async () => {
    const seal = { type: 'transit', encrypt: () => proto([1, 'x']) };
    expect(await refusal(packed(await snapshotFiles(entries, 1, seal)))).toContain(
      'Cannot open a snapshot with the seal "transit"',
    );
  });

  it('in a check, which lists what would come and what would not', async () => {
    const args = ['import', 'snapshot', fixtureFile('openbao.snap'), '--shares', '-', '--check'];
    const { status, out } = await to.run(args, shares.slice(2).join('\n'));
    expect(status).toBe(0);
    expect(out).toMatch(/^secrets in shop\/eu\/\w+\/ +1 +0 +0 +0 +0$/m);
    expect(out).toContain('root tokens are never imported');
    expect(Object.keys(await to.vault.read('sys/mounts'))).not.toContain('apps/');
    expect((await to.vault.read('sys/import/status')).phase).toBe('none');
  });
});

// The blobs are laid out as in the wrappers of openbao/go-kms-wrapping.
describe('a snapshot with auto-unseal is opened', () => {
  async function expectOpened(seal: WrittenSeal, described: object, variables = {}) {
    const snapshot = to.file(packed(await snapshotFiles(entries, 1, seal)));
    const file = to.file(JSON.stringify({ kind: seal.type, ...described }));
    const ran = await to.run(
      ['import', 'snapshot', snapshot, '--seal', file, '--check'],
      '',
      variables,
    );
    expect(ran).toMatchObject({ status: 0, out: expect.stringMatching(/secrets in many\/ +1 /) });
  }
  const direct = (type: string, key: Buffer): WrittenSeal => ({
    type,
    encrypt(plain) {
      const iv = randomBytes(12);
      return proto([1, gcm(key, iv, plain)], [2, iv], [5, proto([3, 'its-id'])]);
    },
  });

  it('by its key at AWS, Google or Azure', async () => {
    await using services = await startKeyServices();
    const variables = {
      AWS_ACCESS_KEY_ID: 'AKIDEXAMPLE',
      AWS_SECRET_ACCESS_KEY: 'secret',
      GOOGLE_APPLICATION_CREDENTIALS: to.file(services.googleFile),
      AZURE_AUTHORITY_HOST: services.url,
      AZURE_TENANT_ID: 'tenant',
      AZURE_CLIENT_ID: 'client',
      AZURE_CLIENT_SECRET: 'secret',
    };
    const all: readonly KmsSettings[] = [
      { kind: 'awskms', key: 'alias/vault', region: 'eu-central-1', endpoint: services.url },
      { kind: 'gcpckms', key: services.googleKey, endpoint: services.url },
      { kind: 'azurekeyvault', key: services.azureKey },
    ];
    for (const settings of all) {
      const service = await openKms(settings, variables, systemClock);
      const encrypt = async (plain: Buffer) => {
        const [own, iv] = [randomBytes(32), randomBytes(12)];
        const { key, wrapped } = await service.wrap(own, Buffer.of(), AbortSignal.timeout(30_000));
        const info = proto([1, 1], [3, key.split('/').at(-1) ?? ''], [5, wrapped]);
        return proto([1, gcm(own, iv, plain)], [2, iv], [5, info]);
      };
      await expectOpened({ type: settings.kind, encrypt }, settings, variables);
    }
  });

  it.runIf(softHsmInstalled && pkcs11ToolInstalled)('by its AES key in an HSM', async () => {
    using hsm = new SoftHsm();
    const { module, label: token, environment } = await hsm.makeToken('old');
    const key = randomBytes(32);
    const written = ['--write-object', to.file(key), '--type', 'secrkey', '--key-type', 'AES:32'];
    const args = ['--module', module, '--pin', PIN, '--label', 'bao-root', '--usage-decrypt'];
    execFileSync('pkcs11-tool', [...args, ...written], {
      env: { ...process.env, ...environment },
      stdio: 'pipe',
    });
    const described = { module, token, environment, pinFile: hsm.pinFile(), key: 'bao-root' };
    await expectOpened(direct('pkcs11', key), described);
  });

  it('by its static key, also among the blobs of several seals', async () => {
    const key = randomBytes(32);
    const [own, other] = [direct('static', key), direct('static', randomBytes(32))];
    const encrypt = async (plain: Buffer) => {
      const blobs = proto([1, 1], [2, await other.encrypt(plain)], [2, await own.encrypt(plain)]);
      return Buffer.concat([Buffer.from('multiwrapvalue:1'), Buffer.alloc(4), blobs]);
    };
    await expectOpened(own, { keyFile: to.file(key) });
    await expectOpened({ ...own, encrypt }, { keyFile: to.file(`${key.toString('hex')}\n`) });
  });
});
