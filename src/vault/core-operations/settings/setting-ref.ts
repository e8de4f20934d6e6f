import { invariant, type Payload, StrongroomError } from '../../../lib/index.ts';
import { checkMessage } from '../../plugin/messages/message.ts';
import type { ReadContext } from '../../plugin/operations/contexts.ts';
import { NEEDS_WRITE } from '../../plugin/operations/operation-run.ts';
import { templateParts, templatesOf } from '../../plugin/operations/path-template.ts';
import { mountField, type SettingKind, valuesOf } from '../../plugin/settings/setting-kinds.ts';
import type { MountOfPath } from '../../records/mount-record.ts';

/** One setting, which need not exist. */
export interface SettingRef {
  readonly kind: SettingKind;
  /** The request that reads it. */
  readonly target: Payload;
  /** See `Setting.renamed`. */
  readonly id?: string | undefined;
}

export function pathOf({ kind, target }: SettingRef): string {
  return kind.get.policyPath(target);
}

/** The setting that a request names, in the one spelling under which its history is stored. */
export async function settingOf(
  c: ReadContext,
  kind: SettingKind,
  request: Payload,
  response?: Payload,
): Promise<SettingRef | undefined> {
  const { declared, get } = kind;
  const named = declared.targetOf ? await declared.targetOf(c, request, response) : request;
  if (named === undefined) return undefined;
  const fields = [...pathsOf(kind).flatMap(fieldsIn), ...(declared.alsoNamedBy ?? [])];
  const target = Object.fromEntries(fields.map((name) => [name, named[name]]));
  return { kind, target: checkMessage(get.request, target), id: declared.renamed?.idOf(c, target) };
}

/** The setting that is read at a path. If several templates fit, the one with the most fixed text counts. */
export function settingAt(
  kinds: readonly SettingKind[],
  path: string,
  mount: MountOfPath | undefined,
): SettingRef | undefined {
  const fixedLength = (template: string) => template.replace(/\{\w+\}/g, '').length;
  const candidates = kinds
    .filter(({ get }) => get.engine === mount?.type)
    .flatMap((kind) => pathsOf(kind).map((template) => ({ kind, template })))
    .sort((a, b) => fixedLength(b.template) - fixedLength(a.template));
  const below = path.slice(mount?.mount.length ?? 0);
  for (const { kind, template } of candidates) {
    if (mount && template.startsWith('auth/') !== path.startsWith('auth/')) continue;
    const pattern = template.replace(/^.*\{mount\}/, mount ? '' : '$&');
    const match = RegExp(`^${pattern.replace(/\{(\w+)\}/g, '(?<$1>.+?)')}$`).exec(below);
    if (match === null) continue;
    const target = { ...match.groups, ...(mount && mountField(mount.mount)) };
    return { kind, target: checkMessage(kind.get.request, target) };
  }
  return undefined;
}

/** Reads the values of a setting; undefined if it doesn't exist. @throws StrongroomError */
export async function readValues(
  c: ReadContext,
  { kind, target }: SettingRef,
): Promise<Payload | undefined> {
  const { run, name } = kind.get;
  invariant(run.kind === 'read', 'A setting has a read', { name });
  try {
    // Some reads also answer for a setting that is missing or being deleted.
    if (kind.declared.targetOf && !(await kind.declared.targetOf(c, target))) return undefined;
    const response = await (kind.declared.read?.(c, target) ?? run.handle(c, target));
    const isAbsent = response === NEEDS_WRITE || Object.keys(response).length === 0;
    return isAbsent ? undefined : valuesOf(kind, response);
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    // Some reads report a missing record with status 400, as Vault does.
    if (error.traits.grpc === 'NOT_FOUND' || error.code === 'request.invalid') return undefined;
    throw error;
  }
}

/** The fields of the setting's write that name it. */
export function namingFields({ kind, target }: SettingRef): Payload {
  return Object.fromEntries(fieldsIn(kind.put.pathTemplate).map((name) => [name, target[name]]));
}

/** A read that is also the list has the folder as its template. */
function pathsOf({ get, list, put }: SettingKind): readonly string[] {
  return templatesOf(get === list ? put : get);
}

function fieldsIn(template: string): readonly string[] {
  return templateParts(template).filter((_, at) => at % 2 === 1);
}
