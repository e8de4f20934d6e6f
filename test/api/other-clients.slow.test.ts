import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import {
  decodeMessage,
  encodeMessage,
  type Input,
  type MessageType,
  methods,
} from '../../src/lib/wire/index.ts';
import { hasPythonModule, PYTHON } from '../harness/python-modules.ts';
import { ApiFixture } from './fixture.ts';

const put = methods['kv.put'];
const restore = methods['cluster.restoreSnapshot'];
const pipeline = methods['pipeline.open'];
const program = fileURLToPath(new URL('other-client.py', import.meta.url));

type Shown = Readonly<
  Record<string, readonly string[] | { readonly code: string; readonly trailers: string[] }>
>;

const hexOf = <Shape>(type: MessageType<Shape>, message: Input<NoInfer<Shape>>) =>
  Buffer.from(encodeMessage(type, message)).toString('hex');

test.runIf(hasPythonModule('grpc', 'python3-grpcio'))(
  'a third-party gRPC client can use calls, streams, errors and deadlines',
  async () => {
    await using api = await ApiFixture.start();
    const secret = { mount: 'secret', path: 'a', data: utf8Bytes('"'.repeat(5_000)) };
    const putCall = { id: 1, operation: 'kv.put', request: encodeMessage(put.request, secret) };
    const chunk = hexOf(restore.request, { data: Buffer.alloc(1_000_000, 'a') });
    const unary = { kind: 'unary_unary', path: put.path };
    const frames = { kind: 'stream_stream', path: pipeline.path };
    const shown = await runClient(api, [
      { name: 'put', ...unary, request: [hexOf(put.request, secret)] },
      { name: 'compressed', ...unary, request: [hexOf(put.request, secret)], gzip: true },
      { name: 'refused', ...unary, request: [hexOf(put.request, { ...secret, cas: 9 })] },
      { name: 'unknown', ...unary, path: '/strongroom.v1.KvService/Fly', request: [''] },
      { name: 'pipeline', ...frames, request: [hexOf(pipeline.request, { calls: [putCall] })] },
      { name: 'unreadable', ...frames, request: ['ffffff'] },
      {
        name: 'restore',
        kind: 'stream_unary',
        path: restore.path,
        request: [chunk, chunk, chunk],
        gzip: true,
      },
    ]);
    const versions = ['put', 'compressed'].map(
      (name) => decodeMessage(put.response, bytesOf(shown, name)).version?.version,
    );
    expect(versions).toEqual([1, 2]);
    expect(decodeMessage(pipeline.response, bytesOf(shown, 'pipeline')).answers).toHaveLength(1);
    expect(decodeMessage(restore.response, bytesOf(shown, 'restore')).revision).toBe(77);
    expect(Buffer.concat(api.snapshots.restored)).toHaveLength(3_000_000);
    const trailers = expect.arrayContaining(['strongroom-error-bin']) as string[];
    expect(shown).toMatchObject({
      refused: { code: 'FAILED_PRECONDITION', details: 'The version is another', trailers },
      unknown: { code: 'UNIMPLEMENTED', trailers },
      unreadable: { code: 'INVALID_ARGUMENT', trailers },
      watched: '0801',
      overdue: 'DEADLINE_EXCEEDED',
    });
  },
);

function bytesOf(shown: Shown, name: string): Buffer {
  const answers = shown[name];
  if (!Array.isArray(answers)) throw new Error(`${name}: ${JSON.stringify(answers)}`);
  return Buffer.from(String(answers[0]), 'hex');
}

async function runClient(api: ApiFixture, calls: readonly object[]): Promise<Shown> {
  const child = spawn(PYTHON, [program], { stdio: ['pipe', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  child.stdin.end(JSON.stringify({ address: api.address, ca: api.identity.ca, calls }));
  const shown = await text(child.stdout);
  expect(await closed).toEqual([0, null]);
  return JSON.parse(shown) as Shown;
}
