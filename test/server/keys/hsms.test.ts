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
    const made = await hsms.generate('hsm', 'late', 'ecdsa-p256', 'sign');
    played.hideKeys();
    expect(await hsms.find('hsm', { label: 'late' })).toEqual(made);
  },
);
