import { importJWK, SignJWT } from 'jose';
import { expect, it } from 'vitest';
import { SystemRandom } from '../../../../src/lib/index.ts';
import {
  check,
  newPair,
  type SigningKey,
  sign,
} from '../../../../src/plugins/features/identity-tokens/signing-key.ts';

it("a token without a type, like Vault's, is an identity token and never an access token", async () => {
  const key: SigningKey = {
    algorithm: 'ES256',
    current: await newPair('ES256', new SystemRandom()),
    next: await newPair('ES256', new SystemRandom()),
    former: [],
    allowedClientIds: [],
    rotationPeriodMs: 0,
    verificationTtlMs: 0,
    rotatesAtMs: 0,
  };
  const claims = { iss: 'vault', sub: 'ana', exp: 60 };
  const untyped = await new SignJWT(claims)
    .setProtectedHeader({ alg: 'ES256', kid: key.current.told.kid ?? '' })
    .sign(await importJWK(key.current.secret, 'ES256'));
  const expected = { issuer: 'vault', nowMs: 0 };
  expect(await check(untyped, [key], expected)).toEqual(claims);
  expect(await check(untyped, [key], { ...expected, typ: 'at+jwt' })).toContain('"typ"');
  expect(await check(await sign(key, claims, 'at+jwt'), [key], expected)).toContain('"typ"');
});
