// What a write that waits for approval would change, in either KV engine. Stored data comes only from `visibleVersion`,
// so no row depends on a value that the caller may not read.
import { inTurns, parseExactly, utf8Text } from '../../../lib/index.ts';
import {
  isProtected,
  type MessageOf,
  mountAt,
  type PendingChange,
  type PendingRequest,
  type ReadContext,
  type SecretRef,
} from '../../../vault/index.ts';
import { comparableText } from './comparable-text.ts';
import { byText, SECRETS_A_TURN } from './environments/environment.ts';
import type { promoteRequest, undoRequest } from './environments/messages.ts';
import { checkData, type VisibleFields, visibleVersion } from './guarded/index.ts';
import { WHOLE } from './links/declaration.ts';
import { fieldsOf, mergePatch, objectOf } from './merge-patch.ts';
import type { linkedPutRequest, putRequest, rollbackRequest } from './messages.ts';

type Fields = VisibleFields['fields'];
type Write = MessageOf<typeof putRequest> & Partial<MessageOf<typeof linkedPutRequest>>;

/** The secrets as the caller sees them. Paths begin with their mount. */
interface View {
  readonly isParticipant: boolean;
  readonly isProtected: boolean;
  mayRead(path: string): boolean;
  read(path: string, version?: number | 'previous'): VisibleFields | undefined;
}

export async function* pendingChanges(
  c: ReadContext,
  request: PendingRequest,
): AsyncGenerator<PendingChange> {
  if (!/^kv1?\./.test(request.operation)) return;
  for await (const change of changesIn(viewOf(c, request), request))
    yield request.withValues ? change : { ...change, before: '', after: '' };
}

function viewOf(c: ReadContext, { namespace, withValues, isParticipant }: PendingRequest): View {
  const find = (path: string): SecretRef | undefined => {
    const found = mountAt(c.storage, namespace.uuid, path.replace(/^\//, ''));
    if (found === undefined || found.path === '' || path.endsWith('/')) return undefined;
    return ['kv', 'kv1'].includes(found.mount.type) ? { ...found, namespace } : undefined;
  };
  return {
    isParticipant,
    isProtected: isProtected(c.storage),
    mayRead(path) {
      const secret = find(path);
      return secret !== undefined && c.secrets.may(secret);
    },
    read(path, version) {
      const secret = find(path);
      return (
        secret && visibleVersion(c, secret, version ?? 'current', withValues ? 'read' : 'inspect')
      );
    },
  };
}

/** The casts are safe, because the request was checked against its declaration when it was submitted. */
async function* changesIn(
  view: View,
  { operation, payload }: PendingRequest,
): AsyncGenerator<PendingChange> {
  const path = `${String(payload['mount'])}/${String(payload['path'])}`;
  const [, verb] = operation.split('.');
  switch (verb) {
    case 'put':
    case 'patch':
      return yield* written(view, path, verb, payload as Write);
    case 'rollback':
      return yield* restored(view, path, payload as MessageOf<typeof rollbackRequest>);
    case 'promote':
      return yield* promoted(view, path, payload as MessageOf<typeof promoteRequest>);
    case 'undoPromotion':
      return yield* undone(view, path, payload as MessageOf<typeof undoRequest>);
    case 'copy':
    case 'move': {
      const to = String(payload['to']);
      yield { path: to, action: `${verb} from ${path}` };
      const source = view.read(path);
      for (const [field, link] of source?.links ?? []) yield linked(to, field, link, true);
      return yield* compared(to, new Map(), source?.fields ?? new Map());
    }
    case 'delete':
      return yield { path, action: 'delete' };
    case 'deleteMetadata':
      return yield { path, action: 'erase with all versions' };
    case 'deleteVersions':
    case 'undelete':
    case 'destroy':
      return yield {
        path,
        action: `${verb.replace('Versions', '')} version ${String(payload['versions'])}`,
      };
    default:
      return;
  }
}

function* written(
  view: View,
  path: string,
  how: 'put' | 'patch',
  request: Write,
): Generator<PendingChange> {
  const present = view.read(path);
  if (present === undefined && how === 'put') yield { path, action: 'replace all fields' };
  if (present === undefined && !view.isParticipant) return;
  checkData(request.data);
  const isReader = view.mayRead(path);
  const sent = fieldsOf(utf8Text(request.data));
  const links = new Map(Object.entries(request.links ?? {}));
  const endsLinks = how === 'put' && (request.replaceLinks === true || !view.isProtected);
  const isReplaced = (field: string) =>
    endsLinks || (how === 'put' && !present?.links.has(field) && !present?.inherited?.has(field));
  const before = new Map(
    [...(present?.fields ?? [])].filter(([field]) => isReplaced(field) || sent.has(field)),
  );
  const after = new Map<string, string | undefined>();
  for (const [field, value] of sent) {
    // The value of a linked field is in another secret, so it is not compared.
    if (present?.links.has(field) || present?.inherited?.has(field)) before.set(field, undefined);
    const next = how === 'put' ? value : patched(before.get(field), value);
    if (next !== undefined) after.set(field, isReader ? next : undefined);
    else if (present === undefined) yield { path, field, action: 'remove' };
  }
  yield* compared(path, present && before, after);
  if (request.replaceLinks === true) yield { path, action: 'replace all links' };
  const stays = (field: string) =>
    field === WHOLE
      ? [...sent.keys()].some((name) => present?.inherited?.has(name))
      : sent.has(field);
  for (const field of endsLinks ? (present?.links.keys() ?? []) : [])
    if (!stays(field) && !links.has(field)) links.set(field, '');
  for (const [field, link] of links) yield linked(path, field, link, isReader);
}

/** The value of a field after a merge patch; undefined if the patch removes it. */
function patched(present: string | undefined, patch: string): string | undefined {
  const wrapped = (value: string) => objectOf(new Map([['field', value]]));
  return fieldsOf(mergePatch(wrapped(present ?? 'null'), wrapped(patch))).get('field');
}

function linked(path: string, field: string, link: string, isReader: boolean): PendingChange {
  if (link === '') return { path, field, action: 'unlink' };
  return { path, field, action: 'link', after: isReader ? JSON.stringify(link) : '' };
}

function* restored(
  view: View,
  path: string,
  request: Partial<MessageOf<typeof rollbackRequest>>,
): Generator<PendingChange> {
  const version = request.version || 'previous';
  yield {
    path,
    action: version === 'previous' ? 'restore the previous version' : `restore version ${version}`,
  };
  const before = view.read(path);
  const after = view.read(path, version);
  if (before === undefined || after === undefined) return;
  const stays = (link: string) =>
    view.isProtected && !request.replaceLinks && before.links.has(link) && !after.links.has(link);
  const changing = (fields: Fields) =>
    new Map([...fields].filter(([field]) => !stays(before.inherited?.has(field) ? WHOLE : field)));
  yield* compared(path, changing(before.fields), changing(after.fields));
  for (const field of new Set([...before.links.keys(), ...after.links.keys()]))
    if (before.links.get(field) !== after.links.get(field) && !stays(field))
      yield linked(path, field, after.links.get(field) ?? '', true);
}

async function* promoted(
  view: View,
  target: string,
  { from, secrets }: MessageOf<typeof promoteRequest>,
): AsyncGenerator<PendingChange> {
  for await (const some of inTurns(secrets, SECRETS_A_TURN))
    for (const { name, fields, fromVersion, toVersion } of some) {
      const path = inside(target, name);
      const source = view.read(from + name, fromVersion);
      const present = view.read(path, toVersion);
      yield { path, action: `promote from ${from}${name}` };
      for (const { name: field, action } of fields) {
        const before = present?.fields.get(field) ?? '';
        const after = source?.fields.get(field) ?? '';
        const replacing = before === '' || after === '' ? 'set' : 'change';
        // A promotion is refused if its actions are not true.
        yield {
          path,
          field,
          action: action === 'add' || action === 'remove' ? action : replacing,
          before,
          after,
        };
      }
    }
}

async function* undone(
  view: View,
  target: string,
  { secrets }: MessageOf<typeof undoRequest>,
): AsyncGenerator<PendingChange> {
  for await (const some of inTurns(secrets, SECRETS_A_TURN))
    for (const { name, version } of some)
      if (version === 1) yield { path: inside(target, name), action: 'delete' };
      else
        yield* restored(view, inside(target, name), { version: version - 1, replaceLinks: true });
}

function inside(target: string, name: string): string {
  return name === '' || target.endsWith('/') ? target + name : `${target}/${name}`;
}

/** Yields the fields that may differ. @param present undefined if the caller may not see which fields exist. */
function* compared(
  path: string,
  present: Fields | undefined,
  next: Fields,
): Generator<PendingChange> {
  for (const field of [...new Set([...(present?.keys() ?? []), ...next.keys()])].sort(byText)) {
    const before = present?.get(field) ?? '';
    const after = next.get(field) ?? '';
    const row = { path, field, before, after };
    if (!next.has(field)) yield { ...row, action: 'remove' };
    else if (present?.has(field) === false) yield { ...row, action: 'add' };
    else if (before === '' || after === '') yield { ...row, action: 'set' };
    else if (comparableText(parseExactly(before)) !== comparableText(parseExactly(after)))
      yield { ...row, action: 'change' };
  }
}
