import type { messages } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';

export type Outcome = readonly [
  result: 'planned' | 'undone' | 'unchanged' | 'left' | 'lost' | 'waiting' | 'failed' | 'unchecked',
  detail: string,
];

/** The versions of secrets have no `entityId`. */
export type Change = Pick<messages.SettingVersion, 'action' | 'writtenAtMs' | 'writtenBy'> & {
  readonly entityId?: string;
};

export const ALREADY_BACK: Outcome = ['unchanged', 'it is already back'];
export const CREATED: Outcome = ['left', 'it did not exist before, and "undo" deletes nothing'];
export const MAY_BE_UNDO: Outcome = [
  'left',
  'this change restored earlier values, so it may be an undo. To revert it, give --since a date',
];

/** Decides which changes are undone. */
export class Selection {
  /** Undefined: only the last change. */
  sinceMs: number | undefined;
  /** Whether a repeat of the command covers the same time. Otherwise it might select only its own earlier writes. */
  isFixed = false;
  onlyDeletions = false;
  author: { readonly name: string; entityId?: string } | undefined;
  /** The other authors in that time. */
  readonly others = new Set<string>();

  has(change: Change): boolean {
    if (change.writtenAtMs < (this.sinceMs ?? 0)) return false;
    if (this.onlyDeletions && ['oldest', 'created', 'changed'].includes(change.action))
      return false;
    const isOwn = this.isByAuthor(change);
    if (!isOwn) this.others.add(change.writtenBy || '(unknown)');
    return isOwn;
  }

  isByAuthor({ writtenBy, entityId }: Change): boolean {
    const { author } = this;
    if (author === undefined) return true;
    // Tokens without an entity all have the same empty id, so their names decide.
    if (entityId !== undefined && author.entityId !== undefined && (entityId || author.entityId))
      return entityId === author.entityId;
    return writtenBy === author.name;
  }

  /** Finds the author's id, because several entities and tokens can have one name. @throws `cli.usage` */
  identify(typed: string, changes: readonly Change[]): void {
    const own = changes.filter(({ writtenBy, entityId }) => [writtenBy, entityId].includes(typed));
    const ids = new Set(own.map(({ entityId }) => entityId || '(a token without an entity)'));
    if (ids.size > 1)
      throw usageError(`Several authors have this name. Give --by an id: ${[...ids].join(', ')}`);
    const [first] = own;
    if (first) this.author = { name: first.writtenBy, entityId: first.entityId ?? '' };
  }

  /** Splits versions around the last unbroken run of selected ones, so that no change of others is lost. */
  split<Version extends Change>(versions: readonly Version[]) {
    const end = versions.findLastIndex((one) => this.has(one));
    const last = versions[end];
    if (last === undefined) return undefined;
    const isBefore = (one: Version) => this.sinceMs === undefined || !this.has(one);
    const at = versions.slice(0, end).findLastIndex(isBefore);
    const target = versions[at];
    // An earlier undo would have restored a version that this author had replaced.
    const replaced = versions.slice(0, this.isFixed ? 0 : Math.max(at, 0));
    const start = versions.slice(0, at + 1).findLastIndex((one) => !this.isByAuthor(one));
    const undone = replaced.slice(this.sinceMs === undefined ? -1 : Math.max(start, 0));
    const isPartial = this.author && versions.slice(0, at + 1).some((one) => this.has(one));
    const remark = isPartial ? '; their earlier change stays, because another came between' : '';
    return { target, last, undone, remark, later: versions.slice(end + 1) };
  }
}

export function changedLater({ writtenBy }: Change): Outcome {
  return ['left', `it was changed afterwards by ${writtenBy || 'an unknown author'}`];
}
