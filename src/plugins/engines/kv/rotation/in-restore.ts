import { utf8Bytes } from '../../../../lib/index.ts';
import {
  type Change,
  decodePair,
  decodeRecord,
  describeChange,
  describedAs,
  type InRestore,
  isSameSecret,
  type Label,
  type PasswordRule,
  type RecordPair,
} from '../../../../vault/index.ts';
import { serverUnreachable, TRY_MS, wakeOf } from '../../../account-rotation/index.ts';
import { kinds } from '../secret.ts';
import { writeVersion } from '../write-version.ts';
import { dataNow, withValues } from './changing-secret.ts';
import { type RotationDeps } from './rotation-context.ts';
import { type RotationState, rotations, states, valuesOf } from './rotation-records.ts';
import { SecretAccount } from './secret-account.ts';

const ROTATED: Label = ['rotated secret', 'metadata/{name}'];

export function rotatedInRestore(deps: RotationDeps): InRestore {
  const password: PasswordRule = {
    material(_, value) {
      const { login, rotatedAtMs } = decodeRecord<RotationState>(value);
      return rotatedAtMs === 0 ? [] : [login.password];
    },
    describe: (_, path) => describedAs(ROTATED, path),
    repair: (mount, { name }) => `strongroom write ${mount}/rotate/${name}`,
    isKnownOutside(c, path) {
      const rotation = rotations.read(c, path.join('/'));
      return rotation !== undefined && deps.hooks.of(c.mount.egress, rotation) !== undefined;
    },
    async works(c, segments) {
      const path = segments.join('/');
      const rotation = await c.transact((storage) =>
        rotations.read({ storage, mount: c.mount }, path),
      );
      const account = rotation && new SecretAccount(deps, c, path, rotation);
      const stored = await c.transact((storage) => account?.read(storage));
      if (!account || !stored) throw serverUnreachable('Cannot try the secret', 'it is deleted');
      return (
        (await account.server.tryLogin(stored.login, AbortSignal.timeout(TRY_MS))) === 'accepted'
      );
    },
  };
  return { mirror: { compare: compareRotated, password } };
}

/** Only the rotated fields of a secret follow the outside. They become a new version, and the others go back. */
function compareRotated(pair: RecordPair): Change | undefined {
  const { source, target } = decodePair<RotationState>(pair);
  const { nowMs } = pair;
  const path = pair.path.join('/');
  const rotation = rotations.read(pair.source, path);
  if (source === undefined || rotation === undefined) return undefined;
  if (source.rotatedAtMs === 0 && source.next === undefined) return undefined;
  const isAhead =
    source.rotatedAtMs > (target?.rotatedAtMs ?? -1) ||
    (pair.isSourceLater &&
      source.next !== undefined &&
      !isSameSecret(source.next.password, target?.next?.password ?? ''));
  const data =
    dataNow(pair.target.storage, { mount: pair.target.mount, path }, nowMs) ??
    dataNow(pair.source.storage, { mount: pair.source.mount, path }, nowMs);
  if (!isAhead || data === undefined) return undefined;
  return {
    ...describeChange(ROTATED, pair.path, 'changed'),
    async carry(c) {
      writeVersion(
        { ...c, nowMs },
        path,
        utf8Bytes(withValues(data, valuesOf(source.login))),
        undefined,
      );
      await c.copy(kinds.rotation, pair.path);
      // A trial refers to versions of the source, so it ends here, and its previous value is retired.
      const { canary, heldUntilMs: _, ...rest } = source;
      const state = canary
        ? { ...rest, former: { ...canary.former, untilMs: nowMs + rotation.graceMs } }
        : rest;
      states.write(c, path, state, wakeOf(state));
    },
  };
}
