import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { openToken, pinFromFile, type Token } from '../../src/hsm/index.ts';
import { SystemRandom, utf8Bytes } from '../../src/lib/index.ts';
import { nodeSeal } from '../harness/seal.ts';
import { MemorySealRecords } from '../harness/seal-records.ts';
import { SoftHsm, tokenOptions } from '../harness/softhsm.ts';
import { TpmToken, tpmInstalled } from '../harness/tpm-token.ts';

describe.skipIf(!tpmInstalled)('a TPM by tpm2-pkcs11', () => {
  let tpm: TpmToken;
  let files: SoftHsm;
  let token: Token;

  beforeAll(async () => {
    tpm = new TpmToken();
    tpm.initialize();
    files = new SoftHsm();
    token = await openToken(tpm.address, pinFromFile(files.pinFile()), tokenOptions());
  });
  afterAll(async () => {
    await token?.[Symbol.asyncDispose]();
    tpm?.[Symbol.dispose]();
    files?.[Symbol.dispose]();
  });

  it('describes its key as extractable, but never releases it', async () => {
    const kek = await token.generateKek('probed');
    const findings = await token.probeKek(kek);
    expect(findings).toContainEqual({
      check: 'make it extractable',
      answer: 'allowed, to no effect',
      passed: true,
    });
    expect(findings.filter(({ passed }) => !passed)).toEqual([]);
    // The tests have not changed the key.
    expect(await token.attributesOf(kek)).toMatchObject({ sensitive: true, extractable: false });
    const secret = new SystemRandom().bytes(32);
    const wrapped = await token.wrap(kek, secret, utf8Bytes(''));
    expect(await token.unwrap(kek, wrapped, utf8Bytes(''))).toEqual(secret);
  });

  it('generates many keys, although each refused template leaks some of its memory', async () => {
    const labels = ['a', 'b', 'c', 'd', 'e', 'f'];
    const pairs = await Promise.all(
      labels.map((label) => token.generateKeyPair(label, 'ecdsa-p256', 'sign')),
    );
    expect(await Promise.all(labels.map((label) => token.findKeyPair({ label })))).toEqual(pairs);
  });

  it('holds the root key of a cluster like any other HSM, and the status shows how', async () => {
    const pin = pinFromFile(files.pinFile());
    const slot = { kind: 'pkcs11', name: 'tpm', token: tpm.address, pin } as const;
    const records = new MemorySealRecords();
    await using seal = nodeSeal(records, [slot]);
    (await seal.initialize({ shares: 0, threshold: 0 })).root[Symbol.dispose]();
    expect(seal.status().slots).toMatchObject([
      { health: 'ok', reason: expect.stringMatching(/^it wraps with rsa-oaep-sha256/) },
    ]);
    await using restarted = nodeSeal(records, [slot]);
    expect(await restarted.unseal()).toMatchObject({ kind: 'unsealed' });
  });
});
