import { utf8Bytes, utf8Text } from '../../../../lib/index.ts';
import { defineOperation, type MessageSpec, type ReadContext } from '../../../../vault/index.ts';
import { WHOLE } from '../links/declaration.ts';
import { resolveContent } from '../links/read-linked.ts';
import * as messages from '../messages.ts';
import { isDeleted, Secret, secretNotFound, versionNotFound, versionOf } from '../secret.ts';
import type { VersionContent } from '../version-content.ts';

const request = {
  ...messages.getRequest,
  depth: { type: 'uint32', about: 'Number of levels; 0: all' },
} as const satisfies MessageSpec;

/** Shows the structure of a secret without its values, for users who may not read the values. */
export const getSubkeys = defineOperation({
  name: 'kv.getSubkeys',
  summary: "Shows the names of a secret's fields, with null for each value",
  pathTemplate: '{mount}/subkeys/{path}',
  local: { by: 'mount' },
  capability: 'read',
  // A caller who may read the values may also see their names.
  isReadAt: '{mount}/data/{path}',
  engine: 'kv',
  request,
  response: messages.getResponse,
  run: {
    kind: 'read',
    handle(c, { path, version: request, depth }) {
      const { storage, mount, nowMs } = c;
      const secret = new Secret(storage, mount, path);
      const record = secret.requireRecord();
      const wanted = request === 0 ? record.currentVersion : request;
      const version = versionOf(record, wanted);
      if (version === undefined) throw wanted === 0 ? secretNotFound() : versionNotFound();
      const content = isDeleted(version, nowMs) ? undefined : secret.content(version);
      const metadata = { version, customMetadata: record.customMetadata, mount: mount.path };
      if (content === undefined) return metadata;
      const form = formOf(
        valueOf(c, path, content),
        depth === 0 ? Number.POSITIVE_INFINITY : depth,
      );
      return { ...metadata, data: utf8Bytes(JSON.stringify(form ?? {})) };
    },
  },
});

/** The secret's JSON. A field whose link is broken is null, so that people can still see it and repair it. */
function valueOf(c: ReadContext, path: string, content: VersionContent): unknown {
  if (content.links.size === 0) return JSON.parse(utf8Text(content.data));
  const { resolution } = resolveContent(c, path, content);
  const broken = [...resolution.problems.keys()].filter((field) => field !== WHOLE);
  const working = JSON.parse(resolution.json()) as object;
  return { ...working, ...Object.fromEntries(broken.map((field) => [field, null])) };
}

/** Replaces the values in a secret's JSON with null. A list counts as a single value, as in Vault. */
function formOf(value: unknown, depth: number): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return null;
  const members = Object.entries(value);
  if (depth === 0 || members.length === 0) return null;
  return Object.fromEntries(members.map(([name, member]) => [name, formOf(member, depth - 1)]));
}
