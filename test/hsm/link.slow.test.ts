import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type HsmLink, HsmServer, missingForHsmLink } from '../../chaos/index.ts';
import { pinFromFile } from '../../src/hsm/index.ts';
import { SupervisedToken } from '../../src/hsm/supervised-token.ts';
import { SystemRandom, utf8Bytes } from '../../src/lib/index.ts';
import { requirement } from '../harness/requirements.ts';
import { SoftHsm, softHsmInstalled, tokenOptions } from '../harness/softhsm.ts';

const context = utf8Bytes('context');
const secret = new SystemRandom().bytes(32);

const canLink = requirement(
  'a link to an HSM',
  missingForHsmLink === undefined,
  'install p11-kit and p11-kit-modules',
);

describe.skipIf(!softHsmInstalled || !canLink)('a token across a link', () => {
  let hsm: SoftHsm;
  let server: HsmServer;
  let link: HsmLink;
  let token: SupervisedToken;

  beforeEach(async () => {
    hsm = new SoftHsm();
    server = await HsmServer.start(await hsm.makeToken('alpha'), hsm.directory);
    link = await server.link('front');
    const deadlines = { openMs: 15_000, loginMs: 10_000, callMs: 3_000 };
    const pin = pinFromFile(hsm.pinFile());
    token = new SupervisedToken(link.address, pin, tokenOptions({ deadlines }));
    await token.open();
  });
  afterEach(async () => {
    await token[Symbol.asyncDispose]();
    await link[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
    hsm[Symbol.dispose]();
  });

  it('works like a local one', async () => {
    const kek = await token.generateKek('kek', 'rsa-oaep-sha1');
    const wrapped = await token.wrap(kek, secret, context);
    expect(await token.unwrap(kek, wrapped, context)).toEqual(secret);
  });

  it('that was cut is unavailable, can still be wrapped for, and heals with a new agent', async () => {
    const kek = await token.generateKek('kek', 'rsa-oaep-sha1');
    link.cut();
    // The public key is enough to wrap.
    const wrapped = await token.wrap(kek, secret, context);
    await expect(token.unwrap(kek, wrapped, context)).rejects.toMatchObject({
      code: expect.stringMatching(/^hsm\.(unavailable|token-missing)$/),
    });
    link.reconnect();
    expect(await token.unwrap(kek, wrapped, context)).toEqual(secret);
  });

  it('that was cut and restored between two calls causes no error', async () => {
    const kek = await token.generateKek('kek', 'rsa-oaep-sha1');
    const wrapped = await token.wrap(kek, secret, context);
    link.cut();
    link.reconnect();
    expect(await token.unwrap(kek, wrapped, context)).toEqual(secret);
  });

  it('that stalls ends a call at its deadline, and everything that waits behind it', async () => {
    const kek = await token.generateKek('kek', 'rsa-oaep-sha1');
    const wrapped = await token.wrap(kek, secret, context);
    link.stall();
    const outcomes = await Promise.allSettled(
      Array.from({ length: 5 }, () => token.unwrap(kek, wrapped, context)),
    );
    for (const outcome of outcomes) {
      expect(outcome).toMatchObject({ status: 'rejected', reason: { code: 'hsm.timeout' } });
    }
    link.reconnect();
    expect(await token.unwrap(kek, wrapped, context)).toEqual(secret);
  });
});
