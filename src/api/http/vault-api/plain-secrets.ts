import { durationMs, invalidRequest, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import { Fields } from '../fields/fields.ts';
import { JsonText, jsonMembers } from '../fields/json.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';

const SECRET = '{mount}/{path}';
const OWN = 'cubbyhole/{path}';

/** Routes whose body is the secret itself: KV version 1, and the calling token's own storage. */
export const plainSecretRoutes: readonly Route[] = [
  {
    ...route('read', SECRET, async (c) => replyOf(await c.invoke('kv1.get', mounted(c)))),
    type: 'kv1',
  },
  {
    ...route('write', SECRET, async (c) => {
      await c.invoke('kv1.put', { ...mounted(c), data: dataIn(c) });
      return undefined;
    }),
    type: 'kv1',
  },
  route('read', OWN, (c) => readOwn(c, c.path['path'] ?? '')),
  route('write', OWN, async (c) => {
    await c.invoke('cubbyhole.put', { path: c.path['path'], data: dataIn(c) });
    return undefined;
  }),
];

/** Reads a secret from the calling token's own storage. */
export async function readOwn(c: RouteCall, path: string): Promise<Reply> {
  return replyOf(await c.invoke('cubbyhole.get', { path }));
}

function mounted({ path: { mount, path } }: RouteCall) {
  return { mount, path };
}

function replyOf({ data, defaultTtlMs, maxTtlMs }: HandlerResponseOf<'kv1.get'>): Reply {
  const text = utf8Text(data ?? new Uint8Array());
  if (maxTtlMs === undefined) return { data: new JsonText(text) };
  const ms = Math.min(refreshIntervalIn(text) ?? Number(defaultTtlMs), maxTtlMs);
  // The refresh interval is rounded down, because the client would otherwise read again too late.
  return { data: new JsonText(text), leaseSeconds: Math.floor(ms / 1000) };
}

function dataIn({ fields }: RouteCall): Uint8Array {
  const { names } = fields;
  if (names.length === 0) throw invalidRequest('missing data fields');
  return utf8Bytes(fields.objectOf(names));
}

/** When a client should read the secret again. Its writer can set this in the secret itself. */
function refreshIntervalIn(text: string): number | undefined {
  const fields = new Fields(jsonMembers(text) ?? new Map());
  const ttl = fields.value('ttl') ?? fields.value('lease');
  return typeof ttl === 'string' || typeof ttl === 'number' ? durationMs(String(ttl)) : undefined;
}
