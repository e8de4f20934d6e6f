import { utf8Text } from '../../../../lib/index.ts';
import { pathSegments, type ReadContext, type SecretRef } from '../../../../vault/index.ts';
import { SECRET } from '../../kv1/plain-secret.ts';
import { WHOLE } from '../links/declaration.ts';
import { resolveContent } from '../links/read-linked.ts';
import { fieldsOf } from '../merge-patch.ts';
import { Secret } from '../secret.ts';
import { type Links, NO_LINKS } from '../version-content.ts';

export interface VisibleFields {
  /** The version's own fields as JSON. A value is undefined if the caller may see only its name. */
  readonly fields: ReadonlyMap<string, string | undefined>;
  /** Empty unless the caller may read the values. */
  readonly links: Links;
  /** The names of the current version's fields that come from a link to a whole secret, if `links` has one. */
  readonly inherited?: ReadonlySet<string>;
}

/**
 * Reads as much of a version as the caller may see, in either KV engine. A missing or deleted version has no fields.
 * @returns undefined if they may not even see the names.
 */
export function visibleVersion(
  { storage, nowMs, secrets }: ReadContext,
  location: SecretRef,
  wanted: number | 'current' | 'previous',
  access: 'read' | 'inspect',
): VisibleFields | undefined {
  const { mount, path } = location;
  const secret = mount.type === 'kv' ? new Secret(storage, mount, path) : undefined;
  const record = secret?.record();
  const current = record?.currentVersion ?? 0;
  const previous = (record?.versions.at(-1)?.writtenAs ?? current) - 1;
  const version = typeof wanted === 'number' ? wanted : { current, previous }[wanted];
  const fields = version === current ? {} : { version };
  const as = (['get', 'getSubkeys'] as const).find((one) =>
    secrets.may(location, { as: one, fields }),
  );
  if (as === undefined) return undefined;
  const isReader = as === 'get';
  secrets.read(location, isReader ? access : 'inspect', { as, fields });
  const content = version > 0 ? secret?.readable(record, nowMs, version) : undefined;
  const data =
    secret === undefined
      ? storage.get(mount.area(SECRET), pathSegments(path, 'path'))
      : content?.data;
  const own = fieldsOf(data === undefined ? '{}' : utf8Text(data));
  if (isReader && wanted === 'current' && content?.links.has(WHOLE)) {
    const { values, uses } = resolveContent({ storage, mount, nowMs }, path, content).resolution;
    for (const source of uses.keys())
      secrets.recordUnchecked('link', { mount, path: source }, 'inspect');
    const inherited = new Set([...values.keys()].filter((name) => !content.links.has(name)));
    return { fields: own, links: content.links, inherited };
  }
  if (isReader) return { fields: own, links: content?.links ?? NO_LINKS };
  return { fields: new Map([...own.keys()].map((name) => [name, undefined])), links: NO_LINKS };
}
