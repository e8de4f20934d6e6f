import { goDuration, hasCode, StrongroomError, utf8Bytes, utf8Text } from '../../../lib/index.ts';
import type { HandlerResponseOf, http, Input, messages } from '../../../lib/wire/index.ts';
import { SWITCHED_OFF_MS } from '../../../vault/index.ts';
import type { Fields } from '../fields/fields.ts';
import { type FixedSettings, refuseOthers } from '../fields/fixed-settings.ts';
import { encodeJson, type Json, type JsonOf, JsonText, jsonMembers } from '../fields/json.ts';
import { timeText } from '../fields/vault-time.ts';
import { allSorted, pageIn } from '../pages.ts';
import { aliasRoute, type Reply, type Route, type RouteCall, route } from '../route.ts';
import { linkedFieldRoutes } from './linked-fields.ts';

const DATA = '{mount}/data/{path}';
const METADATA = '{mount}/metadata/{path}';
/** Maximum number of secrets in a list with details. */
const DETAILED_MAX = 1000;

const PARTIAL_SECRET = 'This token may read only some fields. The secret may have more';

const routes: readonly Route[] = [
  route('read', DATA, async (c) => {
    const version = c.query.count('version') ?? 0;
    const skipping = c.query.flag('skip_broken_links') === true ? { skipBrokenLinks: true } : {};
    const response = await c.invoke('kv.get', { ...secretOf(c), version, ...skipping });
    const { data } = response;
    const metadata = versionOf(response);
    // A deleted version has the status 404 and its time of deletion. Clients read the body anyway.
    if (!(data instanceof Uint8Array)) return { status: 404, data: { data: null, metadata } };
    const secret = { data: new JsonText(utf8Text(data)), metadata };
    if (response.partial === true) return { data: secret, warnings: [PARTIAL_SECRET] };
    if (!response.version?.writtenAs) return { data: secret };
    const { links = {}, brokenLinks = {} } = response;
    const broken = Object.keys(brokenLinks).length === 0 ? {} : { broken_links: brokenLinks };
    return { data: { ...secret, links, ...broken } };
  }),
  route('read', '{mount}/subkeys/{path}', async (c) => {
    const [version, depth] = [c.query.count('version') ?? 0, c.query.count('depth') ?? 0];
    const response = await c.invoke('kv.getSubkeys', { ...secretOf(c), version, depth });
    const { data } = response;
    const metadata = versionOf(response);
    if (!(data instanceof Uint8Array)) return { status: 404, data: { subkeys: null, metadata } };
    return { data: { subkeys: new JsonText(utf8Text(data)), metadata } };
  }),
  route('write', DATA, (c) => write(c, 'kv.put')),
  route('patch', DATA, (c) => write(c, 'kv.patch')),
  route('write', '{mount}/delete/{path}', (c) => onVersions(c, 'kv.deleteVersions')),
  route('write', '{mount}/undelete/{path}', (c) => onVersions(c, 'kv.undelete')),
  route('write', '{mount}/destroy/{path}', (c) => onVersions(c, 'kv.destroy')),
  ...(['list', 'scan'] as const).flatMap((verb) =>
    ['{mount}/detailed-metadata/{path}', '{mount}/detailed-metadata'].map((at) =>
      aliasRoute(`kv.${verb}`, verb, at, (c) => detailed(c, verb)),
    ),
  ),
  route('read', METADATA, async (c) => ({
    data: metadataOf(await c.invoke('kv.getMetadata', secretOf(c))),
  })),
  route('write', METADATA, (c) => writeMetadata(c, 'kv.putMetadata')),
  route('patch', METADATA, (c) => writeMetadata(c, 'kv.patchMetadata')),
  route('read', '{mount}/config', async (c) => ({
    data: settingsOf(await c.invoke('kv.getConfig', { mount: c.path['mount'] })),
  })),
  route('write', '{mount}/config', async (c) => {
    const isNever = c.fields.isNegative('delete_version_after');
    const settings = settingsFrom(
      c.fields,
      isNever ? SWITCHED_OFF_MS : c.fields.duration('delete_version_after'),
    );
    await c.invoke('kv.putConfig', {
      mount: c.path['mount'],
      ...settings,
      cas: c.fields.count('cas'),
    });
    return undefined;
  }),
];

/** Versioned secrets: the paths that Vault has for KV version 2. */
export const kvRoutes = [...routes, ...linkedFieldRoutes].map((candidate) => ({
  ...candidate,
  type: 'kv',
}));

function secretOf(c: RouteCall) {
  return { mount: c.path['mount'], path: c.path['path'] ?? '' };
}

async function write(c: RouteCall, operation: 'kv.put' | 'kv.patch'): Promise<Reply> {
  const links = c.fields.map('links');
  const replaces = operation === 'kv.put' && c.fields.flag('replace_links') === true;
  const json = c.fields.objectJson('data') ?? (links === undefined ? undefined : '{}');
  if (json === undefined) throw new StrongroomError('request.invalid', 'no data provided');
  // The secret may arrive as a JSON string, because command lines send every value as text.
  const data = json.startsWith('"') ? (c.fields.text('data') ?? '') : json;
  const options = c.fields.objectJson('options');
  const cas = options === undefined ? undefined : casOf(options);
  const response = await c.invoke(operation, {
    ...secretOf(c),
    data: utf8Bytes(data),
    ...(cas === undefined ? {} : { cas }),
    ...(links === undefined ? {} : { links }),
    ...(replaces ? { replaceLinks: true } : {}),
  });
  return { data: versionOf(response), warnings: response.warnings ?? [] };
}

/** Reads `cas` from the options of a write. A negative value, which some clients send, matches no version. */
function casOf(options: string): number | undefined {
  const cas: unknown = JSON.parse(jsonMembers(options)?.get('cas') ?? 'null');
  if (cas === null) return undefined;
  const number = Number(cas);
  if (Number.isSafeInteger(number) && number >= 0 && cas !== '') return number;
  throw new StrongroomError('kv.check-and-set-mismatch', 'No version has this number');
}

async function onVersions(
  c: RouteCall,
  operation: 'kv.deleteVersions' | 'kv.undelete' | 'kv.destroy',
): Promise<Reply | undefined> {
  const versions = (c.fields.list('versions') ?? []).map(Number);
  if (versions.length === 0 || !versions.every(Number.isSafeInteger))
    throw new StrongroomError('request.invalid', 'No version number provided');
  const { warnings = [] } = await c.invoke(operation, { ...secretOf(c), versions });
  return warnings.length === 0 ? undefined : { headerWarnings: warnings };
}

/** Lists secrets with their metadata. Those that the caller may not read appear only by name. */
async function detailed(c: RouteCall, verb: 'list' | 'scan'): Promise<Reply> {
  const request = { ...secretOf(c), ...pageIn(c.query) };
  const keys = (await allSorted(c, `kv.${verb}`, request, 'names')).map(String);
  const secrets = keys.filter((key) => !key.endsWith('/'));
  if (secrets.length > DETAILED_MAX)
    throw new StrongroomError(
      'request.too-large',
      `Cannot list details of over ${DETAILED_MAX} secrets at once: page through them with limit and after`,
      { details: { max: DETAILED_MAX } },
    );
  const { mount, path } = secretOf(c);
  const folder = path === '' ? '' : `${path}/`;
  const info: [string, Json][] = [];
  for (const key of secrets) {
    try {
      const found = await c.invoke('kv.getMetadata', { mount, path: `${folder}${key}` });
      info.push([key, metadataOf(found)]);
    } catch (error) {
      const isHidden = hasCode(error, 'auth.permission-denied') || hasCode(error, 'kv.not-found');
      if (!isHidden) throw error;
    }
  }
  return { data: { keys, key_info: Object.fromEntries(info) } };
}

function metadataOf(found: HandlerResponseOf<'kv.getMetadata'>): JsonOf<http.KvMetadata> {
  const versions = found.versions ?? [];
  return {
    created_time: timeText(found.createdAtMs),
    updated_time: timeText(found.updatedAtMs),
    current_version: found.currentVersion,
    oldest_version: found.oldestVersion,
    ...settingsOf(found),
    custom_metadata: customOf(found.customMetadata),
    versions: Object.fromEntries(
      versions.map((version) => [String(version.version), timesOf(version)]),
    ),
  };
}

async function writeMetadata(
  c: RouteCall,
  operation: 'kv.putMetadata' | 'kv.patchMetadata',
): Promise<Reply | undefined> {
  const sent = c.fields.object('custom_metadata');
  // In a merge patch, null removes a key (RFC 7396).
  const dropped =
    operation === 'kv.patchMetadata' && typeof sent === 'object' && sent !== null
      ? Object.entries(sent).flatMap(([key, value]) => (value === null ? [key] : []))
      : [];
  const entries = c.fields.map('custom_metadata', dropped);
  const response = await c.invoke(operation, {
    ...secretOf(c),
    ...settingsFrom(c.fields, c.fields.duration('delete_version_after')),
    ...(entries === undefined ? {} : { customMetadata: { entries, remove: dropped } }),
    ...(operation === 'kv.patchMetadata' && resetsIn(c.fields)),
  });
  const warnings = response.warnings ?? [];
  if (warnings.length === 0) return undefined;
  // Vault has a body only for its own warning, and its clients expect the status 204 otherwise.
  const hasBody = warnings.some((warning) => warning.startsWith('"cas_required"'));
  return hasBody ? { warnings } : { headerWarnings: warnings };
}

/** Resets the fields that a merge patch has as null (RFC 7396). */
function resetsIn(fields: Fields) {
  return {
    ...(fields.isEmptied('custom_metadata') && { customMetadata: { removeAll: true } }),
    ...(fields.isEmptied('max_versions') && { maxVersions: 0 }),
    ...(fields.isEmptied('cas_required') && { casRequired: false }),
    ...(fields.isEmptied('delete_version_after') && { deleteVersionAfterMs: 0 }),
    ...(fields.isEmptied('offline_ttl') && { resetOfflineTtl: true }),
  };
}

/** Settings that only OpenBao has. */
const FIXED: FixedSettings = {
  metadata_cas_required: {
    is: false,
    why: 'cas_required applies to versions, and metadata is not versioned',
  },
};

function settingsFrom(fields: Fields, deleteVersionAfterMs: number | undefined) {
  refuseOthers(FIXED, fields);
  return {
    maxVersions: fields.count('max_versions'),
    casRequired: fields.flag('cas_required'),
    deleteVersionAfterMs,
    ...offlineTtlFrom(fields),
  };
}

/** Reads `offline_ttl` from a request. The value "default" removes the setting. */
function offlineTtlFrom(fields: Fields) {
  if (fields.value('offline_ttl') === 'default') return { resetOfflineTtl: true };
  return { offlineTtlMs: fields.duration('offline_ttl') };
}

function settingsOf(found: HandlerResponseOf<'kv.getConfig'>) {
  return {
    max_versions: found.maxVersions,
    cas_required: found.casRequired,
    delete_version_after:
      found.deleteVersionAfterMs === SWITCHED_OFF_MS
        ? '-1s'
        : goDuration(found.deleteVersionAfterMs),
    // Vault has no `offline_ttl`, so it is only returned if it is in use.
    ...(found.offlineTtlMs === undefined ? {} : { offline_ttl: goDuration(found.offlineTtlMs) }),
  };
}

function timesOf(version: Input<messages.KvVersion>) {
  const deletedAtMs = version.deletedAtMs;
  return {
    created_time: timeText(version.createdAtMs),
    deletion_time: deletedAtMs === 0 || deletedAtMs === undefined ? '' : timeText(deletedAtMs),
    destroyed: version.destroyed === true,
  };
}

/** Returns the metadata of a version. It is built as JSON text for speed, because most responses contain it. */
function versionOf(response: HandlerResponseOf<'kv.get'>): Json {
  const version = response.version ?? {};
  const { created_time, deletion_time, destroyed } = timesOf(version);
  const custom = encodeJson(customOf(response.customMetadata));
  const { offlineTtlMs } = response;
  const offline = offlineTtlMs === undefined ? '' : `,"offline_ttl":"${goDuration(offlineTtlMs)}"`;
  const partial = response.partial === true ? ',"partial":true' : '';
  return new JsonText(
    `{"created_time":"${created_time}","deletion_time":"${deletion_time}","destroyed":${destroyed},"version":${Number(version.version)},"custom_metadata":${custom}${offline}${partial}}`,
  );
}

function customOf(custom: Readonly<Record<string, string>> = {}) {
  return Object.keys(custom).length === 0 ? null : custom;
}
