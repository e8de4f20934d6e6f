import { createPublicKey } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { carryKek, pinFromFile, superviseToken, type TokenAddress } from '../../src/hsm/index.ts';
import { SecretBytes, utf8Bytes } from '../../src/lib/index.ts';
import { sealFactsOf } from '../../src/seal/index.ts';
import { markGone, refuseGone } from '../../src/seal/slots/gone-mark.ts';
import {
  compilerInstalled,
  FaultyModule,
  HANGS,
  type PlayedDevice,
} from '../harness/faulty-module.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { SO_PIN, SoftHsm, softHsmInstalled, tokenOptions } from '../harness/softhsm.ts';

describe.skipIf(!softHsmInstalled || !compilerInstalled)('the habits of devices', () => {
  let hsm: SoftHsm;
  beforeEach(() => {
    hsm = new SoftHsm();
  });
  afterEach(() => hsm[Symbol.dispose]());

  const played = async (device?: PlayedDevice) =>
    new FaultyModule(await hsm.makeToken('alpha'), hsm.directory, device);
  const open = (address: TokenAddress) =>
    superviseToken(address, pinFromFile(hsm.pinFile()), tokenOptions());

  it.each([
    ['nitrokey', ['wrap it under another key']],
    ['yubihsm', ['wrap it under another key']],
    ['lunacloud', []],
  ] as const)('the probe of %s names what it could not try', async (device, untried) => {
    await using token = open({ ...(await played(device)).address, rsaBits: 2048 });
    const kek = await token.generateKek('kek', 'rsa-oaep-sha1');
    const key = createPublicKey({
      key: Buffer.from(kek.publicKey ?? []),
      format: 'der',
      type: 'spki',
    });
    expect(key.asymmetricKeyDetails?.modulusLength).toBe(2048);
    const findings = await token.probeKek(kek);
    expect(findings.filter(({ isUntried }) => isUntried).map(({ check }) => check)).toEqual(
      untried,
    );
  });

  it('no client retries a generation that timed out', async () => {
    const module = await played();
    module.fail('C_GenerateKey', HANGS);
    await using token = open({ ...module.address, deadlines: { generateMs: 200 } });
    await expect(token.generateKek('kek')).rejects.toMatchObject({
      code: 'hsm.generation-interrupted',
      traits: { retry: 'never' },
    });
  });

  it('a quick retry after an interrupted generation leaves no second key', async () => {
    const module = await played();
    const pin = pinFromFile(hsm.pinFile());
    await using seal = nodeSeal(new MemorySealRecords(), [
      { kind: 'pkcs11', name: 'hsm', token: module.address, pin },
    ]);
    module.fail('C_GenerateKey', 0x30);
    const init = () => seal.initialize({ shares: 0, threshold: 0 }).catch(String);
    expect(await init()).toContain('may remain');
    await expect.poll(init, { timeout: 30_000 }).toContain('try again in a minute');
    await using token = open(module.address);
    expect((await token.inventory()).objects).toHaveLength(1);
  });

  it('a full token does not pass the probe', async () => {
    const module = await played();
    await using token = open(module.address);
    const kek = await token.generateKek('kek');
    module.fail('C_GenerateKey', 0x31);
    await expect(token.probeKek(kek)).rejects.toThrow('DEVICE_MEMORY');
  });

  it('no IV repeats after a token has stopped choosing them', async () => {
    const plain = await hsm.makeToken('alpha');
    await using fips = open(new FaultyModule(plain, hsm.directory, 'luna').address);
    const kek = await fips.generateKek('kek');
    const [secret, context] = [utf8Bytes('secret'), utf8Bytes('context')];
    await using token = open(plain);
    const wrapped = await Promise.all(
      [fips, token, token].map((by) => by.wrap(kek, secret, context)),
    );
    expect(wrapped[1]).not.toEqual(wrapped[2]);
    for (const bytes of wrapped)
      expect([...(await token.unwrap(kek, bytes, context))]).toEqual([...secret]);
  });

  it('a login that waits at a PED says how to avoid that', async () => {
    const module = await played('luna');
    module.fail('C_Login', HANGS);
    await using token = open({ ...module.address, deadlines: { loginMs: 200 } });
    await expect(token.randomBytes(1)).rejects.toThrow('activate the partition');
  });

  it('a missing capability or function is a refusal, and not an outage', async () => {
    const module = await played('yubihsm');
    await using token = open(module.address);
    module.fail('C_GenerateRandom', 0x200);
    await expect(token.randomBytes(1)).rejects.toMatchObject({ code: 'hsm.policy-violation' });
    await expect(token.changePin(SecretBytes.take(utf8Bytes('161803')))).rejects.toThrow(
      "vendor's tools",
    );
  });

  it('the mark of a lost node is found whatever its mechanism is', async () => {
    await using token = open({ ...(await hsm.makeToken('alpha')), rsaBits: 2048 });
    await markGone(token, 'c1', 1);
    await token.generateKek('strongroom/c1/gone-2', 'rsa-oaep-sha1');
    for (const node of [1, 2])
      await expect(refuseGone(token, 'c1', node)).rejects.toMatchObject({
        code: 'cluster.removed',
      });
    await refuseGone(token, 'c1', 3);
  });

  it('a key that two HSMs with their own IVs share unseals with either', async () => {
    await hsm.makeToken('copy');
    const { address } = await played('luna');
    const copy = { ...address, label: 'copy' };
    const pin = pinFromFile(hsm.pinFile());
    const records = new MemorySealRecords();
    await using seal = nodeSeal(records, [{ kind: 'pkcs11', name: 'hsm', token: address, pin }]);
    await seal.initialize({ shares: 0, threshold: 0 });
    const label = `strongroom/${sealFactsOf(records)?.clusterId}/hsm/g2`;
    const officerPin = SecretBytes.take(utf8Bytes(SO_PIN));
    const kek = await carryKek(
      label,
      { address, pin, officerPin },
      { address: copy, pin },
      tokenOptions(),
    );
    await seal.rotateKek('hsm', undefined, kek);
    await using other = nodeSeal(records, [{ kind: 'pkcs11', name: 'hsm', token: copy, pin }]);
    expect(await other.unseal()).toMatchObject({ kind: 'unsealed' });
  });
});
