import type { FormField } from '../../../../formats/setting-pages/index.ts';
import type { Payload } from '../../../../lib/index.ts';
import {
  type CommonField,
  credentialFields,
  type FieldSpec,
  type Form,
  fieldName,
  isDuration,
  type MessageSpec,
  type Operation,
  plainType,
  updateOf,
} from '../../../../vault/index.ts';
import { type Catalogue, entryOf, type PageKind } from './catalogue.ts';
import { hintOf, labelOf, SHARED_FIELDS } from './wording.ts';

/** How many fields are common if a form doesn't name them. */
const COMMON_COUNT = 5;
/** Texts that have several lines: certificates, keys, documents and programs. */
const LINES =
  /(?:pem(?:Keys|Bundle)?|cert(?:ificates?)?|pubkeys|(?:private|tls|certificate)key|ldif|statements|rules|document|\wca)$|^(?:csr|crl|policy|bindings|credentials|template)$/i;
const UNSHOWN = new Set([
  'revision',
  'warnings',
  'leaseLookupFree',
  'leaseRenewable',
  'barcode',
  'generated',
  'expireTime',
]);

/** The end of a description that explains a number which is no amount. */
const SPECIAL = /; (1|4294967295): ((?:never|none|the default).*)$/;

interface Source {
  /** The response in which the fields are read. */
  readonly read?: MessageSpec;
  readonly form?: Form;
  readonly secrets?: readonly string[];
  readonly refersTo?: Readonly<Record<string, string>> | undefined;
  /** Returns the address of the list for the name of a write. */
  readonly listOf?: (write: string | undefined) => string | undefined;
}

/** The fields of a message as a form has them, with the common ones first. */
export function formFields(spec: MessageSpec, source: Source = {}): readonly FormField[] {
  const { form, secrets = [], refersTo, listOf } = source;
  const names = Object.keys(spec);
  const common = (form?.common ?? names.slice(0, COMMON_COUNT)).map(
    (one): CommonField => (typeof one === 'string' ? { name: one } : one),
  );
  return [...new Set([...common.map(({ name }) => name), ...names])].flatMap((name) => {
    const field = spec[name];
    if (field === undefined || field.olderNameFor !== undefined) return [];
    const own = common.find((one) => one.name === name);
    const { label, options, suggests, ...rest } = {
      ...SHARED_FIELDS.find((one) => one.name === name),
      ...own,
    };
    const policies = /policies$/i.test(name) ? 'policy.put' : undefined;
    const hasZero = source.read?.[name]?.optional === true;
    const choices = field.choices?.filter(Boolean).map((choice) => [choice, labelOf(choice)]);
    return {
      ...rest,
      ...inputOf(name, field),
      name,
      label: label ?? labelOf(name),
      // The description of such a field lists its values in the API's words.
      hint:
        options || choices
          ? ''
          : hintOf(field.about.replace(SPECIAL, ''), label ?? labelOf(name), hasZero),
      ...(own?.hint && { hint: own.hint }),
      hasZero,
      options: options ?? (choices ? Object.fromEntries(choices) : specialNumber(field)),
      refersTo: listOf?.(refersTo?.[name] ?? suggests ?? policies),
      isCommon: own !== undefined,
      isSecret: secrets.includes(name),
    };
  });
}

export function settingFields(
  catalogue: Catalogue,
  kind: PageKind,
  naming: Payload,
  presetId?: unknown,
): readonly FormField[] {
  const { declared } = kind;
  const preset = kind.form.presets?.find(
    ({ id, values }) => id === presetId || values.type === naming['type'],
  );
  const form = preset ?? kind.form;
  const source = {
    form,
    read: kind.declared.omitsUnset ? kind.get.response : {},
    secrets: credentialFields(kind),
    refersTo: declared.refersTo,
    listOf: listsBeside(catalogue, naming),
  };
  return formFields(preset ? fieldsOfType(kind, preset.values.type) : kind.fields, source).map(
    (field) => ({
      ...field,
      historyName: fieldName(kind, field.name),
      isPermanent:
        !(field.name in updateOf(kind).request) ||
        declared.alsoNamedBy?.includes(field.name) === true,
    }),
  );
}

export function listsBeside({ kinds }: Catalogue, naming: Payload): NonNullable<Source['listOf']> {
  return (write) => {
    const kind = kinds.find(({ put }) => put.name === write);
    return kind && entryOf(kind, naming);
  };
}

/** The fields of a response that people want to see. */
export function resultFields({ response }: Operation): readonly FormField[] {
  const fields = formFields(response, { secrets: sensitiveIn(response) });
  return fields.filter(
    ({ name, input }) => !UNSHOWN.has(name) && input !== 'group' && input !== 'map',
  );
}

/** Certificates and ids are sensitive only for the audit log. */
export function sensitiveIn(spec: MessageSpec): readonly string[] {
  return Object.keys(spec).filter(
    (name) => spec[name]?.sensitive && !/^(?:csr|code|leaseId)$|Accessor$/.test(name),
  );
}

function fieldsOfType({ fields, form }: PageKind, type: string): MessageSpec {
  const own = Object.entries(fields).flatMap(([name, field]) => {
    const [, prefix = '', rest = ''] = /^(.*?): (.*)/.exec(field.about) ?? [];
    const types = prefix.split(', ');
    if (types.includes(type))
      return [[name, { ...field, about: rest.charAt(0).toUpperCase() + rest.slice(1) }]];
    const isCommon = form.presets?.some(
      (one) => one.values.type === type && one.common.some((common) => common.name === name),
    );
    return !isCommon && form.presets?.some(({ values }) => types.includes(values.type))
      ? []
      : [[name, field]];
  });
  return Object.fromEntries(own);
}

function specialNumber({ about, httpOff }: FieldSpec): FormField['options'] {
  const [, value = httpOff, text = httpOff === 1 ? 'none' : 'the default'] =
    SPECIAL.exec(about) ?? [];
  return value === undefined ? undefined : { [value]: labelOf(text) };
}

function inputOf(name: string, field: FieldSpec): Pick<FormField, 'input' | 'isList' | 'fields'> {
  const type = plainType(field);
  if (typeof type === 'object')
    return 'list' in type
      ? { ...inputOf(name, { ...field, type: type.list }), isList: true }
      : { input: 'group', isList: false, fields: formFields(type.message) };
  if (type === 'bool') return { input: 'flag', isList: false };
  if (type === 'map') return { input: 'map', isList: false };
  if (type === 'string' || type === 'bytes') {
    const isDocument = field.isJson === true && (field.max ?? Number.POSITIVE_INFINITY) > 64;
    return { input: isDocument || LINES.test(name) ? 'lines' : 'text', isList: false };
  }
  if (isDuration(name)) return { input: 'duration', isList: false };
  if (name.endsWith('AtMs')) return { input: 'time', isList: false };
  return { input: name.endsWith('Bytes') && type === 'uint64' ? 'size' : 'number', isList: false };
}
