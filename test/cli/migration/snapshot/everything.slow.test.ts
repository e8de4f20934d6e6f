import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { SnapshotOutcome } from '../../../../src/cli/migration/index.ts';
import { VaultHttp } from '../../../../src/client/vault-http/index.ts';
import {
  type DevelopmentNode,
  rootToken,
  startDevelopmentNode,
} from '../../../harness/development-node.ts';
import {
  useEverything,
  VaultApi,
  withoutDatabase,
} from '../../../harness/everything/everything.ts';
import { base64 } from '../../../harness/everything/thing.ts';
import { Strongroom } from '../../../harness/strongroom-process.ts';
import { fixtureFile as fixture } from '../../../harness/written-snapshot.ts';

const pathOf = (path: string) => fileURLToPath(new URL(`../../../../${path}`, import.meta.url));
const held = JSON.parse(readFileSync(fixture('credentials.json'), 'utf8'));
const changes = JSON.parse(readFileSync(fixture('changes.json'), 'utf8'));

const home = mkdtempSync(join(tmpdir(), 'strongroom-test-'));
const caFile = join(home, 'vault-ca.pem');
let node: DevelopmentNode;
let http: VaultHttp;
let vault: VaultApi;

const connect = (more: object = {}) =>
  new VaultHttp({
    addresses: [`https://${node.address}`],
    ca: readFileSync(caFile, 'utf8'),
    token: rootToken,
    ...more,
  });

async function importSnapshot(name: string, ...flags: string[]) {
  const variables = {
    HOME: home,
    STRONGROOM_ADDR: node.address,
    STRONGROOM_CACERT: caFile,
    STRONGROOM_TOKEN: rootToken,
  };
  const shares = ['--shares', `@${fixture('shares.txt')}`];
  const { status, out, err } = await Strongroom.runWith(
    variables,
    'import',
    'snapshot',
    fixture(name),
    ...shares,
    '--format=json',
    ...flags,
  );
  if (out === '') throw new Error(err);
  const outcome: SnapshotOutcome = JSON.parse(out);
  const faults = outcome.remarks
    // Using the deleted version of a secret changes it on both sides.
    .filter(({ isFault, path }) => isFault && path !== 'apps/team/db')
    .map(({ path, why }) => `${path}: ${why}`);
  return { status, faults, counts: outcome.counts };
}

const loginStatus = async (path: string, body: object) =>
  (await vault.as('').send(`POST auth/${path}`, body)).status;

beforeAll(async () => {
  const tls = ['--dev-tls', `--dev-tls-cert-dir=${home}`];
  node = await startDevelopmentNode([pathOf('dist/cli/main.js')], home, {}, tls);
  http = connect();
  vault = new VaultApi(http);
});
afterAll(async () => {
  http[Symbol.dispose]();
  await node[Symbol.asyncDispose]();
  rmSync(home, { recursive: true, force: true });
});

describe('a snapshot of OpenBao with one of everything', () => {
  it('is imported whole, and every credential of its clients works here', async () => {
    expect(await importSnapshot('openbao.snap')).toMatchObject({ status: 0, faults: [] });
    expect(await useEverything(vault, withoutDatabase(held))).toEqual({});
  });

  it('changes nothing when it is imported again', async () => {
    const { counts } = await importSnapshot('openbao.snap');
    expect(counts.filter((count) => count.new + count.changed + count.removed > 0)).toEqual([]);
  });

  it('gives its secret ids to their own role only, and keeps them from being registered twice', async () => {
    const { secret_id } = held['a secret id'];
    expect(await loginStatus('approle/login', { role_id: 'batch-jobs', secret_id })).toBe(400);
    await expect(
      vault.write('auth/approle/role/web/custom-secret-id', { secret_id }),
    ).rejects.toThrow('already registered');
  });

  it("gives the copy of a parent's enforcement a name by which it can be read", async () => {
    const [us, path] = [vault.in('shop/us'), 'identity/mfa/login-enforcement'];
    const { keys } = await us.read(`${path}?list=true`);
    expect((await us.read(`${path}/${keys[0]}`)).auth_method_types).toEqual(['approle']);
  });

  it('keeps its keys from being exported or backed up', async () => {
    for (const path of ['export/encryption-key', 'backup'])
      await expect(vault.read(`transit/${path}/aes256-gcm96`)).rejects.toThrow(
        /not exportable|disallowed/,
      );
  });
});

describe('a newer snapshot', () => {
  it('lists what cannot come, in a check as in the import', async () => {
    const checked = await importSnapshot('newer.snap', '--check');
    const { faults } = await importSnapshot('newer.snap');
    expect(faults).toEqual([
      expect.stringMatching(/^identity\/mfa\/method\/.*: duo is not supported/),
      'auth/people/user/pinned: its setting token_strictly_bind_ip is not supported',
    ]);
    expect(checked.faults).toEqual(faults);
  });

  it('lets nobody in whose restriction cannot be obeyed', async () => {
    expect(await loginStatus('people/login/pinned', { password: 'pinned' })).toBe(400);
    expect((await vault.login('guests/login/di', { password: 'guest' })).client_token).toBe('');
  });

  it('replaces passwords, secret ids and roles', async () => {
    const { role_id, secret_id } = held['a secret id'];
    expect([
      await loginStatus('people/login/ana', { password: 'correct horse größe' }),
      await loginStatus('people/login/ana', { password: 'a new password' }),
      await loginStatus('approle/login', { role_id, secret_id }),
      await loginStatus('approle/login', { role_id, secret_id: changes.secretId }),
    ]).toEqual([400, 200, 400, 200]);
    expect(await vault.read('auth/approle/role/strict')).toMatchObject({
      token_policies: [],
      token_ttl: 30,
      secret_id_num_uses: 0,
    });
  });

  it('moves a name to another entity, and ends a membership', async () => {
    expect((await vault.read('identity/entity/name/ana')).id).toBe(changes.namesake);
    const { entity } = held['identities with their ids'];
    expect(await vault.read('identity/entity/name/ana-old')).toMatchObject({
      id: entity,
      group_ids: [],
    });
  });

  it('adds versions to keys, and disables a key that was deleted softly', async () => {
    const { ciphertext } = changes;
    expect((await vault.write('transit/decrypt/aes256-gcm96', { ciphertext })).plaintext).toBe(
      base64('new'),
    );
    await expect(vault.write('transit/sign/ed25519', { input: '' })).rejects.toThrow(/deleted/);
  });

  it('puts a revoked certificate on the next list at once, although lists are built on a schedule', async () => {
    const serial = changes.revoked.serial_number.replaceAll(':', '');
    await expect
      .poll(async () => (await vault.send('GET pki/crl')).bytes.toString('hex'))
      .toContain(serial);
  });

  it('refuses the login of a certificate that the old vault knew as revoked', async () => {
    const statuses = [];
    for (const { certificate, private_key: privateKey } of [changes.valid, changes.revoked]) {
      using client = connect({ certificate, privateKey });
      statuses.push(
        (await new VaultApi(client).as('').send('POST auth/cert/login', { name: 'all' })).status,
      );
    }
    expect(statuses).toEqual([200, 400]);
  });
});
