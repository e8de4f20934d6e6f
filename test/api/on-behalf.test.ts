import fc from 'fast-check';
import { expect, test } from 'vitest';
import { decodeResponse, type RequestOnBehalf } from '../../src/api/index.ts';
import { StrongroomError } from '../../src/lib/index.ts';
import { encodeMessage, methods } from '../../src/lib/wire/index.ts';
import { carried } from './carried.ts';

const text = fc.string({ unit: 'grapheme', maxLength: 40 });
const whole = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const consistency = fc.option(
  fc.oneof(
    fc.constantFrom({ kind: 'linearizable' } as const, { kind: 'eventual' } as const),
    whole.map((revision) => ({ kind: 'at-least', revision }) as const),
    whole.map((stalenessMs) => ({ kind: 'bounded', stalenessMs }) as const),
  ),
  { nil: undefined },
);
const request: fc.Arbitrary<RequestOnBehalf> = fc.record({
  operation: fc.constant('kv.put'),
  namespace: text,
  token: fc.option(
    text.filter((one) => one !== ''),
    { nil: undefined },
  ),
  payload: fc.record(
    {
      mount: text,
      path: text,
      data: fc.uint8Array({ maxLength: 60 }),
      cas: fc.nat({ max: 2 ** 32 - 1 }),
      links: fc.constantFrom({}, { host: 'db#host' }),
      replaceLinks: fc.boolean(),
    },
    { requiredKeys: ['mount', 'path', 'data', 'links', 'replaceLinks'] },
  ),
  requestId: fc.option(fc.uint8Array({ minLength: 16, maxLength: 64 }), { nil: undefined }),
  requestAgeMs: fc.nat({ max: 2 ** 32 - 1 }),
  wrapMs: fc.option(fc.integer({ min: 1, max: 2 ** 32 - 1 }), { nil: undefined }),
  consistency,
  correlationId: text,
  consumer: fc.option(
    text.filter((one) => one !== ''),
    { nil: undefined },
  ),
  remoteAddress: text,
  clientCertificates: fc.option(fc.array(fc.uint8Array({ maxLength: 40 }), { minLength: 1 }), {
    nil: undefined,
  }),
});

/** Buffers and plain byte arrays alike, without fields that are undefined. */
function plain(value: unknown): unknown {
  if (value instanceof Uint8Array || Array.isArray(value)) return [...value].map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, item]) => item !== undefined)
      .map(([key, item]) => [key, plain(item)]),
  );
}

test('a forwarded request arrives at the other node unchanged', () => {
  fc.assert(
    fc.property(request, (one) => {
      expect(plain(carried(one))).toEqual(plain(one));
    }),
  );
});

test('an unreadable answer of another node gives an error that names it', () => {
  const bytes = encodeMessage(methods['kv.get'].response, { revision: 2 ** 50 });
  expect(decodeResponse('kv.get', bytes).payload).toMatchObject({ revision: 2 ** 50 });
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 80 }), (bytes) => {
      const failure = caught(() => decodeResponse('kv.get', bytes));
      expect(failure === undefined || failure instanceof StrongroomError).toBe(true);
    }),
  );
});

function caught(run: () => unknown): unknown {
  try {
    run();
    return undefined;
  } catch (error) {
    return error;
  }
}
