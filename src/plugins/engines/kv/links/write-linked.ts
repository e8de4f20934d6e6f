import { isDeepStrictEqual } from 'node:util';
import { namedSome, StrongroomError, utf8Bytes, utf8Text } from '../../../../lib/index.ts';
import {
  DAMAGED,
  isProtected,
  type SecretContext,
  unlessDamaged,
  type WriteContext,
} from '../../../../vault/index.ts';
import { fieldsOf, mergePatch, objectOf } from '../merge-patch.ts';
import { rotations } from '../rotation/rotation-records.ts';
import { Secret } from '../secret.ts';
import { type Links, NO_LINKS, type VersionContent } from '../version-content.ts';
import { checkLinks, WHOLE } from './declaration.ts';
import { PLAIN_READ } from './permissions.ts';
import { declarationOf, Resolution } from './resolve.ts';
import { type OpenVersion, openVersion, Sources } from './sources.ts';

export interface LinkedWrite {
  readonly path: string;
  readonly data: Uint8Array;
  /** Declarations by field; "" ends a link. */
  readonly links: Readonly<Record<string, string>>;
  /** Whether `data` and `links` are stored as they are, whatever was linked before. */
  readonly replaceLinks?: boolean;
}

export interface WrittenContent extends VersionContent {
  /** The links that the request ends by name, which needs no warning. */
  readonly unlinked?: readonly string[];
  readonly warning?: string;
}

export function hasLinks({ links }: Pick<LinkedWrite, 'links'>): boolean {
  return Object.keys(links).length > 0;
}

/**
 * Decides what a put or patch stores. Vault's clients know nothing of links: they read a secret, change a field and
 * write everything back. So a linked field that is written with the value that it has stays linked, and another value
 * is refused. Otherwise such a client would turn each link into a copy that is never updated.
 *
 * @param present the current version, if it can be read.
 * @throws StrongroomError `kv.field-is-linked`, `kv.link-not-allowed`, `kv.link-broken`, `auth.permission-denied`
 */
export function contentToWrite(
  c: WriteContext,
  how: 'put' | 'patch',
  request: LinkedWrite,
  present: VersionContent | undefined,
): WrittenContent {
  const { path } = request;
  const named: Links = new Map(Object.entries(request.links));
  const location = { mount: c.mount, path };
  // A link can show one field under the name of another, so it is only for callers who may read them all.
  if ([...named.values()].some((text) => text !== '')) c.secrets.require(location, PLAIN_READ);
  const isReader = c.secrets.may(location, PLAIN_READ);
  const sources = new Sources(c);
  const before =
    present === undefined || request.replaceLinks === true
      ? { path, own: new Map<string, string>(), links: NO_LINKS }
      : openVersion(path, present);
  const resolved = new Resolution(sources, before);
  const sent = fieldsOf(utf8Text(request.data));
  // Values are compared only for a caller who may read them, because the result would confirm a guess.
  const values = isReader ? resolved.values : undefined;
  const inherited = [...resolved.values.keys()].filter((name) => !declarationOf(before, name));
  const write = { how, before, named, sent, values, inherited };
  const omitted = [...before.links.keys()].filter(
    (field) => !named.has(field) && !isSent(write, field),
  );
  const isRetained = how === 'put' && omitted.length > 0 && isProtected(c.storage);
  // A writer who may not read the secret must not combine a linked password with a host of their choice.
  if (isRetained && !isReader) throw fieldIsLinked(omitted[0] ?? WHOLE);
  const links = linksAfter(write, isRetained ? [] : omitted);
  checkLinks(path, links);
  const changes = ownChanges(write, links);
  const own =
    how === 'put' ? changes : fieldsOf(mergePatch(objectOf(before.own), objectOf(changes)));
  for (const field of links.keys()) if (field !== WHOLE) own.delete(field);
  const after = { path, own, links };
  if (how === 'patch' && isNew(write, WHOLE)) dropCopies(sources, after, write);
  requireResolved(c, sources, after, (field, kind) => {
    if (isNew(write, field)) return true;
    // A link that is already broken doesn't block other changes, and sizes would reveal the length of a value.
    return !resolved.problems.has(field) && (isReader || kind !== 'too-large');
  });
  const unlinked = [...named.keys()].filter((field) => !links.has(field));
  const content = { data: utf8Bytes(objectOf(own)), links, unlinked };
  return isRetained ? { ...content, warning: retainedWarning(omitted) } : content;
}

/**
 * Decides what a rollback or restore stores: the old version, with the working links that the secret has got since.
 * As in a put, a caller who may not read the secret gets a refusal instead.
 */
export function withPresentLinks(
  c: SecretContext,
  path: string,
  old: VersionContent,
): WrittenContent & { readonly refusal?: StrongroomError } {
  const secret = new Secret(c.storage, c.mount, path);
  const present = unlessDamaged(() => secret.linked(secret.record(), c.nowMs));
  if (present === undefined || present === DAMAGED || !isProtected(c.storage)) return old;
  const newer = [...present.links.keys()].filter((field) => !old.links.has(field));
  if (newer[0] !== undefined && !c.secrets.may({ mount: c.mount, path }, PLAIN_READ))
    return { ...old, refusal: fieldIsLinked(newer[0]) };
  const { values, problems } = new Resolution(new Sources(c), openVersion(path, present));
  const staying = newer.filter((field) => !problems.has(field));
  if (staying.length === 0) return old;
  // The old version may have copies, which would hide the linked values.
  const isLinked = (field: string) =>
    values.has(field) && staying.includes(present.links.has(field) ? field : WHOLE);
  const own = [...openVersion(path, old).own].filter(([field]) => !isLinked(field));
  return {
    data: utf8Bytes(objectOf(new Map(own))),
    links: new Map([
      ...old.links,
      ...[...present.links].filter(([field]) => staying.includes(field)),
    ]),
    warning: retainedWarning(staying),
  };
}

/**
 * Rejects a version whose links would not work, or would hide a field that a rotation changes.
 * @param counts whether a problem is a reason to refuse.
 */
export function requireResolved(
  c: Pick<WriteContext, 'storage' | 'mount'>,
  sources: Sources,
  version: OpenVersion,
  counts: (field: string, kind: string) => boolean = () => true,
): void {
  const resolution = new Resolution(sources, version);
  for (const [field, problem] of resolution.problems)
    if (counts(field, problem.kind)) throw problem.toError('write the secret', field, true);
  const rotation = rotations.read(c, version.path);
  const rotated = [...(rotation?.fields ?? []), ...(rotation?.hookFields ?? [])];
  requireUnlinked(resolution, rotated);
}

/** Rejects the rotation of a linked field. @throws StrongroomError `kv.field-is-linked` */
export function requireUnlinked(
  { values, problems }: Resolution,
  rotated: readonly string[],
): void {
  const field = rotated.find((name) => values.has(name) || problems.has(name));
  if (field === undefined) return;
  throw new StrongroomError(
    'kv.field-is-linked',
    `The field ${JSON.stringify(field)} cannot be both linked and rotated: rotate its source instead`,
  );
}

interface Write {
  readonly how: 'put' | 'patch';
  readonly before: OpenVersion;
  /** The links that the request names. */
  readonly named: Links;
  /** The fields of the request's data. */
  readonly sent: ReadonlyMap<string, string>;
  /** The fields that the secret has only through its link to a whole secret. */
  readonly inherited: readonly string[];
  /** The present values of linked fields; undefined if the caller may not read them. */
  readonly values: ReadonlyMap<string, string> | undefined;
}

function isNew({ named, before }: Write, field: string): boolean {
  const text = named.get(field) ?? '';
  return text !== '' && text !== before.links.get(field);
}

/** Whether the data asks for a linked field: a put has it, or a patch doesn't remove it. */
function isSent({ how, sent, inherited }: Write, field: string): boolean {
  if (how === 'patch') return field === WHOLE || sent.get(field) !== 'null';
  return field === WHOLE ? inherited.some((name) => sent.has(name)) : sent.has(field);
}

function linksAfter({ before, named }: Write, ended: readonly string[]): Links {
  const links = new Map([...before.links].filter(([field]) => !ended.includes(field)));
  for (const [field, text] of named)
    if (text === '') links.delete(field);
    else links.set(field, text);
  return links;
}

/** The fields of the request that the secret stores itself. @throws StrongroomError `kv.field-is-linked` */
function ownChanges(write: Write, links: Links): Map<string, string> {
  const { how, named, sent, values } = write;
  const inherited = new Set(links.has(WHOLE) ? write.inherited : []);
  const changes = new Map<string, string>();
  for (const [field, value] of sent) {
    const isLinked =
      declarationOf({ links }, field) !== undefined || (inherited.has(field) && !named.has(field));
    if (!isLinked) changes.set(field, value);
    else if (!isNew(write, field) && !isSame(value, values?.get(field))) throw fieldIsLinked(field);
  }
  if (how === 'put' && !named.has(WHOLE) && isSent(write, WHOLE)) {
    const omitted = [...inherited].find((field) => !sent.has(field) && !named.has(field));
    if (omitted !== undefined) throw fieldIsLinked(omitted);
  }
  return changes;
}

/** Removes the own fields that a new link to a whole secret provides, except those that the same request sets. */
function dropCopies(
  sources: Sources,
  { path, own, links }: OpenVersion & { readonly own: Map<string, string> },
  { sent }: Write,
): void {
  const whole = new Map([...links].filter(([field]) => field === WHOLE));
  const { values } = new Resolution(sources, { path, own: new Map(), links: whole });
  for (const field of values.keys()) if (!sent.has(field)) own.delete(field);
}

/** Compares JSON values, because clients write the same one with other escapes, or its members in another order. */
function isSame(sent: string, present: string | undefined): boolean {
  return present !== undefined && isDeepStrictEqual(JSON.parse(sent), JSON.parse(present));
}

function fieldIsLinked(field: string): StrongroomError {
  return new StrongroomError(
    'kv.field-is-linked',
    `Cannot write the secret: the field ${JSON.stringify(field)} is linked; change it at its source, or end the link with "strongroom kv unlink"`,
  );
}

function retainedWarning(fields: readonly string[]): string {
  const names = namedSome(fields.map((name) => JSON.stringify(name)));
  return `Still linked, although this write omits them: ${names}. End a link with "strongroom kv unlink"`;
}
