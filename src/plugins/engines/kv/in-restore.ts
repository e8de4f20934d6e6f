import { decodePair, describeChange, type Item } from '../../../vault/index.ts';
import { firstConfig, type MountConfig } from './secret.ts';

const label = ['setting config', 'config'] as const;

/** Limits on versions go back, because they would remove the secrets that the restore is meant to return. */
export const configItem: Item = {
  label,
  stays: {
    compare(pair) {
      const { source, target = firstConfig } = decodePair<MountConfig>(pair);
      if (!pair.isSourceLater || !source?.casRequired || target.casRequired) return undefined;
      return {
        ...describeChange(label, [], 'requires check-and-set'),
        carry: (c) => c.write(pair.kind, pair.path, { ...target, casRequired: true }),
      };
    },
  },
};
