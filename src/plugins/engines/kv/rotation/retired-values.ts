/** Tools such as Terraform write a whole secret again, with the password that it had before its first rotation. */
import { hash } from 'node:crypto';
import { type Payload, StrongroomError, utf8Bytes, utf8Text } from '../../../../lib/index.ts';
import { DAMAGED, isProtected, unlessDamaged, type WriteContext } from '../../../../vault/index.ts';
import { withFields } from '../merge-patch.ts';
import { Secret } from '../secret.ts';
import { type RotationState, rotations, states, valuesOf } from './rotation-records.ts';

/** Values that people wrote have their own limit, so that any number of rotations leaves the first password known. */
const DIGESTS_MAX = 64;
const VERSIONS_MAX = 16;

type Context = Pick<WriteContext, 'storage' | 'mount' | 'nowMs'>;

/** The retired values after a rotation has replaced those of this state. */
export function retiredAfter({ login, retired }: RotationState): RotationState['retired'] {
  const { id, values } = valuesOf(login);
  const known = retired ?? { written: [], generated: [] };
  const origin = id === '' ? 'written' : 'generated';
  const digests = new Set([...known[origin], ...Object.entries(values).map(digestOf)]);
  return { ...known, [origin]: [...digests].slice(-DIGESTS_MAX) };
}

/**
 * Decides what a caller's write stores; undefined if that is `data`, without a warning.
 * @param isReader whether the caller may read the secret. Others must not combine
 * the current password with a host of their choice.
 * @throws StrongroomError `kv.value-retired`
 */
export function withoutRetired(
  c: Context,
  path: string,
  data: Uint8Array,
  isReader: () => boolean,
): { readonly data: Uint8Array; readonly warning: string } | undefined {
  const found = unlessDamaged(() => replacementsFor(c, path, data));
  if (found === DAMAGED || !found?.replacements.length || !isProtected(c.storage)) return undefined;
  const { replacements, hasNewValue } = found;
  const names = replacements.map(([field]) => JSON.stringify(field)).join(', ');
  // A retired user name with a new password would become a login that never existed.
  if (hasNewValue || !isReader())
    throw new StrongroomError(
      'kv.value-retired',
      'Cannot write the secret: a rotation has retired one of these values. Patch only the other fields',
    );
  return {
    data: utf8Bytes(withFields(utf8Text(data), JSON.stringify(Object.fromEntries(replacements)))),
    warning: `A rotation has retired the written value of ${names}, so the secret keeps the current one`,
  };
}

/** The fields to which `data` would restore a retired value, each with its current one. */
function replacementsFor(c: Context, path: string, data: Uint8Array) {
  const state = states.read(c, path);
  const rotation = state?.rotatedAtMs ? rotations.read(c, path) : undefined;
  if (state === undefined || rotation === undefined) return undefined;
  const secret = new Secret(c.storage, c.mount, path);
  const record = secret.requireRecord();
  const rotated = [...rotation.fields, ...rotation.hookFields];
  const fieldsIn = (json: Uint8Array | undefined) => {
    const all: Payload = json === undefined ? {} : JSON.parse(utf8Text(json));
    return Object.entries(all).filter(([field]) => rotated.includes(field));
  };
  const fieldsAt = (version: number) => {
    const content = unlessDamaged(() => secret.readable(record, c.nowMs, version));
    return content === DAMAGED ? [] : fieldsIn(content?.data);
  };
  // Earlier releases have recorded no digests, so the oldest versions count too.
  const earlier = record.versions
    .filter(({ createdAtMs }) => createdAtMs < state.rotatedAtMs)
    .slice(0, VERSIONS_MAX)
    .flatMap(({ version }) => fieldsAt(version).map(digestOf));
  const { written = [], generated = [] } = state.retired ?? {};
  const retired = new Set([...written, ...generated, ...earlier]);
  const latest = Object.entries(valuesOf(state.login).values);
  const stored = fieldsAt(record.currentVersion);
  // During a trial, most consumers still read the previous values.
  const beforeTrial = state.canary ? Object.entries(valuesOf(state.canary.former).values) : [];
  const valid = [...latest, ...stored, ...beforeTrial];
  for (const field of valid) retired.delete(digestOf(field));
  const current = new Map(valid);
  const sent = fieldsIn(data).filter(([name]) => current.has(name));
  const known = new Set([...retired, ...valid.map(digestOf)]);
  return {
    replacements: sent
      .filter((field) => retired.has(digestOf(field)))
      .map(([name]) => [name, current.get(name)] as const),
    hasNewValue: sent.some((field) => !known.has(digestOf(field))),
  };
}

function digestOf(field: readonly [name: string, value: unknown]): string {
  return hash('sha256', JSON.stringify(field), 'base64url').slice(0, 16);
}
