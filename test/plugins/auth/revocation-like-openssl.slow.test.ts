import { X509Certificate } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { certificateReader as reader } from '../../../src/server/cluster/certificates/index.ts';
import { alteredDer } from '../../harness/altered-der.ts';
import { opensslFolder } from '../../harness/openssl.ts';

/** A CA of OpenSSL that has revoked its only client. */
async function authority(key: string) {
  const openssl = opensslFolder();
  const request = 'req -x509 -nodes -days 1 -config ca.cnf';
  openssl.write('ca.cnf', '[req]\ndistinguished_name=ca\n[ca]\ndatabase=index\n');
  openssl.write('index', 'R\t491231000000Z\t200101000000Z\t07\tunknown\t/CN=web\n');
  openssl.run(`${request} -newkey ${key} -keyout ca.key -subj /CN=CA -out ca.pem`);
  openssl.run(
    `${request} -key ca.key -subj /CN=web -CA ca.pem -CAkey ca.key -set_serial 7 -out web.pem`,
  );
  const read = (name: string) => reader.certificate(new X509Certificate(openssl.read(name)).raw);
  const asked = { authority: await read('ca.pem'), certificate: await read('web.pem') };
  openssl.write('question', await reader.statusQuestion(asked));
  return {
    ...asked,
    list: (options: string) =>
      openssl
        .run(
          `ca -gencrl -config ca.cnf -name ca -keyfile ca.key -cert ca.pem -crldays 1 ${options}`,
        )
        .toString(),
    response(options: string) {
      openssl.run(
        `ocsp -index index -CA ca.pem -rsigner ca.pem -rkey ca.key -reqin question -respout response ${options}`,
      );
      return openssl.read('response');
    },
    statusIn: (response: Uint8Array) =>
      reader.status(response, { ...asked, others: [], nowMs: Date.now() }),
  };
}

const P256 = 'ec -pkeyopt ec_paramgen_curve:P-256';

it.each([
  ['rsa:2048', 'sha256', ''],
  ['rsa:2048', 'sha224', ''],
  ['rsa:2048', 'sha3-256', ''],
  ['rsa:2048', 'sha384', 'rsa_padding_mode:pss'],
  [P256, 'sha512', ''],
  [P256, 'sha224', ''],
  ['ed25519', '', ''],
  ['ed448', '', ''],
])('a revocation that OpenSSL signs with %s %s %s counts', async (key, digest, padding) => {
  const ca = await authority(key);
  const list = await reader.revocations(
    ca.list(`-md ${digest || 'default'} ${padding && `-sigopt ${padding}`}`),
  );
  expect([await list.isSignedBy(ca.authority), list.has(ca.certificate)]).toEqual([true, true]);
  const response = ca.response(`${digest && `-rmd ${digest}`} ${padding && `-rsigopt ${padding}`}`);
  expect(await ca.statusIn(response)).toMatchObject({ status: 'revoked' });
});

it("a list with an unsupported signature is neither confirmed nor denied as the CA's", async () => {
  const ca = await authority('rsa:2048');
  const list = await reader.revocations(ca.list('-md md5'));
  expect(await list.isSignedBy(ca.authority)).toBeUndefined();
  expect(await list.isSignedBy(ca.certificate)).toBe(false);
});

it('a response that is signed with SHA-1 is not trusted', async () => {
  const ca = await authority(P256);
  await expect(ca.statusIn(ca.response('-rmd sha1'))).rejects.toThrow('not signed');
});

it('an altered response is refused, or says what the responder said', async () => {
  const ca = await authority(P256);
  const response = ca.response('-nmin 5');
  const said = await ca.statusIn(response);
  await fc.assert(
    fc.asyncProperty(alteredDer(fc.constant(response)), async (altered) => {
      expect(await ca.statusIn(altered).catch(() => said)).toEqual(said);
    }),
    { numRuns: 500 },
  );
});
