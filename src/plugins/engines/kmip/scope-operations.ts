import { invalidRequest } from '../../../lib/index.ts';
import {
  defineOperation,
  longPageFields,
  type MessageOf,
  moreField,
  type Operation,
  pageOf,
  type ReadContext,
  revision,
  steeringFields,
} from '../../../vault/index.ts';
import {
  flag,
  mountField as mount,
  recordNames,
  texts,
  warningsField as warnings,
} from '../common-fields.ts';
import type { PrepareUse } from '../first-use.ts';
import { endings, find, kinds, missing, objects, requireScope, scopes } from './records.ts';

export const SCOPE_PATH = '{mount}/scope/{scope}';
export const inScope = {
  mount,
  scope: { type: 'string', max: 128, isName: true, about: 'The scope' },
} as const;

const uniqueNames = flag('Refuse a Name that another object of the same type has');

export const listing = {
  engine: 'kmip',
  capability: 'list',
  filtersNames: true,
  response: { revision, keys: texts('Sorted unless `anyOrder` is set'), more: moreField },
} as const;

export async function listNames(
  c: ReadContext,
  kind: number,
  folder: readonly string[],
  request: MessageOf<typeof longPageFields>,
) {
  const page = { ...pageOf(request), isShown: c.isShown };
  const checked = folder.map((name) => recordNames.check(name));
  const { names, more } = await c.storage.list(c.mount.area(kind), checked, page);
  return { keys: names, more };
}

export function scopeOperations(prepareUse: PrepareUse): readonly Operation[] {
  const atScope = { engine: 'kmip', pathTemplate: SCOPE_PATH, response: { revision } } as const;
  return [
    defineOperation({
      ...atScope,
      name: 'kmip.putScope',
      setting: {},
      summary: 'Creates or changes a scope, whose objects only its own clients can reach',
      capability: 'create-or-update',
      isCreatedByEither: true,
      exists: (storage, at, { scope }) => find(scopes, { storage, mount: at }, scope) !== undefined,
      request: { ...inScope, uniqueNames: { ...uniqueNames, optional: true, default: true } },
      response: { revision, warnings, isNew: { ...flag('Whether it was created'), httpName: [] } },
      http: { responseForm: 'nothing' },
      run: {
        kind: 'write',
        async handle(c, request) {
          const before = scopes.read(c, recordNames.check(request.scope));
          if (before === undefined) await prepareUse('kmip', c.signal);
          else if (request.uniqueNames === undefined) return {};
          const createdAtMs = before?.createdAtMs ?? c.nowMs;
          scopes.write(c, [request.scope], {
            createdAtMs,
            uniqueNames: request.uniqueNames ?? true,
          });
          return { isNew: before === undefined };
        },
      },
    }),
    defineOperation({
      ...atScope,
      name: 'kmip.getScope',
      summary: "Reads a scope's settings",
      capability: 'read',
      request: inScope,
      response: { revision, uniqueNames },
      run: {
        kind: 'read',
        handle: (c, { scope }) => ({ uniqueNames: requireScope(c, scope).uniqueNames === true }),
      },
    }),
    defineOperation({
      ...atScope,
      name: 'kmip.deleteScope',
      summary: 'Deletes a scope with its roles, credentials and objects; keys need `force`',
      capability: 'delete',
      request: { ...inScope, force: flag('Also destroy its objects'), ...steeringFields },
      run: {
        kind: 'write',
        async handle(c, { scope, force }) {
          if (find(scopes, c, scope) === undefined) return {};
          if (!force)
            for await (const [{ content }] of objects.walk(c, scope))
              if (content !== undefined)
                throw invalidRequest(
                  'Cannot delete the scope: it contains managed objects. Set "force" to destroy them',
                );
          scopes.delete(c, scope);
          endings.write(c, [scope], { atMs: c.nowMs });
          for (const kind of [kinds.role, kinds.credential, kinds.object, kinds.index])
            c.storage.deleteBelow(c.mount.area(kind), [scope]);
          return {};
        },
      },
    }),
    defineOperation({
      ...listing,
      name: 'kmip.listScopes',
      summary: 'Lists scopes',
      pathTemplate: '{mount}/scope',
      request: { mount, ...longPageFields },
      run: { kind: 'read', handle: (c, request) => listNames(c, kinds.scope, [], request) },
    }),
    defineOperation({
      ...listing,
      name: 'kmip.listObjects',
      summary: "Lists the ids of a scope's objects",
      pathTemplate: `${SCOPE_PATH}/object`,
      request: { ...inScope, ...longPageFields },
      run: {
        kind: 'read',
        handle: (c, request) => listNames(c, kinds.object, [request.scope], request),
      },
    }),
    defineOperation({
      name: 'kmip.getObject',
      summary: 'Describes an object, without its key material',
      engine: 'kmip',
      pathTemplate: `${SCOPE_PATH}/object/{id}`,
      capability: 'read',
      request: { ...inScope, id: { type: 'string', max: 128, isName: true, about: 'The object' } },
      response: {
        revision,
        uniqueIdentifier: { type: 'string', about: 'The id that clients use' },
        type: { type: 'string', about: 'Such as "SymmetricKey"' },
        state: { type: 'string', about: 'Such as "PreActive" or "Active"' },
        algorithm: {
          type: 'string',
          about: 'With its size, such as "aes256"; empty if it has none',
        },
        names: { ...texts('The names that clients have set'), sensitive: true },
        createdAtMs: { type: 'uint64', about: 'When it was created or registered' },
      },
      run: {
        kind: 'read',
        async handle(c, { scope, id }) {
          requireScope(c, scope);
          const stored = find(objects, c, scope, id) ?? missing('object');
          const { describeObject } = await import('./objects/describe-object.ts');
          const { endsAtMs: _, ...described } = describeObject(stored, c.nowMs);
          return described;
        },
      },
    }),
  ];
}
