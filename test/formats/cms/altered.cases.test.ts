import fc from 'fast-check';
import { expect, it } from 'vitest';
import { readSignedMessage } from '../../../src/formats/cms/index.ts';
import { derInside, hex } from '../../../src/lib/index.ts';
import { cases } from '../../harness/all-cases.ts';
import { alteredDer } from '../../harness/altered-der.ts';
import { opensslFolder } from '../../harness/openssl.ts';

/** All that a caller takes from a message with a valid signature; undefined for any other message. */
function signedParts(bytes: Uint8Array): string | undefined {
  try {
    const { content, attributes, isSigned } = readSignedMessage(bytes);
    const values = [...attributes].map(([id, { whole }]) => [id, hex(whole)]);
    return isSigned() ? JSON.stringify([hex(content), values]) : undefined;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

function signedByOpenssl(options = '') {
  const openssl = opensslFolder();
  openssl.run('req -x509 -newkey rsa:2048 -nodes -keyout key -subj /CN=device -out certificate');
  openssl.write('content', 'a request');
  const message = openssl.run(
    `cms -sign -in content -binary -nodetach -nosmimecap -outform DER -signer certificate -inkey key ${options}`,
  );
  return { openssl, message };
}

// Devices encode the unsigned frame in many ways, so we check less of it than OpenSSL does.
it.each(['', '-keyid'])('no alteration changes what a signed message says %s', (options) => {
  const { message } = signedByOpenssl(options);
  const original = signedParts(message);
  expect(original).toContain(hex(Buffer.from('a request')));
  fc.assert(
    fc.property(alteredDer(fc.constant(message)), (altered) => {
      expect(signedParts(altered) ?? original).toBe(original);
    }),
    { numRuns: cases(150, 3_000) },
  );
});

it('OpenSSL refuses the altered messages whose signature we find wrong', () => {
  const { openssl, message } = signedByOpenssl();
  const isWrong = (bytes: Uint8Array) => {
    try {
      const read = readSignedMessage(bytes);
      return read.digest !== undefined && !read.isSigned();
    } catch {
      return false;
    }
  };
  // OpenSSL converts the signed attributes to DER before it verifies, but they must be DER already (RFC 5652 5.3).
  const last = (bytes: Uint8Array, at = -1) => derInside(bytes).at(at)?.whole ?? bytes;
  const attributes = Buffer.from(last(last(last(last(last(message)))), -3));
  const altered = alteredDer(fc.constant(message)).filter(
    (bytes) => Buffer.from(bytes).includes(attributes) && isWrong(bytes),
  );
  const wrong = fc.sample(altered, cases(10, 200));
  const verifies = (bytes: Uint8Array) => {
    openssl.write('message', bytes);
    return openssl.attempt('cms -verify -noverify -binary -inform DER -in message').status === 0;
  };
  expect(verifies(message)).toBe(true);
  expect(wrong.filter(verifies).map(hex)).toEqual([]);
});
