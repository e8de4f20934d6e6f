import { text } from 'node:stream/consumers';
import { deflateSync, gzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { MessageReader } from '../../src/api/grpc/message-reader.ts';
import { grpcFrame } from '../../src/lib/index.ts';

const compressed = (message: Uint8Array) => {
  const frame = grpcFrame(message);
  frame[0] = 1;
  return frame;
};
const pack = { gzip: gzipSync, deflate: deflateSync, identity: undefined };

function readerOf(encoding: string | undefined, bytesMax = 1_000): MessageReader {
  return new MessageReader({ encoding, bytesMax, hold: () => {} });
}

test('messages come whole and in order, however they were cut, and compressed or not', async () => {
  const messages = fc.array(
    fc.record({ body: fc.uint8Array({ maxLength: 40 }), packs: fc.boolean() }),
  );
  const encoding = fc.constantFrom('gzip' as const, 'deflate' as const, 'identity' as const);
  await fc.assert(
    fc.asyncProperty(
      messages,
      encoding,
      fc.integer({ min: 1, max: 60 }),
      async (sent, how, cut) => {
        const packer = pack[how];
        const bytes = Buffer.concat(
          sent.map(({ body, packs }) =>
            packs && packer !== undefined ? compressed(packer(body)) : grpcFrame(body),
          ),
        );
        const reader = readerOf(how);
        for (let at = 0; at < bytes.length; at += cut) reader.write(bytes.subarray(at, at + cut));
        reader.end();
        const heard: number[][] = [];
        for await (const message of reader) heard.push([...(message as Buffer)]);
        expect(heard).toEqual(sent.map(({ body }) => [...body]));
      },
    ),
  );
});

test.each([
  ['is larger than the bound', grpcFrame(Buffer.alloc(1_001)), 'request.too-large'],
  ['would be once unpacked', compressed(gzipSync(Buffer.alloc(1_001))), 'request.too-large'],
  ['is compressed, and nobody can unpack it', compressed(Buffer.alloc(9)), 'request.invalid'],
  ['has a flag that gRPC does not know', Buffer.from([2, 0, 0, 0, 0]), 'request.invalid'],
  ['has no end', grpcFrame(Buffer.alloc(9)).subarray(0, -1), 'request.invalid'],
])('a message that %s is refused', async (_, bytes, code) => {
  const reader = readerOf('gzip');
  reader.end(bytes);
  await expect(text(reader)).rejects.toMatchObject({ code });
});
