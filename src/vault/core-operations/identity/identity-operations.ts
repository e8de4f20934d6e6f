import type { Uuid } from '../../../barrier/index.ts';
import type { Payload } from '../../../lib/index.ts';
import {
  type AliasRecord,
  type IdentityKind,
  identityArea,
} from '../../identity/identity-records.ts';
import { foldedName } from '../../identity/names.ts';
import type { MessageOf } from '../../plugin/messages/message.ts';
import { pageOfItems } from '../../plugin/messages/page-of-items.ts';
import type { ReadContext, WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec, OperationFace } from '../../plugin/operations/operation.ts';
import type { RequestScope } from '../../plugin/operations/other-paths.ts';
import { text } from '../../plugin/operations/path-template.ts';
import { type Setting } from '../../plugin/settings/setting.ts';
import type { StorageView } from '../../storage/storage.ts';
import * as messages from './identity-messages.ts';
import { namesInRules, notFound } from './identity-settings.ts';

interface IdentityRecord {
  readonly id: string;
  readonly name: string;
}

/** Entities or groups. They have a permanent id, and a name that can change. */
interface IdentityRecords<Stored extends IdentityRecord, Request extends MessageSpec> {
  /** The kind of record, such as "Entity", and its plural, for the names of the operations. */
  readonly what: string;
  readonly all: string;
  /** The path in policies. */
  readonly path: string;
  readonly summaries: Readonly<Record<'put' | 'get' | 'delete' | 'list', string>>;
  readonly request: Request;
  /** The response to a write. */
  readonly writeResponse: MessageSpec;
  readonly readResponse: MessageSpec;
  readonly setting?: Setting;
  /** The kinds of their records by id and by name. */
  readonly kinds: readonly [byId: IdentityKind, byName: IdentityKind];
  idOfName(storage: StorageView, namespace: Uuid, name: string): string | undefined;
  read(storage: StorageView, namespace: Uuid, id: string): Stored | undefined;
  /** @param isInPath whether the request's path names the record. */
  put(c: WriteContext, request: MessageOf<Request>, isInPath: boolean): object | Promise<object>;
  describe(c: ReadContext, stored: Stored): object | Promise<object>;
  drop(c: WriteContext, stored: Stored, request: IdentityRecord): void | Promise<void>;
  /** A record's aliases in auth methods. */
  aliasesOf(stored: Stored): readonly Pick<AliasRecord, 'id' | 'name' | 'mount'>[];
  groupsOf(stored: Stored): readonly string[];
  /** Further fields for lists. */
  listed?(stored: Stored): object;
}

export function identityOperations<
  Stored extends IdentityRecord,
  const Request extends MessageSpec,
>(of: IdentityRecords<Stored, Request>): readonly Operation[] {
  const { what, path, summaries, kinds } = of;
  const find = (
    { storage, namespace: { uuid } }: Pick<ReadContext, 'storage' | 'namespace'>,
    request: IdentityRecord,
  ) => {
    const id = request.id === '' ? of.idOfName(storage, uuid, request.name) : request.id;
    return id === undefined ? undefined : of.read(storage, uuid, id);
  };
  const namedBy = messages.namedBy(path);
  const knownAs = (request: Payload, { storage, namespace }: RequestScope) => {
    const { id, name } = { id: String(request['id']), name: String(request['name']) };
    const found = id + name === '' ? undefined : find({ storage, namespace }, { id, name });
    const names = [name, found?.name ?? ''].flatMap(namesInRules).filter((one) => one !== name);
    return { id: found?.id ?? null, name: names.length === 0 ? null : names };
  };
  const at = { pathTemplate: namedBy.id, namedBy, knownAs } as const;
  const setting: Setting = {
    ...of.setting,
    referredBy: 'id',
    readBy: `identity.get${what}`,
    listedBy: `identity.list${of.all}`,
    deletedBy: `identity.delete${what}`,
    alsoChangedBy: [`identity.put${what}`, `identity.put${what}ById`],
    transient: ['id'],
    renamed: {
      idOf: (c, { name }) => of.idOfName(c.storage, c.namespace.uuid, text(name)),
      pathsOf(c, id) {
        const found = find(c, { id, name: '' });
        const names = found ? namesInRules(found.name) : [];
        return [`${path}/id/${id}`, ...names.map((name) => `${path}/name/${name}`)];
      },
    },
    ties(c, { name }) {
      const found = find(c, { id: '', name: text(name) });
      if (found === undefined) return undefined;
      const aliases = of.aliasesOf(found).map((one) => [one.mount.accessor, one.name] as const);
      return { id: found.id, groupIds: of.groupsOf(found), aliases: Object.fromEntries(aliases) };
    },
    targetOf(c, request, response) {
      const id = text(response?.['id'] ?? request['id']);
      const name = text(request['name']).trim();
      const found = id + name === '' ? undefined : find(c, { id, name });
      return found && { id: '', name: found.name };
    },
  };
  const put = (
    name: string,
    face: Pick<OperationFace, 'pathTemplate' | 'namedBy'> & { readonly setting?: Setting },
    about: string,
  ) =>
    defineOperation({
      name,
      summary: `${summaries.put}${about}`,
      ...face,
      alsoAt: [path, namedBy.id, namedBy.name],
      knownAs,
      capability: 'update',
      addsData: true,
      http: { responseForm: 'if-new' },
      request: of.request as MessageSpec,
      response: of.writeResponse,
      run: {
        kind: 'write',
        handle: (c, request: Payload) =>
          of.put(c, request as MessageOf<Request>, face.namedBy !== undefined),
      },
    });
  return [
    // The same operation has three paths, because policies may allow one and not the other. A request by id can change
    // the name.
    put(`identity.put${what}`, { pathTemplate: path }, ''),
    put(
      `identity.put${what}ById`,
      { pathTemplate: namedBy.id, namedBy: { id: namedBy.id } },
      ', by its id',
    ),
    put(
      `identity.put${what}ByName`,
      { pathTemplate: namedBy.name, namedBy, setting },
      ', by its name',
    ),
    defineOperation({
      name: `identity.get${what}`,
      summary: summaries.get,
      ...at,
      capability: 'read',
      request: messages.named,
      response: of.readResponse,
      run: {
        kind: 'read',
        handle(c, request) {
          const found = find(c, request);
          if (found === undefined) throw notFound();
          return of.describe(c, found);
        },
      },
    }),
    defineOperation({
      name: `identity.delete${what}`,
      summary: summaries.delete,
      ...at,
      capability: 'delete',
      request: messages.named,
      response: messages.change,
      run: {
        kind: 'write',
        async handle(c, request) {
          const found = find(c, request);
          if (found !== undefined) await of.drop(c, found, request);
          return {};
        },
      },
    }),
    defineOperation({
      name: `identity.list${of.all}`,
      summary: summaries.list,
      pathTemplate: `${path}/id`,
      policyPath: ({ byName }) => `${path}/${byName ? 'name' : 'id'}`,
      alsoAt: [`${path}/name`],
      capability: 'list',
      request: messages.listRequest,
      response: messages.listResponse,
      run: {
        kind: 'read',
        handle({ storage, namespace: { uuid } }, request) {
          const { byName } = request;
          const page = byName ? { ...request, after: foldedName(request.after) } : request;
          return pageOfItems(storage, identityArea(uuid, kinds[byName ? 1 : 0]), page, (key) => {
            const id = byName ? of.idOfName(storage, uuid, key) : key;
            const found = id === undefined ? undefined : of.read(storage, uuid, id);
            // An entity that was merged into another isn't listed.
            if (found === undefined || found.id !== id) return undefined;
            const item = messages.listedItem(byName ? found.name : key, found, of.aliasesOf(found));
            return { ...item, ...of.listed?.(found) };
          });
        },
      },
    }),
  ];
}
