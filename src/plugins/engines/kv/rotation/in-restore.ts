import { utf8Bytes } from '../../../../lib/index.ts';
import {
  type Change,
  decodePair,
  describeChange,
  type Label,
  type RecordPair,
} from '../../../../vault/index.ts';
import { wakeOf } from '../../../account-rotation/index.ts';
import { kinds } from '../secret.ts';
import { writeVersion } from '../write-version.ts';
import { dataNow, publish, valuesIn } from './changing-secret.ts';
import { type RotationState, rotations, states } from './rotation-records.ts';

export const ROTATED: Label = ['rotated secret', 'metadata/{name}'];

/** Only the rotated fields of a secret follow the outside. They become a new version, and the others go back. */
export function compareRotated(pair: RecordPair): Change | undefined {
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
      source.next.password !== target?.next?.password);
  const data = dataNow(pair.source.storage, { mount: pair.source.mount, path }, nowMs);
  if (!isAhead || data === undefined) return undefined;
  return {
    ...describeChange(ROTATED, pair.path, 'changed'),
    async carry(c) {
      const at = { mount: c.mount, path };
      if (dataNow(c.storage, at, nowMs) === undefined)
        writeVersion({ ...c, nowMs }, path, utf8Bytes(data), undefined);
      else
        publish(c.storage, at, valuesIn(data, [...rotation.fields, ...rotation.hookFields]), {
          nowMs,
        });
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
