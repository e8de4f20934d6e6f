import {
  type CarryContext,
  describeChange,
  type Label,
  type MountState,
  type RecordPair,
} from '../../vault/index.ts';

interface DefaultKey {
  /** The name of the record that has the default's id. */
  readonly only: string;
  /** The kind of the keys. */
  readonly kind: number;
  readonly read: (c: MountState) => string | undefined;
  readonly write: (c: CarryContext, id: string) => void | Promise<void>;
}

/** With this rule, a whole restore makes no earlier key the default again. */
export function defaultKeyItem(label: Label, { only, kind, read, write }: DefaultKey) {
  const compare = ({ source, target, isSourceLater }: RecordPair) => {
    const id = read(source);
    const isIn = (c: MountState) => id === undefined || c.storage.has(c.mount.area(kind), [id]);
    // A mount's first key becomes the default when it is carried.
    if (!isSourceLater || id === read(target) || !(read(target) || isIn(target))) return undefined;
    const carry = (c: CarryContext) => (isIn(c) ? write(c, id ?? '') : undefined);
    return { ...describeChange(label, [], 'changed'), carry };
  };
  return { label, only, stays: { compare } };
}
