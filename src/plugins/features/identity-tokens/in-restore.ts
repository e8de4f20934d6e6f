import {
  type Change,
  decodePair,
  describeChange,
  describedAs,
  type InRestore,
  type Label,
  namespaceOf,
  recordIn,
} from '../../../vault/index.ts';
import { putKey, signingKeys } from './issuer-records.ts';
import { publicKeysOf, retired, type SigningKey, signsFor } from './signing-key.ts';

const LABEL: Label = ['key for identity tokens', 'identity/oidc/key/{name}'];

/** Tokens name their key pair by its id, so one key can verify the signatures of both states. */
export const signingKeyInRestore: InRestore = {
  key: {
    dropsOldMaterial: true,
    material: (_, value) => [JSON.stringify(signingKeys.decode(value).current.secret)],
    describe: (_, path) => describedAs(LABEL, path),
    compare(pair) {
      const { nowMs, newName } = pair;
      const { source, target: own } = decodePair<SigningKey>(pair);
      const target =
        newName === undefined ? own : recordIn<SigningKey>(pair.target, pair.kind, [newName]);
      if (source === undefined || source.current.told.kid === target?.current.told.kid)
        return undefined;
      const change = (key: SigningKey): Change => ({
        ...describeChange(LABEL, pair.path, target === undefined ? 'created' : 'rotated'),
        carry: (c) => putKey(c.storage, namespaceOf(c), newName ?? pair.path.join('/'), key),
      });
      if (target === undefined || (pair.isSourceLater && newName === undefined))
        return change(source);
      // The target has retired the source's pair itself, maybe at once because it had leaked.
      if (target.current.told.kid === source.next.told.kid) return undefined;
      const known = new Set(publicKeysOf([target], nowMs).map(({ kid }) => kid));
      const { former } = retired(source, Math.min(nowMs, source.rotatesAtMs));
      const missing = former.filter(({ told, untilMs }) => untilMs > nowMs && !known.has(told.kid));
      return missing.length === 0
        ? undefined
        : change({ ...target, former: [...target.former, ...missing] });
    },
  },
  revocation: {
    compare(pair) {
      const { source, target } = decodePair<SigningKey>(pair);
      if (
        !source ||
        !target ||
        !pair.isSourceLater ||
        target.allowedClientIds.every((id) => signsFor(source, id))
      )
        return undefined;
      const key = { ...target, allowedClientIds: source.allowedClientIds };
      return {
        ...describeChange(LABEL, pair.path, 'limited to fewer clients'),
        carry: (c) => c.write(pair.kind, pair.path, key),
      };
    },
  },
};
