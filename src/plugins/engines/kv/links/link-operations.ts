import { isDeepStrictEqual } from 'node:util';
import { invalidRequest } from '../../../../lib/index.ts';
import {
  defineOperation,
  knownName,
  message,
  type Operation,
  pathSegments,
  type ReadContext,
  revision,
  type WriteContext,
} from '../../../../vault/index.ts';
import { warningsField } from '../../common-fields.ts';
import type { PrepareUse } from '../../first-use.ts';
import { pathRequest } from '../messages.ts';
import { Secret, writeRecord } from '../secret.ts';
import type { SecretRecord } from '../secret-record.ts';
import { REFERENCES_MAX, referencesIn, WHOLE } from './declaration.ts';
import {
  OWNER_NEEDS,
  PERMISSIONS_MAX,
  type Permission,
  permissionsOf,
  writePermissions,
} from './permissions.ts';
import { resolveContent } from './read-linked.ts';
import { brokenWarnings, refreshLinking, usesOf } from './refresh.ts';
import { Sources } from './sources.ts';

const LINKS = '{mount}/links/{path}';
const names = { type: { list: 'string' }, sensitive: true, approversRead: true } as const;
const to = {
  ...names,
  max: PERMISSIONS_MAX,
  about: 'The linking secrets, inside the mount, such as "shop/api"',
} as const;
const fields = {
  ...names,
  max: REFERENCES_MAX,
  about: 'The fields that may be linked; none: all',
} as const;

const link = message('KvLink', {
  field: { type: 'string', sensitive: true, about: 'The linked field; "*": a whole secret' },
  references: { ...names, about: 'What it refers to, such as "shared/db#host"' },
  problem: { type: 'string', sensitive: true, about: 'Why it does not work; empty: it works' },
});

const permission = message('KvLinkPermission', {
  to: { type: 'string', sensitive: true, about: 'The secret that may link' },
  fields,
  allowedBy: { type: 'string', about: 'Who allowed it' },
  allowedAtMs: { type: 'uint64', about: 'When it was allowed' },
  inUse: { type: 'bool', about: 'Whether the current version of that secret links to this one' },
});

export const linkOperations = (prepare: PrepareUse): readonly Operation[] => [
  allowLink(prepare),
  withdrawLink,
  getLinks,
];

const allowLink = (prepare: PrepareUse): Operation =>
  defineOperation({
    name: 'kv.allowLink',
    summary: 'Allows other secrets to link to this one, so that their readers get its values',
    pathTemplate: LINKS,
    capability: 'update',
    addsData: true,
    engine: 'kv',
    request: { ...pathRequest, to, fields },
    response: { revision },
    run: {
      kind: 'write',
      async handle(c, request) {
        const { path } = request;
        // The right at the operation's own path is already checked, and may have come from an approval.
        for (const plain of OWNER_NEEDS.slice(1))
          c.secrets.require({ mount: c.mount, path }, plain);
        const linking = checkedPaths(request.to);
        if (linking.has(path))
          throw invalidRequest('A secret needs no permission to link to its own fields');
        const before = permissionsOf(c, path);
        const allowed = [...new Set(request.fields)];
        for (const one of before)
          if (isDeepStrictEqual(one.fields, allowed)) linking.delete(one.to);
        const facts = { fields: allowed, allowedBy: knownName(c.caller), allowedAtMs: c.nowMs };
        const added = [...linking].map((one) => ({ to: one, ...facts }));
        changePermissions(c, path, before, linking, added);
        await prepare('links', c.signal);
        return {};
      },
    },
  });

const withdrawLink = defineOperation({
  name: 'kv.withdrawLink',
  summary: 'Withdraws the permission of other secrets to link to this one, at once',
  pathTemplate: LINKS,
  capability: 'delete',
  engine: 'kv',
  request: { ...pathRequest, to },
  response: {
    revision,
    passedOver: { ...names, about: 'Those of the secrets that had no permission' },
    warnings: warningsField,
  },
  run: {
    kind: 'write',
    handle(c, request) {
      const linking = checkedPaths(request.to);
      const before = permissionsOf(c, request.path);
      const passedOver = [...linking].filter((path) => !before.some((one) => one.to === path));
      const affected = changePermissions(c, request.path, before, linking, []);
      return { passedOver, warnings: brokenWarnings(affected) };
    },
  },
});

const getLinks = defineOperation({
  name: 'kv.getLinks',
  summary: 'Shows the links of a secret, and which secrets may link to it, without any value',
  pathTemplate: LINKS,
  capability: 'read',
  // A caller who may read the values also gets the links with them.
  isReadAt: '{mount}/data/{path}',
  engine: 'kv',
  request: pathRequest,
  response: {
    revision,
    links: { type: { list: { message: link } }, about: 'The links of the current version' },
    permissions: { type: { list: { message: permission } }, about: 'The secrets that may link' },
    permissionsHidden: {
      type: 'bool',
      about: 'It has permissions, which are not shown without `read` on this path',
    },
  },
  run: {
    kind: 'read',
    handle(c, { path }) {
      const record = new Secret(c.storage, c.mount, path).requireRecord();
      const links = linksOf(c, path, record);
      if (!c.secrets.may({ mount: c.mount, path }, { as: 'getLinks', isUnwrapped: true }))
        return { links, permissionsHidden: record.isSource === true };
      const sources = new Sources(c);
      const permissions = permissionsOf(c, path).map((one) => ({
        ...one,
        inUse: usesOf(c, sources, one.to).uses.has(path),
      }));
      return { links, permissions };
    },
  },
});

/** Describes links without the text of their templates, which may be as secret as a value. */
function linksOf(c: ReadContext, path: string, record: SecretRecord) {
  const content = new Secret(c.storage, c.mount, path).linked(record, c.nowMs);
  if (content === undefined) return [];
  const { problems } = resolveContent(c, path, content).resolution;
  return [...content.links].map(([field, text]) => {
    const references = referencesIn(field, text).map((one) =>
      field === WHOLE ? one.path : `${one.path}#${one.field}`,
    );
    const problem = problems.get(field)?.message ?? '';
    return { field, references: [...new Set(references)], problem };
  });
}

function checkedPaths(paths: readonly string[]): Set<string> {
  if (paths.length === 0) throw invalidRequest('Invalid request: "to" names no secret');
  for (const path of paths) {
    if (path.endsWith('/') || path.endsWith('*'))
      throw invalidRequest('Invalid request: "to" must name each secret, and not a folder');
    pathSegments(path, 'to');
  }
  return new Set(paths);
}

/** Replaces the permissions for the secrets in `changed`. @returns how many secrets that affects. */
function changePermissions(
  c: WriteContext,
  path: string,
  before: readonly Permission[],
  changed: ReadonlySet<string>,
  added: readonly Permission[],
): number {
  const secret = new Secret(c.storage, c.mount, path);
  const record = secret.requireRecord();
  const all = [...before.filter((one) => !changed.has(one.to)), ...added];
  writePermissions(c, path, all);
  // No version has changed, so watchers don't need to read the secret again.
  writeRecord(c.storage, c.mount, secret, {
    ...record,
    isSource: all.length > 0,
    changedVersions: [],
  });
  return refreshLinking(
    c,
    path,
    ({ via }, one) => changed.has(one.to) || [...via].some((linking) => changed.has(linking)),
    added.length > 0 ? all : before,
  );
}
