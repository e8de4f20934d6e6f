import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { openToken, pinFromFile, type TokenAddress } from '../../src/hsm/index.ts';
import { compilerInstalled, FaultyModule } from '../harness/faulty-module.ts';
import { checksThat, labelsIn, startCheck, tokenFieldsOf } from '../harness/hsm-check.ts';
import { PIN, SoftHsm, softHsmInstalled, tokenOptions } from '../harness/softhsm.ts';
import { Strongroom } from '../harness/strongroom-process.ts';

const OTHER_KEY = `strongroom/${'0'.repeat(32)}/hsm/g1`;

describe.skipIf(!softHsmInstalled || !compilerInstalled)('operator check-hsm', () => {
  let hsm: SoftHsm;
  let address: TokenAddress;
  let module: FaultyModule;

  beforeEach(async () => {
    hsm = new SoftHsm();
    address = await hsm.makeToken('alpha');
    module = new FaultyModule(address, hsm.directory);
    await using token = await openToken(address, pinFromFile(hsm.pinFile()), tokenOptions());
    await token.generateKek(OTHER_KEY);
  });
  afterEach(() => hsm[Symbol.dispose]());

  const start = (pin = PIN, ...flags: readonly string[]) => {
    const environment = { ...module.address.environment, FAULTY_PRINTS: 'cannot lock the store' };
    return startCheck(
      hsm.directory,
      tokenFieldsOf({ ...module.address, environment }, hsm.pinFile(pin)),
      ...flags,
    );
  };

  it('checks the HSM of an offline machine, whose file has only hsms', async () => {
    const file = join(hsm.directory, 'offline.json');
    writeFileSync(file, JSON.stringify({ hsms: [tokenFieldsOf(address, hsm.pinFile())] }));
    const { status, out } = await Strongroom.run('operator', 'check-hsm', '-c', file);
    expect([status, out]).toEqual([0, expect.stringContaining('managed key ecdsa-p256')]);
  });

  it('destroys its own keys and no others after Ctrl-C, also a repeated one', async () => {
    const check = start();
    await check.said('hsm: unseal');
    check.interrupt();
    await check.said('Stopping');
    check.interrupt();
    const { status, out, err } = await check.ended();
    expect(status).toBe(130);
    expect(checksThat('not tried', out)).toHaveProperty(['managed key rsa-2048']);
    expect(err).not.toContain(PIN);
    expect(await labelsIn(address, hsm.pinFile())).toEqual([OTHER_KEY]);
  });

  it('destroys a key whose generation seemed to fail', async () => {
    module.fail('C_GenerateKey', 0x30);
    const { status, out } = await start().ended();
    expect(status).toBe(3);
    expect(checksThat('fails', out)['init']).toContain('may remain in the token');
    expect(await labelsIn(address, hsm.pinFile())).toEqual([OTHER_KEY]);
  });

  it('presents no further PIN after a wrong one, unless the operator insists', async () => {
    expect((await start('000000').ended()).out).toContain('CKR_PIN_INCORRECT');
    expect((await start('000001').ended()).out).toContain('none was presented');
    expect((await start('000001', '--after-wrong-pin').ended()).out).toContain('CKR_PIN_INCORRECT');
  });

  it('shows what a module printed when it could not start', async () => {
    module.fail('C_Initialize', 0x05);
    const { status, err } = await start().ended();
    expect([status, err]).toEqual([3, expect.stringContaining('cannot lock the store')]);
  });
});
