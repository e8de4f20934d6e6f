import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { TestCluster } from '../../harness/cluster.ts';
import { newManagedKey } from '../../harness/managed-keys.ts';
import { SoftHsm, softHsmInstalled } from '../../harness/softhsm.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const DAY_MS = 86_400_000;

test.runIf(softHsmInstalled)(
  "the register has the cluster's own keys, and the manual's commands export it",
  async () => {
    using hsm = new SoftHsm();
    const { module, label, environment = {} } = await hsm.makeToken('register');
    const token = {
      name: 'hsm',
      module,
      token: label,
      pinFile: hsm.pinFile(),
      environment: { ...environment },
    };
    const startMs = Date.now();
    await using cluster = await TestCluster.start({
      voters: 1,
      replicas: ['local'],
      slots: [{ ...token, kind: 'pkcs11', mechanism: 'rsa-oaep-sha1' }],
      config: { hsms: [token] },
    });
    const client = await cluster.client();
    await client.call('seal.addSlot', { name: 'people', kind: 'shamir', shares: 3, threshold: 2 });
    await client.call('hsm.putKey', newManagedKey('root'));
    await client.call('namespace.mount', { path: 'transit', type: 'transit', sealWrap: true });
    await client.call('transit.createKey', {
      mount: 'transit',
      name: 'k',
      type: 'managed_key',
      managedKeyName: 'root',
    });
    await client.call('seal.putRotationSchedule', { intervalMs: DAY_MS });
    const rotatedMs = Date.now();
    await client.call('seal.rotateRoot', {});
    await client.call('seal.rotateKeyring', {});

    const cwd = temporaryFolder();
    const env = {
      PATH: process.env['PATH'],
      HOME: cwd,
      STRONGROOM_ADDR: cluster.addresses.at(-1),
      STRONGROOM_CACERT: cluster.caFile,
      STRONGROOM_TOKEN: cluster.rootToken,
    };
    const page = readFileSync('docs/guides/operations/key-register.md', 'utf8');
    const script = `strongroom() { "${process.execPath}" "${resolve('dist/cli/main.js')}" "$@"; }\n${/```sh\n([^`]*)/.exec(page)?.[1] ?? ''}`;
    const { stdout } = await promisify(execFile)('sh', ['-ec', script], { cwd, env });
    for (const row of [
      /slots\/hsm .*rsa-\d{4}-oaep-sha1 .*weaker-wrapping .*HSM token "register"/,
      /slots\/people .*2 of 3 shares/,
      /keyring\/epoch +1 .*retired/,
      /seal\/wrap +0 .*retired/,
      /seal\/wrap +2 .* - +Encrypts/,
      /seal\/wrap +3 .*pending/,
      /cluster\/ca .*ecdsa-p256/,
      /cluster\/nodes\/2 (?!.*age-unknown)/,
      /cluster\/audit\/2 .*ed25519/,
      /managed-keys\/pkcs11\/root .*HSM "hsm"/,
      /transit\/keys\/k .*HSM, managed key \w+ *\n/,
    ])
      expect(stdout).toMatch(row);
    for (const file of ['keys.csv', 'keys.cdx.json'])
      expect(readFileSync(join(cwd, file), 'utf8')).toContain('sys/seal/root');

    const { keys } = await client.call('inventory.listKeys', {});
    const latest = (path: string) => keys.findLast((key) => key.path === path);
    expect(latest('sys/seal/root')?.createdAtMs).toBeGreaterThanOrEqual(rotatedMs);
    expect(latest('sys/seal/slots/hsm')?.createdAtMs).toBeGreaterThan(startMs);
    expect(latest('sys/seal/slots/hsm')?.createdAtMs).toBeLessThan(rotatedMs);
    expect(latest('sys/keyring/epoch')?.rotatesAtMs).toBeGreaterThan(rotatedMs + DAY_MS);
  },
);
