import { isDeepStrictEqual } from 'node:util';
import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import {
  defineOperation,
  folderSegments,
  knownName,
  type MessageOf,
  message,
  type Operation,
  pageOf,
  pathSegments,
  type ReadContext,
  revision,
  steeringFields,
  type WriteContext,
} from '../../../../vault/index.ts';
import { warningsField } from '../../common-fields.ts';
import { listRequest, listResponse, pathRequest } from '../messages.ts';
import { kinds, Secret, writeRecord } from '../secret.ts';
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

export const linkOperations = (): readonly Operation[] => [
  allowLink,
  withdrawLink,
  getLinks,
  putPermissions,
  getPermissions,
  deletePermissions,
  listPermissions,
];

const allowLink = defineOperation({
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
    handle(c, request) {
      const { path } = request;
      const linking = allowable(c, path, request.to);
      const before = permissionsOf(c, path);
      const allowed = [...new Set(request.fields)];
      for (const one of before) if (isDeepStrictEqual(one.fields, allowed)) linking.delete(one.to);
      const facts = { fields: allowed, allowedBy: knownName(c.caller), allowedAtMs: c.nowMs };
      const added = [...linking].map((one) => ({ to: one, ...facts }));
      changePermissions(c, path, before, [
        ...before.filter((one) => !linking.has(one.to)),
        ...added,
      ]);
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
      const affected = changePermissions(
        c,
        request.path,
        before,
        before.filter((one) => !linking.has(one.to)),
      );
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

const whole = { pathTemplate: '{mount}/link-permissions/{path}', engine: 'kv' } as const;
const allowedLink = message('KvAllowedLink', {
  to: { ...permission.to, max: pathRequest.path.max, approversRead: true },
  fields: { ...fields, httpUnset: 'left-out' },
});
const allowedLinks = {
  ...to,
  type: { list: { message: allowedLink } },
  about: 'All secrets that may link',
} as const;

/** Policies for `links/` apply too. The handlers check the writes, because only they know what changes. */
const atLinks =
  (...rights: readonly ('read' | 'update' | 'delete')[]) =>
  ({ mount, path }: { readonly mount: string; readonly path: string }) => ({
    access: rights.map((right) => ({
      path: `${mount}/links/${path}`,
      anyOf: [right],
      ...(right !== 'read' && { isApprovalOnly: true as const }),
    })),
  });

const putPermissions = defineOperation({
  ...whole,
  name: 'kv.putLinkPermissions',
  summary: 'Sets which secrets may link to this one, and withdraws the permission of all others',
  capability: 'update',
  addsData: true,
  alsoNeeds: atLinks('update', 'delete'),
  setting: {
    listedBy: 'kv.listLinkPermissions',
    alsoChangedBy: ['kv.allowLink', 'kv.withdrawLink'],
  },
  request: { ...pathRequest, permissions: allowedLinks },
  response: { revision, warnings: warningsField },
  run: {
    kind: 'write',
    handle(c, { path, permissions }) {
      if (permissions.length === 0)
        throw invalidRequest(
          'Invalid request: "permissions" is empty. To withdraw all, delete this path',
        );
      const others = permissions.map((one) => one.to);
      if (allowable(c, path, others).size < others.length)
        throw invalidRequest('Invalid request: "permissions" names a secret twice');
      return { warnings: replacePermissions(c, path, permissions) };
    },
  },
});

const getPermissions = defineOperation({
  ...whole,
  name: 'kv.getLinkPermissions',
  summary: 'Shows which secrets may link to this one',
  capability: 'read',
  alsoNeeds: atLinks('read'),
  request: pathRequest,
  response: { revision, permissions: allowedLinks },
  run: {
    kind: 'read',
    handle(c, { path }) {
      const permissions = permissionsOf(c, path).map((one) => ({ to: one.to, fields: one.fields }));
      if (permissions.length > 0) return { permissions };
      throw new StrongroomError('config.not-found', 'No secret may link to this path');
    },
  },
});

const deletePermissions = defineOperation({
  ...whole,
  name: 'kv.deleteLinkPermissions',
  summary: 'Withdraws all permissions to link to a secret',
  capability: 'delete',
  alsoNeeds: atLinks('delete'),
  request: { ...pathRequest, ...steeringFields },
  response: { revision, warnings: warningsField },
  run: { kind: 'write', handle: (c, { path }) => ({ warnings: replacePermissions(c, path, []) }) },
});

const listPermissions = defineOperation({
  ...whole,
  name: 'kv.listLinkPermissions',
  summary: 'Lists the secrets in a folder that others may link to',
  capability: 'list',
  request: listRequest,
  response: { revision, names: listResponse.names, more: listResponse.more },
  run: {
    kind: 'read',
    handle(c, request) {
      const folder = { mount: c.mount, path: request.path };
      const shown = c.secrets.list(folder);
      if (shown === undefined) c.secrets.require(folder, { as: 'list' });
      const area = c.mount.area(kinds.linkPermissions);
      const segments = folderSegments(request.path, 'path');
      return c.storage.list(area, segments, {
        ...pageOf(request),
        isShown: (name) =>
          shown?.isShown?.(name) !== false &&
          !c.secrets.forbids(
            { mount: c.mount, path: [...segments, name].join('/') },
            { as: 'getLinks' },
          ),
      });
    },
  },
});

/** Allows and withdraws links, with the rights that single requests would need. @returns warnings */
function replacePermissions(
  c: WriteContext,
  path: string,
  wanted: readonly MessageOf<typeof allowedLink>[],
) {
  const secret = { mount: c.mount, path };
  const before = permissionsOf(c, path);
  const all = wanted.map((one) => {
    c.secrets.require(secret, { as: 'allowLink', fields: { ...one, to: [one.to] } });
    const same = before.find(
      (old) => old.to === one.to && isDeepStrictEqual(old.fields, one.fields),
    );
    return same ?? { ...one, allowedBy: knownName(c.caller), allowedAtMs: c.nowMs };
  });
  const withdrawn = before
    .map((old) => old.to)
    .filter((name) => !all.some((one) => one.to === name));
  if (withdrawn.length > 0 || all.length === 0)
    c.secrets.require(secret, { as: 'withdrawLink', fields: { to: withdrawn } });
  if (isDeepStrictEqual(before, all)) return [];
  const sources = new Sources(c);
  const broken = withdrawn.filter((name) => usesOf(c, sources, name).uses.has(path));
  changePermissions(c, path, before, all);
  return brokenWarnings(broken.length);
}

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

/** Checks that the caller owns a secret, and that these others could link to it. @throws StrongroomError */
function allowable(c: WriteContext, path: string, others: readonly string[]): Set<string> {
  // The right at `links/` is checked separately, because it may have come from an approval.
  for (const plain of OWNER_NEEDS.slice(1)) c.secrets.require({ mount: c.mount, path }, plain);
  const linking = checkedPaths(others);
  if (linking.has(path))
    throw invalidRequest('A secret needs no permission to link to its own fields');
  return linking;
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

/** Replaces a secret's permissions. Unchanged ones are the same objects in both lists. @returns how many secrets that affects. */
function changePermissions(
  c: WriteContext,
  path: string,
  before: readonly Permission[],
  all: readonly Permission[],
): number {
  const secret = new Secret(c.storage, c.mount, path);
  const record = secret.requireRecord();
  const withdrawn = before.filter((one) => !all.some((other) => other.to === one.to));
  const added = all.filter((one) => !before.includes(one));
  const changed = new Set([...added, ...withdrawn].map((one) => one.to));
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
    added.length > 0 ? [...all, ...withdrawn] : before,
  );
}
