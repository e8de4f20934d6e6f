import { invalidRequest, type Payload, StrongroomError } from '../../../lib/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { unlessDamaged } from '../../storage/damaged.ts';
import { checkName, isName } from '../../storage/paths.ts';
import type { ListedPage, StorageView } from '../../storage/storage.ts';
import {
  longPageFields,
  moreField,
  PAGE_LIMIT_MAX,
  pageOf,
  revision,
  warnings,
} from '../messages/common-fields.ts';
import type { MessageOf } from '../messages/message.ts';
import type { ProcedureContext, ReadContext, WriteContext } from '../operations/contexts.ts';
import {
  defineOperation,
  type Operation,
  type OperationOptions,
} from '../operations/define-operation.ts';
import type { HttpForm, MessageSpec } from '../operations/operation.ts';
import { templateParts } from '../operations/path-template.ts';
import { pluginError } from '../plugin-errors.ts';
import { mayDropDamaged } from '../records/drop-damaged.ts';
import type { ListIn, OwnerKind, ReadIn, RecordStore, WriteIn } from '../records/record-store.ts';
import type { Setting } from './setting.ts';

/** The rule for names of records. */
export interface NameForm {
  isName(input: string): boolean;
  /** Validates a name. @throws StrongroomError `request.invalid` for other names, with the rule in the message. */
  check(input: string): string;
}

const defaultNames: NameForm = { isName, check: (input) => checkName(input, 'name') };

interface NamedRecordsOptions<Stored extends object, Owner extends OwnerKind> {
  /** Type of the plug-in. */
  readonly type: string;
  /** The kind of record, such as "Role": its operations are `TYPE.putRole`, `TYPE.listRoles` and so on. */
  readonly what: string;
  /** The record's noun in error messages, if it differs from `what`. */
  readonly noun?: string;
  /** The path of a record, which ends with the field for its name: "auth/{mount}/role/{name}". */
  readonly path: string;
  /** Another path of the same records, whose restrictions in policies apply too. */
  readonly alsoAt?: string;
  /** The fields in `path`. If the name has `folded`, it is stored in that spelling and found in any. */
  readonly request: MessageSpec;
  readonly store: RecordStore<Stored, Owner>;
  /** The fields that are shown of a record. */
  readonly readableFields: MessageSpec;
  /** The fields that a list shows of each record; by default only the names. */
  readonly listed?: MessageSpec;
  /** Another path of the list, for clients that look for it there. */
  readonly listAlsoAt?: string;
  /** The field for the names in a list; by default "keys". */
  readonly listedAs?: 'keys' | 'names';
  /** Named messages for responses; by default they contain only a revision. */
  readonly answers?: { readonly put?: MessageSpec; readonly delete?: MessageSpec };
  readonly names?: NameForm;
  /** More about the setting; false for records that are none, such as keys. */
  readonly setting?: Setting | false;
  readonly rootNamespaceOnly?: boolean;
  readonly isCreatedByEither?: boolean;
  readonly isReadAt?: string;
  /** Built-in records, which always exist and can't be deleted. */
  readonly builtIn?: Readonly<Record<string, Stored>>;
  /** How the operations differ from the default in Vault's HTTP API. */
  readonly http?: HttpForm;
  /** The error code if a record doesn't exist; by default `TYPE.not-found`. */
  readonly notFound?: string;
}

interface PutOptions<Stored extends object, Input extends MessageSpec> {
  readonly summary: string;
  /** The fields of the request, besides the name. */
  readonly requestFields: Input;
  /** Returns the record to store. @throws StrongroomError to refuse the request */
  readonly changed: (
    c: WriteContext,
    payload: MessageOf<Input>,
    before: Stored | undefined,
    name: string,
  ) => Stored | Promise<Stored>;
  /** Returns warnings about a record that is accepted. */
  readonly warnings?: (
    c: WriteContext,
    record: Stored,
    name: string,
    payload: MessageOf<Input>,
  ) => readonly string[] | Promise<readonly string[]>;
  /** For records with versions: returns the new one, which `answers.put` must declare. */
  readonly answer?: (c: WriteContext, record: Stored, name: string) => { readonly version: number };
  /** Whether the write is refused while a disk is nearly full; by default true. */
  readonly addsData?: boolean;
}

interface PutOutsideOptions<Input extends MessageSpec> {
  readonly summary: string;
  /** The fields of the request, besides the name. */
  readonly requestFields: Input;
  /** Calls the other server, and stores the record with `write`. @returns warnings */
  readonly put: (
    c: ProcedureContext,
    payload: MessageOf<Input>,
    name: string,
  ) => Promise<readonly string[]>;
}

interface OtherOptions<Stored extends object> {
  /** Summaries that replace the default ones. */
  readonly get?: string;
  readonly delete?: string;
  /** The fields that are shown, if they differ from what is stored. */
  readonly describe?: (record: Stored, c: ReadContext, name: string) => object | Promise<object>;
  /** The reason why a record can't be deleted, if there is one. */
  readonly deleteRefusal?: (name: string) => StrongroomError | undefined;
  /** Deletes what belongs to a record. @throws StrongroomError to refuse the deletion */
  readonly dropped?: (c: WriteContext, name: string, record: Stored) => unknown;
  /** Like `dropped`, for a record that can't be decrypted. With `dropped` alone, only an operator can delete that. */
  readonly droppedDamaged?: (c: WriteContext, name: string) => unknown;
  /** Returns warnings about what depended on a record that is being deleted. */
  readonly deleteWarnings?: (
    c: WriteContext,
    name: string,
    record: Stored,
  ) => readonly string[] | Promise<readonly string[]>;
}

/** Records with a name, such as roles, with the operations that put, read, delete and list them. */
export class NamedRecords<Stored extends object, Owner extends OwnerKind = 'mount'> {
  readonly #options: NamedRecordsOptions<Stored, Owner>;
  readonly #names: NameForm;
  readonly #builtIn: ReadonlyMap<string, Stored>;
  readonly #field: string;
  readonly #noun: string;
  /** How damaged records are deleted; undefined unless `delete` has declared it. */
  #ofDamaged:
    | (Pick<Operation, 'policyPath'> & Pick<OtherOptions<Stored>, 'droppedDamaged'>)
    | undefined;

  constructor(options: NamedRecordsOptions<Stored, Owner>) {
    this.#options = options;
    this.#names = options.names ?? defaultNames;
    this.#builtIn = new Map(Object.entries(options.builtIn ?? {}));
    this.#field = templateParts(options.path).at(-2) ?? '';
    this.#noun = options.noun ?? options.what.toLowerCase();
  }

  /** The path of a record. Operations on a part of it have paths below. */
  get path(): string {
    return this.#options.path;
  }

  /** The name as it is stored. @throws StrongroomError `request.invalid` */
  spelled(name: string): string {
    return this.#folded(this.#names.check(name));
  }

  /** Reads a record; undefined also for an invalid name, because a login may send anything. */
  read(c: ReadIn<Owner>, name: string): Stored | undefined {
    if (!this.#names.isName(name)) return undefined;
    const folded = this.#folded(name);
    return this.#options.store.get(c, folded) ?? this.#builtIn.get(folded);
  }

  require(c: ReadIn<Owner>, name: string): Stored {
    const found = this.read(c, name);
    if (found === undefined) throw this.notFound();
    return found;
  }

  notFound(): StrongroomError {
    const { type, notFound = `${type}.not-found` } = this.#options;
    return pluginError(notFound, `Cannot find the ${this.#noun}: it does not exist`);
  }

  write(c: WriteIn<Owner>, name: string, record: Stored): void {
    this.#options.store.put(c, this.spelled(name), record);
  }

  /** Deletes the record that a request deletes or overwrites, if `mayDropDamaged` allows it. @returns warnings */
  async dropDamaged(c: WriteContext, request: Payload): Promise<readonly string[]> {
    // The current version is unknown, so no check-and-set can succeed.
    if (request['cas'] !== undefined) return [];
    const { store } = this.#options;
    const name = this.#folded(this.#nameIn(request));
    const location = store.locate?.(this.#in(c), name);
    if (this.#ofDamaged === undefined || location === undefined || !this.#names.isName(name))
      return [];
    if (!mayDropDamaged(c, location, this.#ofDamaged.policyPath(request))) return [];
    c.storage.delete(location.area, location.path);
    await this.#ofDamaged.droppedDamaged?.(c, name);
    const warning = `The previous ${this.#noun} could not be decrypted, and was deleted with all its settings and restrictions`;
    c.afterCommit(() => c.log.warn({ type: this.#options.type }, warning));
    return [warning];
  }

  /** All records except the built-in ones. */
  async *all(c: ListIn<Owner>): AsyncIterable<readonly [name: string, kept: Stored]> {
    for (let page: ListedPage = { limit: PAGE_LIMIT_MAX }; ; ) {
      const { names, more } = await this.#options.store.list(c, page);
      for (const name of names) yield [name, this.require(c, name)];
      const after = names.at(-1);
      if (!more || after === undefined) return;
      page = { ...page, after };
    }
  }

  /** The operation that creates or changes a record. */
  put<const Input extends MessageSpec>(options: PutOptions<Stored, Input>): Operation {
    const { summary, changed, warnings: warningsFor } = options;
    const { request, answers } = this.#options;
    const response: MessageSpec =
      answers?.put ?? (warningsFor === undefined ? { revision } : { revision, warnings });
    const operation: Operation = defineOperation({
      ...this.#putFace(summary, options.addsData),
      request: { ...request, ...options.requestFields } as MessageSpec,
      response,
      run: {
        kind: 'write',
        handle: async (c, payload: Payload) => {
          const name = this.spelled(this.#nameIn(payload));
          const ofDamage = await this.dropDamaged(c, payload);
          const before = this.read(this.#in(c), name);
          const input = payload as MessageOf<Input>;
          const record = await changed(c, input, before, name);
          this.write(this.#in(c), name, record);
          const answer = options.answer?.(c, record, name) ?? {};
          if (warningsFor === undefined)
            return ofDamage.length > 0 && 'warnings' in operation.response
              ? { ...answer, warnings: ofDamage }
              : answer;
          return {
            ...answer,
            warnings: [...ofDamage, ...(await warningsFor(c, record, name, input))],
          };
        },
      },
    });
    return operation;
  }

  /** Like `put`, for records that need a call to another server before they can be stored. */
  putOutside<const Input extends MessageSpec>(options: PutOutsideOptions<Input>): Operation {
    const { summary, requestFields, put } = options;
    return defineOperation({
      ...this.#putFace(summary),
      request: { ...this.#options.request, ...requestFields } as MessageSpec,
      response: { revision, warnings } as MessageSpec,
      run: {
        kind: 'procedure',
        handle: async (c, payload: Payload) => {
          const name = this.spelled(this.#nameIn(payload));
          return { warnings: await put(c, payload as MessageOf<Input>, name) };
        },
      },
    });
  }

  /** The operations that read, delete and list records. */
  others(options: OtherOptions<Stored> = {}): readonly Operation[] {
    return [this.get(options), this.delete(options), this.list(options)];
  }

  get({ get: summary, describe = asStored }: OtherOptions<Stored>): Operation {
    const { request, readableFields: fields } = this.#options;
    return defineOperation({
      ...this.#face('get'),
      http: this.#options.http,
      summary: summary ?? `Reads ${article(this.#noun)}`,
      capability: 'read',
      request,
      response: 'revision' in fields ? fields : { revision, ...fields },
      run: {
        kind: 'read',
        handle: (c, payload: Payload) => {
          const name = this.#nameIn(payload);
          return describe(this.require(this.#in(c), name), c, this.#folded(name));
        },
      },
    });
  }

  delete({
    delete: summary,
    dropped,
    droppedDamaged,
    deleteWarnings: missedBy,
    deleteRefusal = () => undefined,
  }: OtherOptions<Stored>): Operation {
    const { path, request, answers } = this.#options;
    const isLoginRole = path.startsWith('auth/{mount}/') && this.#noun === 'role';
    const more = isLoginRole ? '; its tokens can no longer be renewed' : ', if it exists';
    const response: MessageSpec =
      answers?.delete ?? (missedBy === undefined ? { revision } : { revision, warnings });
    const operation = defineOperation({
      ...this.#face('delete'),
      summary: summary ?? `Deletes ${article(this.#noun)}${more}`,
      capability: 'delete',
      request,
      response,
      run: {
        kind: 'write',
        handle: async (c, payload: Payload) => {
          const name = this.#folded(this.#nameIn(payload));
          const refused = deleteRefusal(name) ?? this.#refusalToDelete(name);
          if (refused === undefined) await this.dropDamaged(c, payload);
          const record = this.read(this.#in(c), name);
          if (record === undefined) return {};
          if (refused !== undefined) throw refused;
          const missed = await missedBy?.(c, name, record);
          await dropped?.(c, name, record);
          this.#options.store.delete(this.#in(c), name);
          return missed === undefined ? {} : { warnings: missed };
        },
      },
    });
    if (dropped === undefined || droppedDamaged !== undefined)
      this.#ofDamaged = {
        policyPath: (payload) => operation.policyPath(payload),
        ...(droppedDamaged && { droppedDamaged }),
      };
    return operation;
  }

  #refusalToDelete(name: string): StrongroomError | undefined {
    if (!this.#builtIn.has(name)) return undefined;
    const why = `deletion of ${this.#noun} "${name}" not allowed`;
    return invalidRequest(why);
  }

  list({ describe = asStored }: OtherOptions<Stored>): Operation {
    const { request, path, listed, listAlsoAt, listedAs = 'keys', isReadAt } = this.#options;
    const { [this.#field]: _, ...above } = request;
    const items =
      listed === undefined
        ? {}
        : {
            items: { type: { list: { message: listed } }, about: 'The details of each' } as const,
          };
    return defineOperation({
      ...this.#face('list'),
      http: {
        ...(listed === undefined ? {} : { keyedBy: 'name' }),
        ...(listAlsoAt === undefined ? {} : { alsoAt: [listAlsoAt] }),
      },
      summary: `Lists ${plural(this.#noun)}`,
      pathTemplate: folderOf(path),
      capability: 'list',
      filtersNames: true,
      ...(isReadAt === undefined ? {} : { isReadAt }),
      request: { ...above, ...longPageFields } as typeof longPageFields,
      response: {
        revision,
        [listedAs]: { type: { list: 'string' }, about: 'Sorted unless `anyOrder` is set' },
        more: moreField,
        ...items,
      } as MessageSpec,
      run: {
        kind: 'read',
        handle: async (c, payload) => {
          const { names, more } = await this.#page(c, { ...pageOf(payload), isShown: c.isShown });
          if (listed === undefined) return { [listedAs]: names, more };
          const fields = names.map(async (name) => {
            const one = await describe(this.require(this.#in(c), name), c, name);
            return only(listed, { ...one, name });
          });
          return { [listedAs]: names, more, items: await Promise.all(fields) };
        },
      },
    });
  }

  /** Lists one page of names, with the built-in ones merged in alphabetically. */
  async #page(c: ReadContext, page: ListedPage) {
    if (page.anyOrder === true) return await this.#unsortedPage(c, page);
    const stored = await this.#options.store.list(this.#in(c), page);
    const { after = '', limit } = page;
    const last = stored.more ? (stored.names.at(-1) ?? '') : undefined;
    const others = this.#builtInOn(page).filter(
      (name) => name > after && (last === undefined || name < last) && !stored.names.includes(name),
    );
    if (others.length === 0) return stored;
    const names = [...stored.names, ...others].sort();
    return { names: names.slice(0, limit), more: stored.more || names.length > limit };
  }

  /** Lists one page in the order of the store. The built-in names come first, whether they are stored or not. */
  async #unsortedPage(c: ReadContext, page: ListedPage) {
    const { after, limit, isShown } = page;
    const builtIn = this.#builtInOn(page);
    const isPast = after !== undefined && !this.#builtIn.has(after);
    const stored = await this.#options.store.list(this.#in(c), {
      limit: limit + builtIn.length,
      anyOrder: true,
      isShown,
      ...(isPast && { after }),
    });
    const names = [
      ...(isPast ? [] : builtIn.slice(builtIn.indexOf(after ?? '') + 1)),
      ...stored.names.filter((name) => !this.#builtIn.has(name)),
    ];
    return { names: names.slice(0, limit), more: stored.more || names.length > limit };
  }

  #builtInOn({ isShown }: ListedPage): readonly string[] {
    return [...this.#builtIn.keys()].filter((name) => isShown?.(name) !== false);
  }

  #putFace(summary: string, addsData = true) {
    const { request, http, isCreatedByEither = false, setting = {} } = this.#options;
    const stored = (c: object, payload: Payload) => this.read(this.#in(c), this.#nameIn(payload));
    return {
      ...this.#face('put'),
      http,
      summary,
      setting: setting ? { stored, ...setting } : undefined,
      // For the vault's own records, `update` is enough to create one.
      capability: 'mount' in request ? 'create-or-update' : 'update',
      addsData,
      isCreatedByEither,
      exists: (storage: StorageView, mount: MountRef, payload: Payload, namespace: NamespaceRef) =>
        unlessDamaged(() =>
          this.read(this.#in({ storage, mount, namespace }), this.#nameIn(payload)),
        ) !== undefined,
    } as const;
  }

  #face(step: 'put' | 'get' | 'delete' | 'list') {
    const { type, what, path, alsoAt, rootNamespaceOnly = false } = this.#options;
    const owner: Pick<
      OperationOptions<MessageSpec, MessageSpec>,
      'auth' | 'engine'
    > = path.startsWith('auth/{mount}/')
      ? { auth: type }
      : path.startsWith('{mount}/')
        ? { engine: type }
        : {};
    const name = `${type}.${step}${step === 'list' && what !== '' ? plural(what) : what}`;
    const others = alsoAt === undefined ? [] : [step === 'list' ? folderOf(alsoAt) : alsoAt];
    return { name, pathTemplate: path, alsoAt: others, rootNamespaceOnly, ...owner };
  }

  /** The cast is safe, because handlers have both a namespace and a mount. */
  #in(c: object): WriteIn<Owner> {
    return c as WriteIn<Owner>;
  }

  #nameIn(request: Payload): string {
    return String(request[this.#field]);
  }

  #folded(name: string): string {
    return this.#options.request[this.#field]?.folded?.(name) ?? name;
  }
}

function asStored<Stored extends object>(record: Stored): object {
  return record;
}

/** Selects the fields of a record for a list, which never contains sensitive ones. */
function only(spec: MessageSpec, fields: object): object {
  return Object.fromEntries(Object.entries(fields).filter(([field]) => field in spec));
}

function article(noun: string): string {
  return `${/^[aeio]/.test(noun) ? 'an' : 'a'} ${noun}`;
}

function plural(noun: string): string {
  return /[^aeo]y$/.test(noun) ? `${noun.slice(0, -1)}ies` : `${noun}s`;
}

/** The template of a list, which has no name at its end. */
function folderOf(path: string): string {
  return path.replace(/\/\{\w+\}$/, '');
}
