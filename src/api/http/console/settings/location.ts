import type { SettingLink } from '../../../../formats/setting-pages/index.ts';
import { type Payload, StrongroomError } from '../../../../lib/index.ts';
import { fileType, type Operation, pathFields, settingAt } from '../../../../vault/index.ts';
import type { HttpCall } from '../../http-call.ts';
import { SessionRights } from '../session-rights.ts';
import {
  type Action,
  addressOf,
  type Catalogue,
  catalogueOf,
  entryOf,
  mountedKind,
  type PageKind,
  parentOf,
  siblingName,
} from './catalogue.ts';
import { pluralOf, typeTitle } from './wording.ts';

export interface Mount {
  readonly kind: 'secrets' | 'auth';
  /** Without "auth/". */
  readonly path: string;
  readonly type: string;
  readonly link: SettingLink;
}

/** One request of the page. It reads only with ordinary operations as the caller, and writes nothing. */
export interface Visit {
  readonly call: HttpCall;
  readonly catalogue: Catalogue;
  readonly rights: SessionRights;
  /** Those that the caller may use. */
  readonly mounts: readonly Mount[];
}

export interface Location {
  readonly kind: PageKind;
  /** The fields of its address. For a list, these lack the kind's own names. */
  readonly naming: Payload;
  readonly isList: boolean;
}

/** @throws StrongroomError without a valid session */
export async function beginVisit(call: HttpCall): Promise<Visit> {
  const reachable = await call.invoke('namespace.reachableMounts');
  const catalogue = catalogueOf(call.parts.runner.parts.vault.plugins);
  const mounts = (['secrets', 'auth'] as const).flatMap((kind) =>
    (reachable[kind] ?? []).map((mount) => describedMount(catalogue, kind, mount)),
  );
  return { call, catalogue, mounts, rights: new SessionRights(call) };
}

export function describedMount({ plugins }: Catalogue, kind: Mount['kind'], mount: Payload): Mount {
  const path = String(mount['path']);
  const type = String(mount['type']);
  const plugin = plugins.find((one) => one.kind === kind && one.type === type);
  const named = plugin ? fileType(plugin) : type;
  const link = {
    address: `sys/${kind === 'auth' ? 'auth' : 'mounts'}/${path}`,
    title: path,
    about: [...new Set([mount['pluginName'] || typeTitle(named), mount['description']])]
      .filter(Boolean)
      .map(String)
      .join(' · '),
    id: String(mount['accessor']),
    type: named,
  };
  return { kind, path, type, link };
}

/** @throws StrongroomError `config.not-found` */
export function locate({ catalogue, mounts }: Visit, address: string): Location {
  const mount = mounts
    .map(({ kind, path, type }) => ({ mount: kind === 'auth' ? `auth/${path}` : path, type }))
    .find((one) => address.startsWith(`${one.mount}/`));
  const isList = address.endsWith('/');
  // A list is found by the setting that it would have with one or two names.
  for (const path of isList ? [`${address}-`, `${address}-/-`] : [address]) {
    const found =
      settingAt(catalogue.kinds, path, mount) ?? settingAt(catalogue.kinds, path, undefined);
    const kind = catalogue.kinds.find((one) => one === found?.kind);
    if (found === undefined || kind === undefined) continue;
    const isNaming = (field: string) =>
      kind.template.includes(`{${field}}`) && !(isList && kind.names.includes(field));
    const naming = Object.fromEntries(
      Object.entries(found.target).filter(([field]) => isNaming(field)),
    );
    if (address === (isList ? entryOf : addressOf)(kind, naming))
      return { kind, isList, naming: isList ? naming : withOtherName(kind, naming) };
  }
  throw new StrongroomError(
    'config.not-found',
    'There is no setting at this path, or none that you may use',
  );
}

/** The pages above a list or setting, from the top. */
export function linksAbove(
  visit: Visit,
  { kind, naming, isList }: Location,
): readonly SettingLink[] {
  if (!isList && kind.folder)
    return [...linksAbove(visit, { kind, naming, isList: true }), kindLink(kind, naming)];
  const parent = parentOf(visit.catalogue, kind);
  const mount =
    kind.put.engine && visit.catalogue.kinds.find((one) => mountedKind(one) === ownerOf(kind.put));
  const above = parent
    ? { kind: parent, naming }
    : mount && { kind: mount, naming: { path: naming['mount'] } };
  if (!above) return [{ address: '', title: 'Settings' }];
  return [...linksAbove(visit, { ...above, isList: false }), settingLink(above.kind, above.naming)];
}

export function settingLink(kind: PageKind, naming: Payload): SettingLink {
  const address = addressOf(kind, naming);
  return { address, title: address.slice(entryOf(kind, naming).length) || kind.title };
}

export function kindLink(kind: PageKind, naming: Payload): SettingLink {
  const title = kind.folder ? pluralOf(kind.title) : kind.title;
  return { address: entryOf(kind, naming), title, section: kind.form.section };
}

/** Links to those of the kinds with which the caller may do anything. */
export async function usableKinds(
  { catalogue, rights }: Visit,
  kinds: readonly PageKind[],
  naming: Payload,
): Promise<readonly SettingLink[]> {
  const links = kinds.map(async (kind) => {
    const allowed = await Promise.all(
      [kind.list, ...operationsOn(catalogue, kind)].map((one) => rights.may(one, naming)),
    );
    // Some reads are for everybody, although the setting belongs to the cluster.
    return allowed.includes(true) && rights.isHere(kind.put) ? [kindLink(kind, naming)] : [];
  });
  return (await Promise.all(links)).flat();
}

/** The operations that name one setting of a kind. */
export function operationsOn(
  { actions, operations }: Catalogue,
  kind: PageKind,
): readonly Operation[] {
  const own = actions.filter(({ of }) => of === kind).map(({ operation }) => operation);
  const uses =
    kind.form.usedBy?.map((name) => operations.get(siblingName(kind.put.name, name))) ?? [];
  return [kind.get, kind.put, kind.delete, ...own, ...uses].filter((one) => one !== undefined);
}

/** The mount that a setting is, if the caller may use it. */
export function mountAt({ mounts }: Visit, { kind, naming }: Location): Mount | undefined {
  return mounts.find((one) => one.kind === mountedKind(kind) && one.path === naming['path']);
}

export function isOfMount(operation: Operation, mount: Mount | undefined): boolean {
  return (
    mount !== undefined && operation.engine === mount.type && ownerOf(operation) === mount.kind
  );
}

/** The actions of a setting or mount, each with the fields that the address fills in. */
export function actionsAt(
  visit: Visit,
  location: Location,
): readonly (Action & { readonly naming: Payload })[] {
  const { kind, naming } = location;
  const mount = mountAt(visit, location);
  return visit.catalogue.actions.flatMap((action) => {
    if (action.of === undefined && isOfMount(action.operation, mount))
      return [{ ...action, naming: { mount: mount?.path } }];
    if (action.of !== kind) return [];
    // An action may call the setting's name otherwise, such as `role`.
    const name = naming[kind.names.at(-1) ?? ''];
    const fields = pathFields(action.operation).map((field) => [field, naming[field] ?? name]);
    return [{ ...action, naming: { mount: naming['mount'], ...Object.fromEntries(fields) } }];
  });
}

function ownerOf({ pathTemplate }: Operation): Mount['kind'] {
  return pathTemplate.startsWith('auth/') ? 'auth' : 'secrets';
}

function withOtherName({ declared, names }: PageKind, naming: Payload): Payload {
  const [other] = declared.alsoNamedBy ?? [];
  const field = names.at(-1);
  if (other === undefined || field === undefined) return naming;
  const [name, value = ''] = String(naming[field]).split('@');
  return { ...naming, [field]: name, [other]: value };
}
