import { hasCode } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import type { ResponseFormatter } from '../fields/declared-response.ts';
import { type Route, type RouteCall, route } from '../route.ts';

const ONE = 'sys/namespaces/{path}';

/** Routes for namespaces. Creating an existing one merges its metadata, and deleting a missing one succeeds. */
export const namespaceRoutes = (format: ResponseFormatter): readonly Route[] => [
  route('write', ONE, async (c) => {
    const customMetadata = c.fields.changedMap('custom_metadata');
    const request = {
      path: pathOf(c),
      customMetadata: customMetadata ?? {},
      cas: c.fields.count('cas'),
    };
    const made = await c.invoke('namespace.create', request).catch(async (error: unknown) => {
      if (hasCode(error, 'namespace.exists')) return await renoted(c, customMetadata, error);
      throw error;
    });
    return { data: format('namespace.create', made) };
  }),
  route('patch', ONE, async (c) => {
    const sent = c.fields.object('custom_metadata');
    // In a merge patch, null removes a name (RFC 7396).
    const remove = Object.entries((sent ?? {}) as object)
      .filter(([, value]) => value === null)
      .map(([name]) => name);
    const customMetadata = c.fields.map('custom_metadata', remove) ?? {};
    const removeAll = c.fields.isEmptied('custom_metadata');
    const request = {
      path: pathOf(c),
      customMetadata,
      remove,
      ...(removeAll && { removeAll }),
      cas: c.fields.count('cas'),
    };
    return { data: format('namespace.patch', await c.invoke('namespace.patch', request)) };
  }),
  route('delete', ONE, async (c) => {
    try {
      await c.invoke('namespace.delete', { path: pathOf(c), cas: c.fields.count('cas') });
      // Clients of OpenBao read the state of the deletion, and fail without a body.
      return { data: { status: 'in-progress' } };
    } catch (error) {
      // Deleting a missing namespace succeeds, because cleanup scripts rely on that.
      if (!hasCode(error, 'namespace.not-found')) throw error;
      return { warnings: ['requested namespace does not exist'] };
    }
  }),
];

/** Updates the metadata of an existing namespace, because tools such as Terraform create it again for that. */
async function renoted(
  c: RouteCall,
  customMetadata: Readonly<Record<string, string>> | undefined,
  inUse: unknown,
): Promise<HandlerResponseOf<'namespace.get'>> {
  const path = pathOf(c);
  const found = await c.invoke('namespace.get', { path }).catch(() => {
    throw inUse;
  });
  const previous = found.customMetadata ?? {};
  const remove = Object.keys(previous).filter((name) => !(name in (customMetadata ?? previous)));
  const isNew = Object.entries(customMetadata ?? {}).some(
    ([name, text]) => previous[name] !== text,
  );
  if (remove.length === 0 && !isNew) return found;
  return await c.invoke('namespace.patch', {
    path,
    customMetadata: customMetadata ?? {},
    remove,
    cas: c.fields.count('cas'),
  });
}

function pathOf({ path }: RouteCall): string {
  return path['path'] ?? '';
}
