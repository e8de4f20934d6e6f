import { createPublicKey, hash, publicEncrypt } from 'node:crypto';
import { expect, test } from 'vitest';
import { Hsms } from '../../../src/server/keys/hsms.ts';
import { compilerInstalled, FaultyModule } from '../../harness/faulty-module.ts';
import { SoftHsm, softHsmInstalled, tokenOptions } from '../../harness/softhsm.ts';

test.skipIf(!softHsmInstalled || !compilerInstalled)(
  'a key that was created meanwhile is found, even if the HSM hides it from running processes',
  async () => {
    using hsm = new SoftHsm();
    const played = new FaultyModule(await hsm.makeToken('keys'), hsm.directory, 'cached');
    const { module, environment } = played.address;
    const { guard, ...options } = tokenOptions();
    await using hsms = new Hsms(
      [{ name: 'hsm', module, token: 'keys', pinFile: hsm.pinFile(), environment }],
      { ...options, askPin: async () => undefined, guardOf: () => guard },
    );
    expect(await hsms.find('hsm', { label: 'late' })).toBeUndefined();
    const generate = () => hsms.generate('hsm', 'late', 'ecdsa-p256', 'sign');
    const [made, retried] = await Promise.all([generate(), generate()]);
    expect(retried).toEqual(made);
    played.hideKeys();
    expect(await hsms.find('hsm', { label: 'late' })).toEqual(made);
  },
);

test.skipIf(!softHsmInstalled)(
  'no engine creates a key with a label of the seal, or decrypts with one of its keys',
  async () => {
    using hsm = new SoftHsm();
    const { module, environment } = await hsm.makeToken('keys');
    const { guard, ...options } = tokenOptions();
    const keks: string[] = [];
    await using hsms = new Hsms(
      [{ name: 'hsm', module, token: 'keys', pinFile: hsm.pinFile(), environment }],
      {
        ...options,
        askPin: async () => undefined,
        guardOf: () => guard,
        isKek: (one) => keks.includes(one),
      },
    );
    const reserved = `strongroom/${'a'.repeat(32)}`;
    await expect(
      hsms.generate('hsm', `${reserved}/gone-1`, 'ecdsa-p256', 'sign'),
    ).rejects.toMatchObject({ code: 'hsm.key-not-allowed' });
    const pair = await hsms.generate('hsm', 'other', 'rsa-2048', 'decrypt');
    const key = createPublicKey({ key: Buffer.from(pair.publicKey), format: 'der', type: 'spki' });
    const decryptAs = (label: string) =>
      hsms
        .use('hsm', { ...pair, label })
        .decrypt(publicEncrypt(key, Buffer.alloc(32)), { hash: 'sha1' });
    await expect(decryptAs(`${reserved}/hsm/g1`)).rejects.toMatchObject({
      code: 'hsm.key-not-allowed',
    });
    expect(await decryptAs('other')).toHaveLength(32);
    keks.push(hash('sha256', pair.publicKey));
    await expect(decryptAs('other')).rejects.toMatchObject({ code: 'hsm.key-not-allowed' });
  },
);
