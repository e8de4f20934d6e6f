import { type Reply, type Route, type RouteCall, route } from '../route.ts';
import { auth } from './tokens.ts';

const METHOD = 'identity/mfa/method/totp';

/** Keys and codes of second factors. Clients expect a picture of the key, and send each code in a list. */
export const mfaRoutes: readonly Route[] = [
  route('write', `${METHOD}/generate`, (c) => newKey(c, 'mfa.generate')),
  route('write', `${METHOD}/admin-generate`, (c) => newKey(c, 'mfa.adminGenerate')),
  route('write', 'sys/mfa/validate', async (c) =>
    auth(
      await c.invoke('mfa.validate', {
        requestId: c.fields.text('mfa_request_id') ?? '',
        codes: codesOf(c.fields.object('mfa_payload')) ?? c.fields.map('mfa_payload') ?? {},
      }),
    ),
  ),
];

async function newKey(
  c: RouteCall,
  operation: 'mfa.generate' | 'mfa.adminGenerate',
): Promise<Reply> {
  const methodId = c.fields.text('method_id') ?? '';
  const whose = operation === 'mfa.generate' ? {} : { entityId: c.fields.text('entity_id') ?? '' };
  const { url, barcode = new Uint8Array() } = await c.invoke(operation, { methodId, ...whose });
  if (url !== '') return { data: { url, barcode: Buffer.from(barcode).toString('base64') } };
  return {
    warnings: ['A key for this method already exists: only an administrator can replace it'],
  };
}

/** Clients send a list for each method, with its code in it. */
function codesOf(payload: unknown): Readonly<Record<string, string>> | undefined {
  if (typeof payload !== 'object' || payload === null || Array.isArray(payload)) return undefined;
  const entries = Object.entries(payload).map(([id, sent]): [string, string] => {
    const [code] = Array.isArray(sent) ? (sent as readonly unknown[]) : [sent as unknown];
    return [id, typeof code === 'string' || typeof code === 'number' ? String(code) : ''];
  });
  return Object.fromEntries(entries);
}
