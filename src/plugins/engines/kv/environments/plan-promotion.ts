import { createHash } from 'node:crypto';
import { type ReadContext } from '../../../../vault/index.ts';
import { comparableText } from '../comparable-text.ts';
import { ENVIRONMENT_FIELDS, isMisspeltMarksKey } from '../field-marks.ts';
import { MAX_VERSIONS_MAX } from '../guarded/index.ts';
import { WHOLE } from '../links/declaration.ts';
import { byText, type Environment } from './environment.ts';
import { accessTo, readFields, type SecretFields } from './read-fields.ts';

type Action = 'add' | 'change' | 'overwrite' | 'remove' | 'keep' | 'omit';

/** What promoting one secret would do. */
export interface Plan {
  readonly kind: 'planned';
  readonly source: SecretFields;
  readonly target: SecretFields;
  readonly fields: readonly { readonly name: string; readonly action: Action }[];
  readonly check: string;
  /** Whether the caller may not read the target. */
  readonly isBlind: boolean;
}

interface Blocked {
  readonly kind: 'blocked';
  readonly code: 'auth.permission-denied' | 'kv.promotion-blocked';
  readonly why: string;
}

/**
 * Plans the promotion of a secret, for the preview and again for the write.
 *
 * The caller must be able to read the source, so a promotion gives them nothing that they couldn't copy by hand. If they
 * may not read the target, the plan doesn't depend on the target's fields, so that they can't test a guess.
 */
export async function planPromotion(
  c: ReadContext,
  { from, to }: { readonly from: Environment; readonly to: Environment },
  name: string,
  { prune, isPreview }: { readonly prune: boolean; readonly isPreview: boolean },
): Promise<Plan | Blocked | { readonly kind: 'no-source' }> {
  if (accessTo(c, from, name) !== 'values') return denied('you may not read the source');
  const source = await readFields(c, from, name, isPreview ? 'compare' : 'copy');
  if (source.state !== 'present') return { kind: 'no-source' };
  const isBlind = accessTo(c, to, name) !== 'values';
  if (isBlind && !couldPatch(c, to, name))
    return denied('you may neither read nor patch the target');
  if (isBlind && prune) return denied('you may not read the target, which removing fields needs');
  const target = await readFields(c, to, name, isBlind ? 'retain' : 'compare');
  const names = new Set([...source.fields.keys(), ...(prune ? target.fields.keys() : [])]);
  const fields = [...names].sort(byText).flatMap((field) => {
    const action = actionFor(source, target, field, isBlind);
    return action === undefined ? [] : [{ name: field, action }];
  });
  const why = fields.some(isWrite)
    ? (misspeltMarks({ source, target }) ?? obstacleTo(source, target))
    : undefined;
  if (why !== undefined) return { kind: 'blocked', code: 'kv.promotion-blocked', why };
  return { kind: 'planned', source, target, fields, isBlind, check: checkOf(source, target) };
}

export function isWrite({ action }: { readonly action: string }): boolean {
  return action !== 'keep' && action !== 'omit';
}

/** Custom metadata may have any key, so a misspelt one is refused only here, where it would let a value through. */
function misspeltMarks(sides: Readonly<Record<string, SecretFields>>): string | undefined {
  for (const [side, { record }] of Object.entries(sides))
    if (Object.keys(record?.customMetadata ?? {}).some(isMisspeltMarksKey))
      return `a key in the custom metadata of the ${side} resembles "${ENVIRONMENT_FIELDS}", but protects no field: rename it`;
  return undefined;
}

function actionFor(
  source: SecretFields,
  target: SecretFields,
  field: string,
  isBlind: boolean,
): Action | undefined {
  const isOwn = source.owns(field) || target.owns(field);
  if (isBlind && target.state === 'present') return isOwn ? 'keep' : 'overwrite';
  if (!target.fields.has(field)) return isOwn ? 'omit' : 'add';
  if (isOwn) return 'keep';
  if (!source.fields.has(field)) return 'remove';
  const [theirs, ours] = [source, target].map(({ fields }) => comparableText(fields.get(field)));
  return theirs === ours ? undefined : 'change';
}

function obstacleTo(
  source: SecretFields,
  { state, record, links }: SecretFields,
): string | undefined {
  // Writing over a deleted version would silently lose the target's own fields.
  if (state === 'deleted') return 'the target is deleted; undelete it, or write a new version';
  if (links?.problems.has(WHOLE))
    return 'the target has a broken link to a whole secret; repair or end it';
  if (source.record?.isChanging === true || record?.isChanging === true)
    return 'a rotation is in progress; wait until it has finished';
  if ((record?.versions.length ?? 0) < MAX_VERSIONS_MAX) return undefined;
  return `the target has ${MAX_VERSIONS_MAX} versions, and a promotion erases none; lower its max_versions and write to it once`;
}

/**
 * Identifies what was previewed. Version numbers aren't enough, because they start again when a secret is erased and
 * created again, for example after a promotion was approved. The target's values must never be part of this.
 */
function checkOf(source: SecretFields, target: SecretFields): string {
  const versions = [source, target].map(({ record }) => {
    const current = record?.versions.at(-1);
    return [current?.version ?? 0, current?.createdAtMs ?? 0];
  });
  return createHash('sha256')
    .update(comparableText([versions, [...source.fields]]))
    .digest('base64url');
}

/** Without the right to read a secret, only `patch` allows changing some fields and retaining the others. */
function couldPatch(c: ReadContext, { mount, path }: Environment, name: string): boolean {
  return (
    mount !== undefined && c.secrets.mightIfApproved({ mount, path: path + name }, { as: 'patch' })
  );
}

function denied(why: string): Blocked {
  return { kind: 'blocked', code: 'auth.permission-denied', why };
}
