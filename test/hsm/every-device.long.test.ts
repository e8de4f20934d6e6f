/** One suite for every real module, and for each vendor's habits (`harness/devices.h` names the sources). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { pinFromFile, type TokenAddress } from '../../src/hsm/index.ts';
import { systemClock } from '../../src/lib/index.ts';
import {
  CeremonyFolder,
  checkTranscript,
  clusterEnvironment,
  shippedScript,
} from '../../src/seal/ceremony/index.ts';
import { beginCeremony, makePlayers, random, tableOf } from '../harness/ceremony.ts';
import { TestCluster } from '../harness/cluster.ts';
import { compilerInstalled, FaultyModule, type PlayedDevice } from '../harness/faulty-module.ts';
import { checksThat, labelsIn, startCheck, tokenFieldsOf } from '../harness/hsm-check.ts';
import { NssToken, nssInstalled } from '../harness/nss-token.ts';
import { OpenCryptokiToken, openCryptokiUsable } from '../harness/opencryptoki-token.ts';
import { SoftHsm, softHsmInstalled } from '../harness/softhsm.ts';
import { TpmToken, tpmInstalled } from '../harness/tpm-token.ts';

interface Device {
  /** The name of its sample in `deploy/hsm/`, whose settings are used except for paths. */
  readonly sample: string;
  readonly isThere: boolean;
  readonly mechanism: string;
  readonly fails?: readonly string[];
  open(
    hsm: SoftHsm,
  ): Promise<{ readonly address: TokenAddress } & Partial<Disposable & AsyncDisposable>>;
}

const imitated = (device: PlayedDevice) => ({
  isThere: compilerInstalled,
  open: async (hsm: SoftHsm) =>
    new FaultyModule(await hsm.makeToken('alpha'), hsm.directory, device),
});
const ED25519 = 'managed key ed25519';

const devices: Readonly<Record<string, Device>> = {
  SoftHSM: {
    sample: 'softhsm',
    isThere: true,
    mechanism: 'aes-gcm',
    open: async (hsm) => ({ address: await hsm.makeToken('alpha') }),
  },
  'tpm2-pkcs11': {
    sample: 'tpm',
    isThere: tpmInstalled,
    mechanism: 'rsa-oaep-sha256',
    fails: [ED25519],
    async open() {
      const token = new TpmToken();
      token.initialize();
      return token;
    },
  },
  openCryptoki: {
    sample: 'opencryptoki',
    isThere: openCryptokiUsable,
    mechanism: 'rsa-oaep-sha256',
    fails: ['managed key ecdsa-p256', 'managed key ecdsa-p384', ED25519],
    open: () => OpenCryptokiToken.open(),
  },
  NSS: {
    sample: 'nss',
    isThere: nssInstalled,
    mechanism: 'aes-gcm',
    fails: ['key ceremonies', 'CA key ceremony', ED25519],
    open: async () => new NssToken(),
  },
  'imitated CloudHSM': { sample: 'cloudhsm', mechanism: 'aes-gcm', ...imitated('cloud') },
  'imitated Luna 7': { sample: 'luna', mechanism: 'aes-gcm', ...imitated('luna') },
  'imitated Luna Cloud HSM': {
    sample: 'luna-cloud',
    mechanism: 'aes-gcm',
    ...imitated('lunacloud'),
  },
  'imitated nShield': { sample: 'nshield', mechanism: 'aes-gcm', ...imitated('nshield') },
  // The SoftHSM behind the imitations has OAEP only with SHA-1.
  'imitated NetHSM': { sample: 'nethsm', mechanism: 'rsa-oaep-sha1', ...imitated('nethsm') },
  'imitated Nitrokey HSM': {
    sample: 'nitrokey-hsm',
    mechanism: 'rsa-oaep-sha1',
    fails: [ED25519],
    ...imitated('nitrokey'),
  },
  'imitated YubiHSM 2': { sample: 'yubihsm', mechanism: 'rsa-oaep-sha1', ...imitated('yubihsm') },
};

for (const [name, device] of Object.entries(devices)) {
  describe.skipIf(!softHsmInstalled || !device.isThere)(`${name}`, () => {
    const { fails = [] } = device;
    const { seal } = parse(readFileSync(`deploy/hsm/${device.sample}.yaml`, 'utf8')) as {
      seal: { slots: object[] };
    };
    let hsm: SoftHsm;
    let token: Awaited<ReturnType<Device['open']>>;
    let fields: ReturnType<typeof tokenFieldsOf>;
    const slot = () => ({ ...seal.slots[0], ...fields, kind: 'pkcs11' as const });

    beforeAll(async () => {
      hsm = new SoftHsm();
      token = await device.open(hsm);
      fields = tokenFieldsOf(token.address, hsm.pinFile());
    });
    afterAll(async () => {
      await token?.[Symbol.asyncDispose]?.();
      token?.[Symbol.dispose]?.();
      hsm?.[Symbol.dispose]();
    });

    it('gets a report of what works from check-hsm, and is left empty', async () => {
      const { status, out, err } = await startCheck(hsm.directory, slot()).ended();
      expect(status, `${out}${err}`).toBe(0);
      const failed = checksThat('fails', out);
      expect(Object.keys(failed), `${JSON.stringify(failed)}`).toEqual(fails);
      expect(checksThat('works', out)).toMatchObject({
        init: `wraps with ${device.mechanism}`,
        'rotate kek': '',
      });
      expect(await labelsIn(token.address, fields.pinFile)).toEqual([]);
    });

    it('takes a node through init, each rotation, a managed key, a ceremony and a restart', async () => {
      await using cluster = await TestCluster.start({
        voters: 1,
        slots: [slot()],
        config: { hsms: [fields] },
      });
      const client = await cluster.client();
      const long = { timeoutMs: 120_000 };
      const secret = { mount: 'secret', path: 'a' };
      await client.call('kv.put', { ...secret, data: Buffer.from('{"a":"1"}') });
      await client.call('seal.rotateKeyring', {}, long);
      await client.call('seal.rotateRoot', {}, long);
      await client.call('seal.rotateKek', { slot: 'hsm' }, long);
      const key = { name: 'signer', library: 'hsm', keyLabel: 'signer', keyBits: 2048 };
      await client.call('hsm.putKey', { ...key, allowGenerateKey: true }, long);

      const faults = await holdCeremony(cluster).then(
        ({ records }) => checkTranscript(records).faults.join(),
        (error: unknown) => String(error),
      );
      expect(faults).toMatch(fails.includes('key ceremonies') ? /allowed to/ : /^$/);

      await cluster.node(1).stop();
      await cluster.node(1).start();
      const { data } = await client.call('kv.get', secret, long);
      expect(new TextDecoder().decode(data)).toBe('{"a":"1"}');
      await client.call('hsm.testKey', { name: 'signer' }, long);
    });

    async function holdCeremony(cluster: TestCluster) {
      const address = { ...token.address, deadlines: fields.timeouts };
      const slots = [
        { name: 'hsm', kind: 'pkcs11', token: address, pin: pinFromFile(fields.pinFile) } as const,
      ];
      const unused = () => Promise.reject(new Error('This ceremony does not need it'));
      const actions = { putPin: unused, officerPin: unused, tryBackup: unused };
      await using environment = clusterEnvironment(
        { slots, hsms: [] },
        () => cluster.client(),
        actions,
      );
      const players = await makePlayers([
        ['Ana', 'administrator'],
        ['Bob', 'witness'],
      ]);
      const folder = new CeremonyFolder(join(hsm.directory, 'ceremony'));
      return await beginCeremony(
        { folder, environment, table: tableOf(players, {}, 'a test'), clock: systemClock, random },
        { script: shippedScript('rotate-kek') ?? '', source: 'rotate-kek', rehearsal: false },
      );
    }
  });
}
