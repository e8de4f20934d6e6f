import type { SettingDraft } from '../../../../formats/setting-pages/index.ts';
import { yamlOf } from '../../../../formats/yaml/index.ts';
import { invalidRequest, type Payload, StrongroomError } from '../../../../lib/index.ts';
import {
  checkMessage,
  compileTemplate,
  credentialFields,
  defaultsOf,
  type FieldSpec,
  fieldsFor,
  fileFields,
  fileName,
  fileType,
  HIDDEN,
  httpNames,
  identifyingFields,
  insideOf,
  messageOfJson,
  type Operation,
  pathFields,
  printable,
  requestOf,
  updateOf,
  withoutDefaults,
  wrappedFields,
} from '../../../../vault/index.ts';
import { addressOf, mountedKind, siblingName } from './catalogue.ts';
import { resultFields, sensitiveIn } from './form-fields.ts';
import { actionsAt, type Location, type Visit } from './location.ts';
import { type ReadSetting, readSetting, stampOf } from './read-setting.ts';
import { requestFor } from './setting-page.ts';
import { nounOf } from './wording.ts';

/** Over HTTP, an empty value or null says what these fields do. */
const IMPLIED = ['resetFields', 'remove', 'setsExempt'];

/**
 * Builds the write that changes these fields and keeps all others. At a list, it creates a setting.
 * @param changes null for a number that was erased.
 * @param seen the stamp of the setting that the user has edited.
 * @throws StrongroomError `config.check-and-set-mismatch` if the name is taken, or the setting has changed since
 */
export async function settingDraft(
  visit: Visit,
  location: Location,
  changes: Payload,
  seen: unknown,
): Promise<SettingDraft> {
  const { kind, isList } = location;
  checked(kind.put, changes);
  const names = isList ? [...pathFields(kind.put), ...(kind.declared.alsoNamedBy ?? [])] : [];
  const naming = { ...selected(changes, (name) => names.includes(name)), ...location.naming };
  const {
    values: current,
    version,
    response,
  } = isList
    ? await requireFreeName(visit, { ...location, naming })
    : await requireUnchanged(visit, location, seen);
  const values = changedValues({ ...location, naming }, current, changes);
  // Some writes keep omitted fields, and others reset them. Both leave an untouched field as it is if it has its default.
  const stated = {
    ...withoutDefaults({ kind, naming, values }),
    ...selected(
      values,
      (name) =>
        name in changes ||
        (current !== undefined && values[name] !== current[name]) ||
        identifyingFields(kind).includes(name),
    ),
  };
  const write = current ? updateOf(kind) : kind.put;
  // Some writes refuse a request without any field.
  const fields = requestOf(
    kind,
    Object.keys(stated).length > 0 || kind.folder ? stated : values,
    current,
  );
  const sent = {
    ...fields,
    ...naming,
    cas: current ? version : 0,
  };
  // Other changes must be possible while the server is down.
  const test =
    (isList || credentialFields(kind).some((name) => name in changes)) &&
    visit.catalogue.operations.get(siblingName(kind.put.name, kind.form.testedBy));
  const plugin = visit.catalogue.plugins.find(
    (one) => one.kind === mountedKind(kind) && one.type === values['type'],
  );
  const type = plugin && !plugin.hostsExternal && { type: fileType(plugin) };
  return {
    ...requestFor(write, sent),
    // The write may rename an issuer.
    address: addressOf(kind, { ...naming, issuerRef: response?.['issuerId'] }),
    test: test && (await visit.rights.may(test, naming)) ? requestFor(test, sent) : undefined,
    results: kind.form.isKey ? resultFields(write) : [],
    api: apiCall(write, { ...sent, ...type }, credentialFields(kind)),
    yaml: kind.form.isKey ? undefined : fileText({ ...location, naming }, { ...stated, ...type }),
  };
}

/** @throws StrongroomError `request.invalid` */
export function actionDraft(
  visit: Visit,
  location: Location,
  name: string,
  changes: Payload,
): SettingDraft {
  const action = actionsAt(visit, location).find(({ operation }) => operation.name === name);
  if (action === undefined) throw invalidRequest('This setting has no such action');
  const { operation, form, naming } = action;
  const sent = { ...checked(operation, { ...form.proposed, ...changes }), ...naming };
  return {
    ...requestFor(operation, sent),
    address: addressOf(location.kind, location.naming),
    results: resultFields(operation),
    api: apiCall(operation, sent, sensitiveIn(operation.request)),
  };
}

function changedValues(
  { kind, naming }: Location,
  current: Payload | undefined,
  changes: Payload,
): Payload {
  const defaults = defaultsOf(kind, { ...naming, ...current }, {});
  const erased = (name: string) => {
    if (kind.declared.omitsUnset && kind.get.response[name]?.optional) return undefined;
    // In a field that is not optional, 0 would mean "unchanged".
    return kind.fields[name]?.optional ? 0 : (defaults[name] ?? 0);
  };
  const typed = mapped(
    selected(changes, (name) => name in kind.fields),
    (name, value) => value ?? erased(name),
  );
  const wanted = { ...(current ?? kind.form.proposed), ...typed };
  const follows = (name: string) =>
    kind.form.derived?.includes(name) === true &&
    !(name in typed) &&
    current?.[name] === defaults[name];
  const derived = selected(defaultsOf(kind, { ...naming, ...wanted }, {}), follows);
  return selected({ ...wanted, ...derived }, (_, value) => value !== undefined);
}

/** Returns a form's values as a request. @throws StrongroomError `request.invalid` for a wrong name, type or size */
function checked({ request }: Operation, values: Payload): Payload {
  const sent = wrappedFields(
    request,
    selected(values, (_, value) => value !== null),
  );
  checkMessage(request, messageOfJson(request, sent));
  return sent;
}

/** The write's `cas` also refuses a taken name, but only after others have approved it. Keys have no `cas`. */
async function requireFreeName(visit: Visit, location: Location): Promise<ReadSetting> {
  const { kind, naming } = location;
  const absent = { state: 'absent' } as const;
  if (kind.declared.identifiedBy) return absent;
  const missing = kind.names.find((field) => !naming[field]);
  if (missing)
    throw new StrongroomError('request.invalid', 'Enter a name', { details: { field: missing } });
  const { state } = await readSetting(visit, location);
  const mightReplace =
    state === 'unknown' && kind.form.isKey && (await visit.rights.may(kind.put, naming, true));
  if (state !== 'present' && !mightReplace) return absent;
  const why = mightReplace
    ? 'You may not check whether this name is taken'
    : `This name is taken by another ${nounOf(kind.title)}`;
  throw new StrongroomError('config.check-and-set-mismatch', why, {
    details: { field: kind.names.at(-1) ?? '' },
  });
}

async function requireUnchanged(visit: Visit, location: Location, seen: unknown) {
  if (location.kind.form.isKey) throw invalidRequest('A key cannot be edited');
  const read = await readSetting(visit, location);
  if (stampOf(read) === seen) return read;
  throw new StrongroomError(
    'config.check-and-set-mismatch',
    'Somebody else has changed this in the meantime',
  );
}

function apiCall(
  operation: Operation,
  sent: Payload,
  secrets: readonly string[],
): SettingDraft['api'] {
  const { request, capability, pathTemplate } = operation;
  // Hand-written routes rename and nest some fields, and have a word in place of a flag that resets one.
  const routeOf = (name: string) => {
    const route = request[name]?.inRules;
    return route?.sentValue && !operation.setting?.transient?.includes(name) ? undefined : route;
  };
  const sentNames = (name: string, spec: FieldSpec) =>
    [routeOf(name)?.sentAt ?? routeOf(name)?.names ?? httpNames(name, spec)].flat();
  const isInBody = (name: string) => !pathTemplate.includes(`{${name}}`) && !IMPLIED.includes(name);
  const values = mapped(selected(sent, isInBody), (name, value) => {
    if (secrets.includes(name)) return HIDDEN;
    const { sentValue } = routeOf(name) ?? {};
    if (sentValue) return sentValue(value as never, sent);
    const type = request[name]?.type;
    return printable(name, typeof type === 'object' && 'message' in type ? insideOf(value) : value);
  });
  const removed = [sent['remove'] ?? []].flat().map((key) => [key, null]);
  const erased = removed.length > 0 && {
    customMetadata: Object.assign(Object.fromEntries(removed), values['customMetadata']),
  };
  return {
    method: capability === 'read' ? 'GET' : capability === 'patch' ? 'PATCH' : 'POST',
    path: operation.policyPath(
      checkMessage(request, messageOfJson(request, fieldsFor(operation, sent))),
    ),
    body: fileFields(request, { ...values, ...erased }, sentNames),
  };
}

/** The setting as `config apply` takes it, with references in place of credentials. */
function fileText({ kind, naming }: Location, values: Payload): string {
  const shown = mapped(values, (name, value) => {
    const isSecret = credentialFields(kind).includes(name) || printable(name, value) !== value;
    return isSecret ? `env:${fileName(kind, name).toUpperCase()}` : value;
  });
  const fields = fileFields(kind.fields, shown);
  const path = compileTemplate(kind.put.pathTemplate, {})(naming);
  return yamlOf(
    { [path]: identifyingFields(kind).length > 0 ? [fields] : fields },
    { folds: false },
  );
}

function selected(values: Payload, isWanted: (name: string, value: unknown) => boolean): Payload {
  return Object.fromEntries(
    Object.entries(values).filter(([name, value]) => isWanted(name, value)),
  );
}

function mapped(values: Payload, change: (name: string, value: unknown) => unknown): Payload {
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, change(name, value)]),
  );
}
