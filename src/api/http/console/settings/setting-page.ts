import type {
  SettingAction,
  SettingPage,
  SettingRequest,
} from '../../../../formats/setting-pages/index.ts';
import type { Payload } from '../../../../lib/index.ts';
import {
  fieldsFor,
  isEmpty,
  type Operation,
  pathFields,
  updateOf,
  withoutDefaults,
} from '../../../../vault/index.ts';
import { unlessDenied } from '../session-rights.ts';
import { mountedKind, parentOf } from './catalogue.ts';
import {
  formFields,
  listsBeside,
  resultFields,
  sensitiveIn,
  settingFields,
} from './form-fields.ts';
import {
  actionsAt,
  isOfMount,
  type Location,
  linksAbove,
  mountAt,
  settingLink,
  usableKinds,
  type Visit,
} from './location.ts';
import { newValues, readSetting, stampOf } from './read-setting.ts';
import { hintOf, labelOf, nounOf } from './wording.ts';

/** One setting, with everything that the caller may do with it. @throws StrongroomError */
export async function settingPage(visit: Visit, location: Location): Promise<SettingPage> {
  const { catalogue, rights } = visit;
  const { kind, naming } = location;
  const link = settingLink(kind, naming);
  const [read, mayCreate, mayUpdate, mayDelete, actions, below] = await Promise.all([
    readSetting(visit, location),
    (!kind.folder || kind.declared.isImplied === true) && rights.may(kind.put, naming, false),
    !kind.form.isKey && rights.may(updateOf(kind), naming, true),
    !kind.declared.builtIn?.includes(link.title) && rights.may(kind.delete, naming),
    allowedActions(visit, location),
    kindsBelow(visit, location),
  ]);
  const { state, values, response = {} } = read;
  const isAbsent = state === 'absent';
  const facts = resultFields(kind.get).filter(
    ({ name, input }) =>
      response[name] && (input === 'time' || name === kind.declared.referredBy || name === 'state'),
  );
  const name = values?.[kind.declared.identifiedBy ? 'name' : 'issuerName'];
  return {
    ...link,
    ...(typeof name === 'string' && name !== '' && { title: name }),
    kind: kind.put.name,
    noun: nounOf(kind.title),
    above: linksAbove(visit, location),
    state,
    isSingle: !kind.folder,
    naming: { ...naming, ...(mountedKind(kind) && { type: mountAt(visit, location)?.type }) },
    // A list that the read has cut off cannot be edited as a whole.
    fields: settingFields(catalogue, kind, naming).filter(
      (field) => !field.isList || field.name in (values ?? {}) || isEmpty(response[field.name]),
    ),
    facts,
    values: {
      ...Object.fromEntries(facts.map((fact) => [fact.name, response[fact.name]])),
      ...(values ?? newValues(location)),
    },
    stated: values ? Object.keys(withoutDefaults({ kind, naming, values })) : [],
    seen: stampOf(read),
    hasHistory: read.hasHistory === true,
    // A write that replaces the setting would drop the values that the caller cannot read, and without `cas` its credentials.
    mayWrite:
      state === 'present'
        ? mayUpdate && (read.version !== undefined || !kind.declared.credentials)
        : mayCreate,
    mayRestore: isAbsent
      ? !kind.declared.updatedBy &&
        !kind.declared.ties &&
        (await rights.may(kind.put, naming, false))
      : mayUpdate,
    below: isAbsent ? [] : below,
    actions: isAbsent ? [] : actions,
    approvedRead: read.needsApproval ? requestFor(kind.get, naming) : undefined,
    delete:
      kind.delete && mayDelete && !isAbsent
        ? {
            ...requestFor(kind.delete, { ...naming, cas: read.version }),
            about: deletionText(kind.delete),
          }
        : undefined,
    undelete: isAbsent ? await undeleteAt(visit, link.address) : undefined,
  };
}

export function requestFor(operation: Operation, fields: Payload): SettingRequest {
  return { operation: operation.name, message: fieldsFor(operation, fields) };
}

function deletionText({ summary }: Operation): string {
  return hintOf(`This ${nounOf(summary).replace(/ an? /, ' the ').replace(', if it exists', '')}`);
}

function kindsBelow(visit: Visit, location: Location) {
  const { catalogue } = visit;
  const mount = mountAt(visit, location);
  const kinds = catalogue.kinds.filter((kind) => {
    const parent = parentOf(catalogue, kind);
    return parent ? parent === location.kind : isOfMount(kind.put, mount);
  });
  return usableKinds(visit, kinds, mount ? { mount: mount.path } : location.naming);
}

async function allowedActions(visit: Visit, location: Location): Promise<readonly SettingAction[]> {
  const actions = actionsAt(visit, location).map(async ({ operation, form, naming }) => {
    if (!(await visit.rights.may(operation, { ...form.proposed, ...naming }))) return [];
    const open = Object.entries(operation.request).filter(([name]) => !(name in naming));
    const spec = Object.fromEntries(open);
    const fields = formFields(spec, {
      form,
      secrets: sensitiveIn(spec),
      listOf: listsBeside(visit.catalogue, naming),
    });
    const flags = open.filter(([, { type, optional }]) => type === 'bool' && !optional);
    return {
      operation: operation.name,
      title: form.title ?? labelOf(operation.name.replace(/^\w+\./, '')),
      about: hintOf([operation.summary, form.warning].join('. ')),
      fields: fields.map((field) => ({
        ...field,
        isName: pathFields(operation).includes(field.name),
      })),
      values: { ...Object.fromEntries(flags.map(([name]) => [name, false])), ...form.proposed },
    };
  });
  return (await Promise.all(actions)).flat();
}

async function undeleteAt(
  { call, catalogue, rights }: Visit,
  path: string,
): Promise<SettingRequest | undefined> {
  const allowed = await Promise.all(
    ['deleted.list', 'deleted.undelete'].map((name) =>
      rights.may(catalogue.operations.get(name), {}),
    ),
  );
  if (allowed.includes(false)) return undefined;
  const found = await call.invoke('deleted.list', { path, settings: true }).catch(unlessDenied);
  const [latest] =
    found?.items?.toSorted((a, b) => (b.deletedAtMs ?? 0) - (a.deletedAtMs ?? 0)) ?? [];
  return latest && { operation: 'deleted.undelete', message: { item: latest.id } };
}
