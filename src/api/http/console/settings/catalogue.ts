import type { Payload } from '../../../../lib/index.ts';
import {
  compileTemplate,
  type Form,
  nameField,
  type Operation,
  operationsOf,
  type Plugin,
  type SettingKind,
  settingKinds,
  templateParts,
  templatesOf,
} from '../../../../vault/index.ts';
import { labelOf } from './wording.ts';

/** A kind of setting as the console presents it. */
export interface PageKind extends SettingKind {
  readonly form: Form;
  readonly title: string;
  /** The template of the address of one setting. */
  readonly template: string;
  /** The template of the address of its list; undefined if there is only one such setting. */
  readonly folder: string | undefined;
  /** The fields of `template` after `folder`. */
  readonly names: readonly string[];
}

export interface Action {
  readonly operation: Operation;
  readonly form: Form;
  /** Undefined for an action of the whole mount. */
  readonly of: PageKind | undefined;
}

export interface Catalogue {
  readonly plugins: readonly Plugin[];
  readonly operations: ReadonlyMap<string, Operation>;
  readonly kinds: readonly PageKind[];
  readonly actions: readonly Action[];
}

const catalogues = new WeakMap<readonly Plugin[], Catalogue>();

/** The settings and actions that these plug-ins declare. */
export function catalogueOf(plugins: readonly Plugin[]): Catalogue {
  const known = catalogues.get(plugins);
  if (known !== undefined) return known;
  const operations = new Map(operationsOf(plugins));
  const forms = new Map(
    plugins.flatMap(({ type, forms: own = {} }) =>
      Object.entries(own).map(([name, form]) => [`${type}.${name}`, form]),
    ),
  );
  for (const [name, operation] of operations)
    if (forms.get(name)?.isKey) operations.set(name, { ...operation, setting: {} });
  const order = [...forms.keys()];
  const kinds = settingKinds(operations)
    .map((kind) => pageKind(kind, forms.get(kind.put.name) ?? {}))
    .sort((a, b) => Number(!a.folder) - Number(!b.folder));
  const ofSettings = new Set(kinds.flatMap((kind) => [kind.get, kind.list, ...kind.writes]));
  const declared = order.flatMap((name) => {
    const operation = operations.get(name);
    const form = forms.get(name) ?? {};
    const of = kinds.find(({ put }) => put.name === siblingName(name, form.of));
    return operation === undefined || operation.setting ? [] : [{ operation, form, of }];
  });
  const implied = plugins
    .flatMap((plugin) => (plugin.forms || plugin.kind === 'system' ? [] : plugin.operations))
    .flatMap((operation) => {
      const of = kinds.find(
        ({ put, template }) =>
          put.engine === operation.engine && operation.pathTemplate.startsWith(`${template}/`),
      );
      return of === undefined || ofSettings.has(operation) ? [] : [{ operation, form: {}, of }];
    });
  const catalogue = { plugins, operations, kinds, actions: [...declared, ...implied] };
  catalogues.set(plugins, catalogue);
  return catalogue;
}

/** The whole name of another operation of the same plug-in. */
export function siblingName(name: string, other = ''): string {
  return name.replace(/\w+$/, other);
}

/** The address of a setting. A field that names it besides its path, such as a version, follows an "@". */
export function addressOf({ template, declared }: PageKind, naming: Payload): string {
  const others = declared.alsoNamedBy?.flatMap((field) => naming[field] || []) ?? [];
  return [compileTemplate(template, {})(naming), ...others].map(String).join('@');
}

/** The address of a kind's list, or of its only setting. */
export function entryOf({ folder, template }: PageKind, naming: Payload): string {
  return compileTemplate(folder ?? template, {})(naming);
}

/** The kind whose settings contain these, as a KMIP scope contains roles. */
export function parentOf({ kinds }: Catalogue, { put, template }: PageKind): PageKind | undefined {
  return kinds.find(
    (one) => one.folder && one.put.engine === put.engine && template.startsWith(`${one.template}/`),
  );
}

/** For the two kinds that are mounts: the kind of their plug-ins. */
export function mountedKind({ put }: SettingKind): 'secrets' | 'auth' | undefined {
  if (put.name === 'namespace.mount') return 'secrets';
  return put.name === 'namespace.enableAuth' ? 'auth' : undefined;
}

function pageKind(kind: SettingKind, form: Form): PageKind {
  const { put, get, list, declared } = kind;
  const isReadThere = get === list || templatesOf(get).includes(put.pathTemplate);
  const template = (isReadThere ? put : get).pathTemplate;
  const folder = nameField(kind) && template.replace(/(?:\/\{(?!mount)\w+\})+$/, '/');
  const own = folder ? templateParts(template.slice(folder.length)) : [];
  const noun = declared.record?.noun ?? put.name.replace(/^\w+\.(?:put)?/, '');
  const title = form.title ?? labelOf(noun);
  return { ...kind, form, title, template, folder, names: own.filter((_, at) => at % 2 === 1) };
}
