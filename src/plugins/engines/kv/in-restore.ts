import { decodePair, describeChange, type Item } from '../../../vault/index.ts';

const label = ['setting config', 'config'] as const;

/** Limits on versions go back, because they would remove the secrets that the restore is meant to return. */
export const configItem = (firstConfig: { readonly casRequired: boolean }): Item => ({
  label,
  stays: {
    compare(pair) {
      const { source, target = firstConfig } = decodePair<typeof firstConfig>(pair);
      if (!pair.isSourceLater || !source?.casRequired || target.casRequired) return undefined;
      return {
        ...describeChange(label, [], 'requires check-and-set'),
        carry: (c) => c.write(pair.kind, pair.path, { ...target, casRequired: true }),
      };
    },
  },
});
