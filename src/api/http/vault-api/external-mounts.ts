import { bytesOfBase64, jsonObjectIn, type Payload } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import { JsonText } from '../fields/json.ts';
import { seconds } from '../fields/vault-time.ts';
import type { Mounted, RawResponse, Reply, Route, RouteCall } from '../route.ts';
import { auth } from './tokens.ts';

const VERBS = ['read', 'list', 'write', 'patch', 'delete'] as const;
const NO_KEYS = /^\{(?:"keys":(?:\[\]|null))?\}$/;
type Verb = (typeof VERBS)[number];
type Response = HandlerResponseOf<'plugin.read'>;

/** Routes for all paths below the mount of an external plug-in, which alone knows its paths and fields. */
export const externalMountRoutes: readonly Route[] = VERBS.flatMap((verb) =>
  ['', '/{path}'].flatMap((tail) => [
    mountRoute('plugin', verb, `{mount}${tail}`),
    mountRoute('pluginauth', verb, `auth/{mount}${tail}`),
  ]),
);

function mountRoute(type: 'plugin' | 'pluginauth', verb: Verb, template: string): Route {
  async function handle(c: RouteCall): Promise<Reply | undefined> {
    const { mount = '', path = '' } = c.path;
    const names = c.fields.names.filter((name) => verb !== 'list' || name !== 'list');
    const request = { mount, path, data: c.fields.objectOf(names) };
    const { name, isOpen } = c.mounted?.external ?? {};
    // Until a plug-in has run once, its open paths are unknown. A login then starts it.
    const isLogin = type === 'pluginauth' && name !== undefined && /^login(?:\/|$)/.test(path);
    if (isOpen !== true && !(isLogin && c.token === undefined))
      return replyOf(verb, await c.invoke(`${type}.${verb}`, request));
    if (type === 'plugin')
      return replyOf(verb, await c.invoke('plugin.open', { ...request, verb }));
    const response = await c.invoke('pluginauth.login', { ...request, verb });
    const reply = replyOf(verb, response);
    return response.token || response.mfaRequestId
      ? { ...(reply?.data && { data: reply.data }), ...auth(response) }
      : reply;
  }
  return { verb, template, type, needsMount: true, isHint: true, handle };
}

/** The help that a plug-in has for one of its paths. */
export async function externalHelp(c: RouteCall, mounted: Mounted, whole: string): Promise<Reply> {
  const mount = mounted.mount.replace(/^auth\//, '');
  const request = { mount, path: whole.slice(mounted.mount.length + 1) };
  const name = mounted.type === 'plugin' ? 'plugin.help' : 'pluginauth.help';
  const { data } = await c.invoke(name, request);
  return { bare: new JsonText(data || '{}') };
}

function replyOf(verb: Verb, response: Response): Reply | undefined {
  const { data = '', warnings = [], leaseId = '', leaseTtlMs = 0, leaseRenewable } = response;
  const raw = data.includes('"http_status_code"') ? rawOf(jsonObjectIn(data) ?? {}) : undefined;
  if (raw !== undefined) return { raw };
  if (data === '' && warnings.length === 0 && leaseId === '') return undefined;
  // As in Vault, a list without keys is "not found".
  if (verb === 'list' && NO_KEYS.test(data)) return undefined;
  return {
    data: data === '' ? null : new JsonText(data),
    warnings,
    leaseId,
    leaseSeconds: seconds(leaseTtlMs),
    isRenewable: leaseRenewable === true,
  };
}

/** The response of a plug-in that chooses its own status and body. */
function rawOf(data: Payload): RawResponse | undefined {
  const { http_status_code: status, http_content_type: type, http_raw_body: body } = data;
  if (typeof status !== 'number' || !/^[2-5]\d\d$/.test(String(status))) return undefined;
  // A page from a plug-in must not run as a page of the console, which has the same origin.
  const headers = { 'content-security-policy': 'sandbox', 'x-content-type-options': 'nosniff' };
  if (status === 204 || status === 304 || typeof body !== 'string') return { status, headers };
  const isType = typeof type === 'string' && /^[ -~]{1,256}$/.test(type);
  // Go encodes bytes as base64, and leaves a string as it is.
  const bytes = bytesOfBase64(body) ?? body;
  return { status, headers, type: isType ? type : 'application/octet-stream', body: bytes };
}
