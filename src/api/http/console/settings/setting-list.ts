import type { SettingLink, SettingList } from '../../../../formats/setting-pages/index.ts';
import { type Payload, StrongroomError } from '../../../../lib/index.ts';
import { fileType, listedSettings, pathFields } from '../../../../vault/index.ts';
import { unlessDenied } from '../session-rights.ts';
import { entryOf, mountedKind, parentOf } from './catalogue.ts';
import { formFields, settingFields } from './form-fields.ts';
import {
  describedMount,
  kindLink,
  type Location,
  linksAbove,
  operationsOn,
  settingLink,
  usableKinds,
  type Visit,
} from './location.ts';
import { newValues } from './read-setting.ts';
import { nounOf, typeTitle } from './wording.ts';

/** Further settings are opened by their names. */
const ROWS_MAX = 10_000;

/** The kinds outside mounts that the caller may use. Mounts come first, because they contain all others. */
export async function settingIndex(visit: Visit): Promise<readonly SettingLink[]> {
  const { catalogue } = visit;
  const own = catalogue.kinds.filter((kind) => !kind.put.engine && !parentOf(catalogue, kind));
  const mounts = own
    .filter(mountedKind)
    .map((kind) => ({ ...kindLink(kind, {}), section: 'Engines and logins' }));
  const others = await usableKinds(
    visit,
    own.filter((kind) => !mountedKind(kind)),
    {},
  );
  return [...mounts, ...others.map((link) => ({ ...link, section: link.section ?? 'Cluster' }))];
}

export async function settingList(
  visit: Visit,
  location: Location,
  preset: unknown,
): Promise<SettingList> {
  const { catalogue, rights } = visit;
  const { kind, naming } = location;
  const [mayList, mayWrite] = await Promise.all([
    rights.may(kind.list, { ...naming, byName: true }),
    !kind.declared.isOfKeys && rights.may(kind.put, naming, false),
  ]);
  const listed = mayList ? await listedRows(visit, location).catch(unlessDenied) : undefined;
  const rows = listed ?? (await knownRows(visit, location));
  const names = formFields(kind.put.request)
    .filter(({ name }) => kind.names.includes(name) && pathFields(kind.put).includes(name))
    .map((field) => ({
      ...field,
      ...(/^(?:role|user|key|scope)$/.test(field.name) && { label: 'Name' }),
      hint: field.hint.replace(/^(?:Name of t|T)he [\w-]+\.$/, ''),
      isName: true,
      isCommon: true,
    }));
  return {
    ...kindLink(kind, naming),
    kind: kind.put.name,
    noun: nounOf(kind.title),
    above: linksAbove(visit, location),
    fields: [...names, ...settingFields(catalogue, kind, naming, preset)],
    values: newValues(location),
    mayWrite,
    rows: rows.sort((a, b) => (a.title < b.title ? -1 : 1)),
    isComplete: listed !== undefined && listed.length < ROWS_MAX,
    presets:
      kind.form.presets?.map(({ id, title, about, values }) => ({
        id,
        title,
        about,
        values,
        type: values.type,
      })) ?? (mayWrite ? await mountTypes(visit, mountedKind(kind)) : []),
  };
}

async function listedRows(
  { call, catalogue }: Visit,
  { kind, naming }: Location,
): Promise<SettingLink[]> {
  const send = (operation: string, request: Payload) => call.invoke<string>(operation, request);
  const { referredBy = '', identifiedBy } = kind.declared;
  const mounted = mountedKind(kind);
  const rows: SettingLink[] = [];
  for await (const { target, item } of listedSettings(send, kind, naming)) {
    const { address, title } = settingLink(kind, target);
    const text = (field: string) => (typeof item[field] === 'string' && item[field]) || undefined;
    const row = {
      address,
      title: (identifiedBy && text('name')) ?? title,
      id: text(referredBy),
      about: text('commonName') ?? text('state') ?? text('keyType'),
    };
    if (rows.push(mounted ? describedMount(catalogue, mounted, item).link : row) === ROWS_MAX)
      break;
  }
  return rows;
}

/** Policies often allow some names to people who may not list the others. */
async function knownRows(
  { catalogue, mounts, rights }: Visit,
  { kind, naming }: Location,
): Promise<SettingLink[]> {
  if (mountedKind(kind))
    return mounts.filter((one) => one.kind === mountedKind(kind)).map(({ link }) => link);
  const found = await Promise.all(
    operationsOn(catalogue, kind)
      .filter(({ namedBy }) => !namedBy)
      .map((one) => rights.names(one, naming)),
  );
  return [...new Set(found.flat())].map((title) => ({
    title,
    address: entryOf(kind, naming) + title,
  }));
}

/** The built-in and registered types, without those that the tenant's profile refuses. */
async function mountTypes(
  { call, catalogue, rights }: Visit,
  kind: 'secrets' | 'auth' | undefined,
): Promise<SettingList['presets']> {
  if (kind === undefined) return [];
  const may = (name: string) => rights.may(catalogue.operations.get(name), {});
  const [mayReadProfile, mayListPlugins] = await Promise.all([
    may('tenant.ownProfile'),
    may('namespace.listPlugins'),
  ]);
  const profile = mayReadProfile
    ? await call.invoke('tenant.ownProfile').catch(unlessDenied).catch(unlessAbsent)
    : undefined;
  const registered = mayListPlugins
    ? await call.invoke('namespace.listPlugins').catch(unlessDenied)
    : undefined;
  const external = new Set(
    registered?.plugins
      ?.filter((one) => one.sha256 && one.kind === kind)
      .map(({ type = '' }) => type),
  );
  const types = [
    ...catalogue.plugins
      .filter((one) => one.kind === kind && !one.hostsExternal)
      .map((one) => ({
        id: one.type,
        type: fileType(one),
        about: one.about.split(/[.;](?: |$)/)[0] ?? '',
      })),
    ...[...external].map((type) => ({ id: type, type, about: 'An external plug-in' })),
  ];
  const allowed = profile?.[kind === 'auth' ? 'authTypes' : 'engineTypes'] ?? ['*'];
  return types.flatMap((one) => {
    const name = one.type.replace(/^kv-v\d$/, 'kv');
    const values = { type: one.id, path: one.id === 'kv' ? 'secret' : name };
    return allowed.includes('*') || allowed.includes(name)
      ? { ...one, title: typeTitle(one.type), values }
      : [];
  });
}

function unlessAbsent(error: unknown): undefined {
  if (!(error instanceof StrongroomError) || error.traits.grpc !== 'NOT_FOUND') throw error;
  return undefined;
}
