import {
  decodePair,
  describeChange,
  type InRestore,
  type Label,
  namedKeyRule,
} from '../../../vault/index.ts';
import type { StoredKey } from './records.ts';

const LABEL: Label = ['TOTP key', 'keys/{name}'];

export const keyInRestore: InRestore = {
  key: namedKeyRule<StoredKey>(LABEL, ({ key }) => key),
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<StoredKey>(pair);
      if (source === undefined || source.key !== target?.key) return undefined;
      const { usedUntilMs } = source;
      if (usedUntilMs <= target.usedUntilMs) return undefined;
      return {
        ...describeChange(LABEL, pair.path, 'a code used'),
        carry: (c) => c.write(pair.kind, pair.path, { ...target, usedUntilMs }),
      };
    },
  },
};
