import {
  hasCode,
  invalidRequest,
  rethrowUnless,
  StrongroomError,
  utf8Bytes,
} from '../../../lib/index.ts';
import { type Reply, type Route, type RouteCall, route } from '../route.ts';

const PATH = '{mount}/linked-fields/{path}';

/**
 * The links of a secret without its values, for tools that compare what they have written with what they read. These are
 * plain reads and writes of the secret, so the policies for `data/` decide.
 */
export const linkedFieldRoutes: readonly Route[] = [
  route('read', PATH, async (c) => {
    const { links } = await currentLinks(c);
    if (Object.keys(links).length > 0) return { data: { links } };
    throw new StrongroomError('kv.not-found', 'No secret with links is at this path');
  }),
  route('write', PATH, async (c) => {
    const links = c.fields.map('links');
    if (links === undefined) throw invalidRequest('no links provided');
    return await replaceLinks(c, links);
  }),
  route('delete', PATH, (c) => replaceLinks(c, {})),
];

async function replaceLinks(
  c: RouteCall,
  wanted: Readonly<Record<string, string>>,
): Promise<Reply | undefined> {
  const sent = c.fields.count('cas');
  const { links: current, hasData, cas } = await currentLinks(c);
  const ended = Object.keys(current).map((field) => [field, ''] as const);
  const links = { ...Object.fromEntries(ended), ...wanted };
  if (
    (sent ?? cas) === cas &&
    Object.entries(links).every(([field, text]) => current[field] === text)
  )
    return undefined;
  const request = {
    mount: c.path['mount'],
    path: c.path['path'],
    data: utf8Bytes('{}'),
    links,
    cas: sent ?? cas,
    ...(sent === undefined && { casInferred: true }),
  };
  const { warnings = [] } = await c.invoke(hasData ? 'kv.patch' : 'kv.put', request);
  return warnings.length === 0 ? undefined : { headerWarnings: warnings };
}

async function currentLinks(c: RouteCall) {
  const found = await c
    .invoke('kv.get', { mount: c.path['mount'], path: c.path['path'], skipBrokenLinks: true })
    .catch((error: unknown) => {
      // A client would take the request for approval of this read for the success of its write.
      if (hasCode(error, 'auth.approval-needed')) throw needsPlainRead();
      rethrowUnless(error, ['kv.not-found']);
      return undefined;
    });
  if (found?.partial === true) throw needsPlainRead();
  return {
    links: found?.links ?? {},
    hasData: found?.data instanceof Uint8Array,
    cas: found?.version?.version ?? 0,
  };
}

function needsPlainRead(): StrongroomError {
  return new StrongroomError(
    'auth.permission-denied',
    'Permission denied: this needs `read` on all fields of the secret, without approval',
  );
}
