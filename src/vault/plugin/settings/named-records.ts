import { invalidRequest, type Payload, StrongroomError } from '../../../lib/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { decodeRecord, ROOT_NAMESPACE } from '../../records/record-areas.ts';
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
import { type MessageOf, nameOfMessage } from '../messages/message.ts';
import type { ReadContext, WriteContext } from '../operations/contexts.ts';
import {
  defineOperation,
  type Operation,
  type OperationOptions,
} from '../operations/define-operation.ts';
import type { MessageSpec } from '../operations/operation.ts';
import { templateParts } from '../operations/path-template.ts';
import { pluginError } from '../plugin-errors.ts';
import { mayDropDamaged } from '../records/drop-damaged.ts';
import type { ListIn, OwnerKind, ReadIn, WriteIn } from '../records/record-store.ts';
import { type ChangeOf, changedFields, changeOf } from './changed-fields.ts';
import { asSpelled, withSpellings } from './policy-spellings.ts';
import {
  type MergeOptions,
  type NamedRecordsOptions,
  type NameForm,
  type NoFields,
  type OtherOptions,
  type PutFace,
  type PutOptions,
  type PutOutsideOptions,
} from './record-options.ts';
import { withSteeringFields } from './setting-fields.ts';

const defaultNames: NameForm = { isName, check: (input) => checkName(input, 'name') };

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

  /** For hooks, which get the bytes of a record. */
  decode(bytes: Uint8Array): Stored {
    return decodeRecord<Stored>(bytes);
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

  /** Deletes the record that a request deletes, or replaces as a whole, if `mayDropDamaged` allows it. @returns warnings */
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
    const { changed, warnings: warningsFor = options.warns && (() => []) } = options;
    const { request, answers } = this.#options;
    const response: MessageSpec = answers?.put ?? {
      revision,
      ...options.responseFields,
      ...(warningsFor && { warnings: options.responseFields?.['warnings'] ?? warnings }),
    };
    return defineOperation({
      ...this.putFace(options),
      request: { ...request, ...options.requestFields } as MessageSpec,
      response,
      run: {
        kind: 'write',
        handle: async (c, payload: Payload) => {
          const name = this.spelled(this.#nameIn(payload));
          if (c.isRepair === true) await this.dropDamaged(c, payload);
          const before = options.ignoresStored ? undefined : this.read(this.#in(c), name);
          const input = payload as MessageOf<Input>;
          const noted: string[] = [];
          const record = await changed(c, input, before, name, (notes) => noted.push(...notes));
          this.write(this.#in(c), name, withSpellings(c, payload, before, record));
          const answer = options.answer?.(c, record, name) ?? {};
          if (warningsFor === undefined) return answer;
          return {
            ...answer,
            warnings: [...(await warningsFor(c, record, name, input)), ...noted],
          };
        },
      },
    });
  }

  /** Like `put`, but fields that a request omits keep their values, or get their defaults in a new record. */
  merge<const Fields extends MessageSpec, const More extends MessageSpec = NoFields>(
    options: MergeOptions<Stored, Fields, More>,
  ): Operation {
    const { fields, defaults, checked } = options;
    return this.put({
      ...options,
      requestFields: { ...changeOf(fields), ...options.moreFields } as ChangeOf<Fields> & More,
      changed(c, request, before, name, warn) {
        const wanted = changedFields<Fields>(fields, request, before, defaults);
        return checked(wanted, { c, request, before, name, warn });
      },
    });
  }

  /** Like `put`, for records that need a call to another server before they can be stored. */
  putOutside<const Input extends MessageSpec>(options: PutOutsideOptions<Input>): Operation {
    const { requestFields, put } = options;
    return defineOperation({
      ...this.putFace(options),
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
    const { readableFields: fields } = this.#options;
    return defineOperation({
      ...this.face('get'),
      http: this.#options.http,
      summary: summary ?? `Reads ${article(this.#noun)}`,
      capability: 'read',
      request: this.requestOf('get'),
      response: 'revision' in fields ? fields : { revision, ...fields },
      run: {
        kind: 'read',
        handle: (c, payload: Payload) => {
          const name = this.#nameIn(payload);
          return describe(asSpelled(this.require(this.#in(c), name)), c, this.#folded(name));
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
    checkVersion,
  }: OtherOptions<Stored>): Operation {
    const { path, answers } = this.#options;
    const isLoginRole = path.startsWith('auth/{mount}/') && this.#noun === 'role';
    const more = isLoginRole ? '; its tokens can no longer be renewed' : ', if it exists';
    const response: MessageSpec =
      answers?.delete ?? (missedBy === undefined ? { revision } : { revision, warnings });
    const operation = defineOperation({
      ...this.face('delete'),
      summary: summary ?? `Deletes ${article(this.#noun)}${more}`,
      capability: 'delete',
      request: this.requestOf('delete'),
      response,
      run: {
        kind: 'write',
        handle: async (c, payload: Payload) => {
          const name = this.#folded(this.#nameIn(payload));
          const refused = deleteRefusal(name) ?? this.#refusalToDelete(name);
          if (refused === undefined) await this.dropDamaged(c, payload);
          const record = this.read(this.#in(c), name);
          const { cas } = payload;
          if (refused === undefined && typeof cas === 'number')
            checkVersion?.(c, name, record, cas);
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
      ...this.face('list'),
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

  /** What every write of a whole record declares besides its messages and its handler. */
  putFace(options: PutFace) {
    const {
      type,
      request,
      http,
      onlyName,
      isCreatedByEither = false,
      setting = {},
    } = this.#options;
    // For the vault's own records and a mount's only one, `update` is enough to create it.
    const { needsCreate = 'mount' in request && onlyName === undefined } = options;
    const stored = (c: object, payload: Payload) => this.read(this.#in(c), this.#nameIn(payload));
    return {
      ...this.face('put'),
      ...(options.name && { name: `${type}.${options.name}` }),
      ...(options.needsSudo && { needsSudo: options.needsSudo }),
      ...(options.consent && { consent: options.consent }),
      http: options.http ?? http,
      summary: options.summary,
      setting: setting
        ? {
            stored,
            record: {
              kind: this.#kind(),
              noun: this.#noun,
              only: onlyName,
              defaults: onlyName === undefined ? undefined : options.defaults,
            },
            checkName: (name: string) => this.spelled(name),
            builtIn: [...this.#builtIn.keys()],
            defaults: options.defaults ?? {},
            ...setting,
            ...options.setting,
          }
        : undefined,
      capability: needsCreate ? 'create-or-update' : 'update',
      addsData: options.addsData ?? (needsCreate || onlyName === undefined),
      isCreatedByEither,
      exists: (storage: StorageView, mount: MountRef, payload: Payload, namespace: NamespaceRef) =>
        unlessDamaged(() =>
          this.read(this.#in({ storage, mount, namespace }), this.#nameIn(payload)),
        ) !== undefined,
    } as const;
  }

  protected face(step: 'put' | 'get' | 'delete' | 'list') {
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
    const sudo = this.#options.needsSudo && { needsSudo: () => true };
    return { name, pathTemplate: path, alsoAt: others, rootNamespaceOnly, ...sudo, ...owner };
  }

  /** The deletion of a setting takes `cas`. So does its read if the protocol has one named message for both. */
  protected requestOf(step: 'get' | 'delete'): MessageSpec {
    const { request, setting } = this.#options;
    const hasCas = setting !== false && (step === 'delete' || nameOfMessage(request) !== undefined);
    return hasCas ? withSteeringFields(request) : request;
  }

  /** The number of the kind of its records, which is the same in every mount and namespace. */
  #kind(): number | undefined {
    const mount = { area: (kind: number) => ({ kind }) };
    const anywhere = this.#in({ mount, namespace: { uuid: ROOT_NAMESPACE } });
    const location = this.#options.store.locate?.(anywhere, '');
    return location?.path.length === 1 ? location.area.kind : undefined;
  }

  /** The cast is safe, because handlers have both a namespace and a mount. */
  #in(c: object): WriteIn<Owner> {
    return c as WriteIn<Owner>;
  }

  #nameIn(request: Payload): string {
    return this.#options.onlyName ?? String(request[this.#field]);
  }

  #folded(name: string): string {
    return this.#options.request[this.#field]?.folded?.(name) ?? name;
  }
}

function asStored<Stored extends object>(record: Stored): object {
  return record;
}

/** Selects the fields of a record that a message declares. */
export function only(spec: MessageSpec, fields: object): object {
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
