// The parsers that read a client's bytes before it has logged in, each with altered copies of valid input.
import { generateKeyPairSync } from 'node:crypto';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { MessageReader } from '../../../src/api/grpc/message-reader.ts';
import { ITEMS_MAX, readForm } from '../../../src/api/http/fields/form.ts';
import { readObject } from '../../../src/api/http/fields/json.ts';
import { HttpFault } from '../../../src/api/http/message.ts';
import { RequestReader } from '../../../src/api/port/http1/request-reader.ts';
import { readProxyHeader } from '../../../src/api/port/proxy-protocol.ts';
import {
  attribute,
  decryptMessage,
  encryptMessage,
  firstValue,
  readEncryptedMessage,
  signMessage,
} from '../../../src/formats/cms/index.ts';
import { softwareKey } from '../../../src/formats/key-pairs/index.ts';
import * as x509 from '../../../src/formats/x509/index.ts';
import { grpcFrame, hasCode } from '../../../src/lib/index.ts';
import { kmipEngine } from '../../../src/plugins/engines/index.ts';
import {
  decode,
  encode,
  item,
  structure,
} from '../../../src/plugins/engines/kmip/protocol/ttlv.ts';
import {
  readAccountKey,
  requireSignature,
} from '../../../src/plugins/engines/pki/acme/account-key.ts';
import { AcmeProblem } from '../../../src/plugins/engines/pki/acme/problem.ts';
import {
  fieldsIn,
  readSignedMessage,
} from '../../../src/plugins/engines/pki/acme/signed-message.ts';
import { readOcspRequest } from '../../../src/plugins/engines/pki/ocsp/ocsp-request.ts';
import { challengeIn } from '../../../src/plugins/engines/pki/scep/enroll-device.ts';
import { readScepRequest } from '../../../src/plugins/engines/pki/scep/scep-message.ts';
import { certificateReader } from '../../../src/server/cluster/certificates/index.ts';
import { learnErrors } from '../../../src/vault/plugin/plugin-errors.ts';
import { alteredDer, largeEdits } from '../../harness/altered-der.ts';
import { damaged, piecesOf } from '../../harness/damaged-bytes.ts';
import { jwkOf, newAccountKey, signedWith } from '../../plugins/engines/pki/acme/acme-client.ts';
import { newIdentity, requestFor } from '../../plugins/engines/pki/scep/scep-client.ts';

/** The largest body that a client may send without a token. */
const BYTES_MAX = 256 * 1024;

interface Inputs {
  readonly small: fc.Arbitrary<Uint8Array>;
  readonly large: fc.Arbitrary<Uint8Array>;
}

export interface Parser extends Inputs {
  readonly parse: (bytes: Buffer) => unknown;
  readonly isDeclared: (error: unknown) => boolean;
}

function bytesLike(samples: readonly (string | Buffer)[], marks: readonly string[]): Inputs {
  const texts = fc.constantFrom(...samples.map((sample) => sample.toString('latin1')));
  const inflated = fc
    .tuple(texts, fc.nat(10_000), fc.nat(12), fc.constantFrom(...marks), fc.boolean())
    .map(([text, position, length, mark, isMark]) => {
      const at = position % text.length;
      const piece = isMark ? mark : text.slice(at, at + 1 + length);
      return text.slice(0, at) + piece.repeat(BYTES_MAX / piece.length) + text.slice(at);
    });
  const bytes = (text: string) => Buffer.from(text, 'latin1');
  return { small: damaged(texts, marks).map(bytes), large: fc.noBias(inflated).map(bytes) };
}

function derLike(...samples: readonly Uint8Array[]): Inputs {
  const valid = fc.constantFrom(...samples);
  const once = alteredDer(valid);
  return {
    small: fc.oneof(once, alteredDer(once)),
    large: alteredDer(valid, largeEdits(BYTES_MAX)),
  };
}

/** Node and V8 throw RangeErrors too, for a read beyond a buffer or a full stack. */
const isOwnRangeError = (error: unknown) =>
  error instanceof RangeError &&
  !('code' in error) &&
  !/call stack|Invalid \w+ length/.test(error.message);
const isHttpFault = (error: unknown) => error instanceof HttpFault;
const isInvalid = (error: unknown) =>
  hasCode(error, 'request.invalid') && !/call stack|out of range/.test(error.message);
const inPieces = (bytes: Buffer) => piecesOf(bytes, [bytes.at(-9) ?? 0, bytes.length >> 1]);
const numbers = ['\0', '\x01', '\x7f', '\x80', '\xff', '\xff\xff\xff\xff', '\0\0\0\0\0'];

learnErrors([kmipEngine()]);

const device = await newIdentity('device');
const { certificate } = device;
const key = softwareKey(device.secret);
const choice = { bits: 256, isPss: true };
const named = {
  subject: x509.orderedName(['organization', 'Shop'], ['commonName', 'a.shop.example']),
  extensions: x509.extensions.present([
    x509.extensions.altNames(
      {
        dns: ['a.shop.example'],
        emails: ['a@shop.example'],
        ips: ['192.0.2.1', '2001:db8::1'],
        uris: ['spiffe://shop.example/a'],
        others: [{ id: '1.2.3.4', value: 'a' }],
      },
      true,
    ),
    x509.extensions.ofAuthority(1),
    x509.extensions.keyUsage(['CertSign']),
    x509.extensions.extendedKeyUsage([x509.extendedKeyUsages.ClientAuth]),
    x509.extensions.nameConstraints({
      permitted: x509.subtreesOf({ dns: ['shop.example'] }),
      excluded: [],
    }),
  ]),
};
const authority = await x509.signCertificate(
  { ...named, serial: '01', publicKey: key.publicKey, notBeforeMs: 0, notAfterMs: 4e12 },
  { name: named.subject, key, signature: choice },
);
const request = await requestFor(device, 'a challenge');
const recipient = { certificate, key: x509.readPublicKey(key.publicKey) };
const encrypted = encryptMessage(request, recipient, 'aes128-cbc');
const scepAttributes = ['2', '5', '7'].map((number) =>
  attribute(`2.16.840.1.113733.1.9.${number}`, x509.der(0x13, Buffer.from('19'))),
);
const { sequence, octetString, objectId } = x509;
const ocspRequest = sequence(
  sequence(
    sequence(
      sequence(
        sequence(
          sequence(objectId('1.3.14.3.2.26'), x509.NULL),
          octetString(Buffer.alloc(20, 1)),
          octetString(Buffer.alloc(20, 2)),
          x509.integer(7),
        ),
      ),
    ),
    x509.explicit(
      2,
      sequence(x509.extensions.extension('1.3.6.1.5.5.7.48.1.2', octetString(Buffer.alloc(16)))),
    ),
  ),
);

const accountKey = newAccountKey();
const acmeHead = { alg: 'ES256', nonce: 'n', url: 'https://a.example/', jwk: jwkOf(accountKey) };
const acmeMessage = signedWith(accountKey, acmeHead, { contact: ['mailto:a@a.example'] });
const jsonMarks = ['"', '\\', '{', '}', '[', ']', ',', ':', ' ', '\\u', '1e9', 'null', '"":0,'];

/** A header in which one member has another value. */
const acmeHeads = fc
  .tuple(
    fc.constantFrom(
      acmeHead,
      { ...acmeHead, alg: 'EdDSA', jwk: jwkOf(generateKeyPairSync('ed25519').privateKey) },
      { ...acmeHead, alg: 'PS256', jwk: jwkOf(recipient.key) },
    ),
    fc.constantFrom('alg', 'nonce', 'url', 'jwk', 'kid', 'kty', 'crv', 'x', 'y', 'n', 'e'),
    fc.oneof(
      fc.jsonValue({ maxDepth: 2 }),
      fc.constantFrom('constructor', '__proto__', { toString: 1 }, 'RSA', 'OKP', 'RS256', 'AA'),
    ),
  )
  .map(([head, name, value]) =>
    name in head || name === 'kid'
      ? { ...head, [name]: value }
      : { ...head, jwk: { ...head.jwk, [name]: value } },
  );
const acmeBodies = bytesLike([JSON.stringify(acmeMessage)], jsonMarks);

export const parsers: Readonly<Record<string, Parser>> = {
  'HTTP/1': {
    ...bytesLike(
      [
        'POST /v1/a?b=c HTTP/1.1\r\nHost: a\r\nConnection: keep-alive, b\r\nContent-Length: 2\r\n\r\n{}',
        'PUT http://a/v1/b HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n2;a="b"\r\n{}\r\n0\r\nA: b\r\n\r\n',
      ],
      ['\r\n', '\r', '\n', ' ', ':', ';', ',', '%', 'f', '1\r\na\r\n'],
    ),
    isDeclared: isHttpFault,
    parse(bytes) {
      const bounds = { headBytesMax: 65_536, headersMax: 100, bodyBytesMax: BYTES_MAX };
      const reader = new RequestReader(bounds, () => undefined);
      for (const piece of inPieces(bytes)) {
        reader.push(piece);
        while (reader.next() !== undefined);
      }
    },
  },
  'the PROXY protocol': {
    ...bytesLike(
      [
        'PROXY TCP4 192.0.2.1 192.0.2.2 1 2\r\n',
        'PROXY TCP6 2001:db8::1 2001:db8::2 1 2\r\n',
        `\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c${'\x01'.repeat(12)}`,
        `\r\n\r\n\0\r\nQUIT\n\x21\x21\0\x24${'\x01'.repeat(36)}`,
      ],
      [...numbers, ' ', '\r\n', '\x21'],
    ),
    isDeclared: () => false,
    parse: readProxyHeader,
  },
  "gRPC's frames": {
    ...bytesLike(
      [
        Buffer.concat([grpcFrame(Buffer.from('abc')), grpcFrame(Buffer.alloc(0))]),
        ...[9, 2 * BYTES_MAX].map((size) => grpcFrame(gzipSync(Buffer.alloc(size))).fill(1, 0, 1)),
      ],
      numbers,
    ),
    isDeclared: (error) => isInvalid(error) || hasCode(error, 'request.too-large'),
    async parse(bytes) {
      const options = { encoding: 'gzip', bytesMax: BYTES_MAX, hold: () => undefined };
      for await (const message of Readable.from(inPieces(bytes)).pipe(new MessageReader(options)))
        if ((message as Buffer).length > BYTES_MAX) throw new Error('The message is too long');
    },
  },
  JSON: {
    ...bytesLike(['{"a": "b\\n\\u00e9", "c": [1.5e3, true, {"d": null}], "e": {}}'], jsonMarks),
    isDeclared: isHttpFault,
    parse: (bytes) => readObject(bytes.toString(), ITEMS_MAX),
  },
  forms: {
    ...bytesLike(['a=b+c&d=%C3%A9%25&e&f='], ['%', '&', '=', '+', '%80', '%C3', '%f']),
    isDeclared: isHttpFault,
    parse: (bytes) => [...readForm(bytes.toString())],
  },
  "a login's certificate": {
    ...derLike(authority),
    isDeclared: (error) =>
      isOwnRangeError(error) || String((error as { code?: string }).code).startsWith('ERR_OSSL'),
    parse: certificateReader.certificate,
  },
  'signing requests': {
    ...derLike(request, await x509.signRequest(named, key, choice)),
    isDeclared: isInvalid,
    parse: (bytes) => [x509.readRequest(bytes), challengeIn(bytes)],
  },
  'signing requests in PEM': {
    ...bytesLike(
      [x509.toPem(request, 'CERTIFICATE REQUEST')],
      ['-', '\n', 'a', 'a:', '-----BEGIN A-----'],
    ),
    isDeclared: isInvalid,
    parse: (bytes) => x509.readRequestPem(bytes.toString()),
  },
  'SCEP and signed CMS': {
    ...derLike(await signMessage(Buffer.of(1), scepAttributes, { certificate, key }, 'sha-256')),
    isDeclared: isOwnRangeError,
    parse: (bytes) => readScepRequest(bytes).message.isSigned(),
  },
  'encrypted CMS': {
    ...derLike(encrypted),
    isDeclared: isOwnRangeError,
    parse: (bytes) => firstValue(decryptMessage(readEncryptedMessage(bytes), device)),
  },
  'OCSP requests': { ...derLike(ocspRequest), isDeclared: isOwnRangeError, parse: readOcspRequest },
  ACME: {
    ...acmeBodies,
    small: fc.oneof(
      acmeBodies.small,
      acmeHeads.map((head) => Buffer.from(JSON.stringify(signedWith(accountKey, head, {})))),
    ),
    isDeclared: (error) => error instanceof AcmeProblem,
    async parse(bytes) {
      const message = readSignedMessage(bytes);
      await requireSignature(readAccountKey(message.jwk), message);
      return fieldsIn(message);
    },
  },
  "KMIP's TTLV": {
    ...bytesLike(
      [
        encode(
          structure('RequestMessage', [
            structure('RequestHeader', [
              item('BatchCount', 'integer', 1),
              item('TimeStamp', 'date', 1n),
              item('BatchOrderOption', 'boolean', true),
            ]),
            item('UniqueIdentifier', 'text', 'a key'),
            item('KeyMaterial', 'big', Buffer.alloc(8)),
          ]),
        ),
      ],
      numbers,
    ),
    isDeclared: (error) => (error as { code?: string }).code === 'kmip.refused',
    parse(bytes) {
      // The port cuts each message to its stated length.
      if (bytes.length >= 8) bytes.writeUInt32BE(bytes.length - 8, 4);
      return decode(bytes);
    },
  },
};
