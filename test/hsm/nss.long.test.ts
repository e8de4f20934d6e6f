import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openToken, pinFromFile, type Token } from '../../src/hsm/index.ts';
import { SystemRandom, utf8Bytes } from '../../src/lib/index.ts';
import { parseNodeConfig } from '../../src/server/config/index.ts';
import { slotConfigOf } from '../../src/server/keys/slots.ts';
import { NssToken, nssInstalled } from '../harness/nss-token.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { SoftHsm, tokenOptions } from '../harness/softhsm.ts';

const context = utf8Bytes('context');
const random = new SystemRandom();

/** A second module, which differs from SoftHSM as much as a software token can. */
describe.skipIf(!nssInstalled)('a token of NSS', () => {
  let nss: NssToken;
  let files: SoftHsm;
  let token: Token;

  beforeAll(async () => {
    nss = new NssToken();
    files = new SoftHsm();
    token = await openToken(nss.address, pinFromFile(files.pinFile()), tokenOptions());
  });
  afterAll(async () => {
    await token?.[Symbol.asyncDispose]();
    nss?.[Symbol.dispose]();
    files?.[Symbol.dispose]();
  });

  for (const mechanism of ['aes-gcm', 'rsa-oaep-sha1', 'rsa-oaep-sha256'] as const) {
    it(`wraps with ${mechanism}, and names damaged bytes`, async () => {
      const kek = await token.generateKek(`kek ${mechanism}`, mechanism);
      const secret = random.bytes(32);
      const wrapped = await token.wrap(kek, secret, context);
      expect(await token.unwrap(kek, wrapped, context)).toEqual(secret);
      wrapped[20] = (wrapped[20] ?? 0) ^ 1;
      await expect(token.unwrap(kek, wrapped, context)).rejects.toMatchObject({
        code: 'hsm.data-refused',
      });
      await token.proveKek(kek);
    });
  }

  it('draws more random bytes than it gives at once', async () => {
    expect(await token.randomBytes(65_536)).toHaveLength(65_536);
  });

  it('fails the conformance probe, and is accepted only on request', async () => {
    const findings = await token.probeKek(await token.generateKek('kek probed', 'aes-gcm'));
    const allowed = findings.filter((finding) => !finding.passed).map((finding) => finding.check);
    expect(allowed).toContain('copy it as extractable');
    expect(allowed).toContain('wrap it under another key');

    const slot = {
      kind: 'pkcs11',
      name: 'nss',
      token: nss.address,
      pin: pinFromFile(files.pinFile()),
      mechanism: 'aes-gcm',
    } as const;
    await using strict = nodeSeal(new MemorySealRecords(), [slot]);
    await expect(strict.initialize({ shares: 0, threshold: 0 })).rejects.toMatchObject({
      code: 'hsm.policy-violation',
      message: expect.stringContaining('copy it as extractable'),
    });
    expect(strict.state()).toBe('uninitialized');
    const records = new MemorySealRecords();
    await using lax = nodeSeal(records, [{ ...slot, allowLaxToken: true }]);
    await lax.initialize({ shares: 0, threshold: 0 });
    await using other = nodeSeal(records, [{ ...slot, allowLaxToken: true }]);
    expect(await other.unseal()).toMatchObject({ kind: 'unsealed' });
  });

  it('is reached as the configuration of a node says', async () => {
    const { module, label, libraryParameters = '', environment } = nss.address;
    const own = { name: 'nss', kind: 'pkcs11', module, token: label, pinFile: files.pinFile() };
    const slots = [{ ...own, libraryParameters, environment, allowLaxToken: true }];
    const listen = { listen: '127.0.0.1:0' };
    const config = parseNodeConfig(
      JSON.stringify({ name: 'a', dataDir: '/none', api: listen, peer: listen, seal: { slots } }),
      'of a test',
    );
    const [slot] = config.seal.slots.map((one) => slotConfigOf(one, config, async () => undefined));
    if (slot === undefined) throw new Error('There is no slot');
    await using seal = nodeSeal(new MemorySealRecords(), [slot]);
    (await seal.initialize({ shares: 0, threshold: 0 })).root[Symbol.dispose]();
    expect(seal.status().slots).toMatchObject([{ health: 'ok' }]);
  });

  it('refuses a wrong PIN with the same error code', async () => {
    const wrong = pinFromFile(files.pinFile('000000', 'wrong'));
    await expect(openToken(nss.address, wrong, tokenOptions())).rejects.toMatchObject({
      code: 'hsm.pin-rejected',
    });
  });
});
