import { utf8Text } from '../../../lib/index.ts';
import type { InForce, Recognised } from '../../../vault/index.ts';
import { workingData } from './links/read-linked.ts';
import { states, valuesOf } from './rotation/rotation-records.ts';
import { isDeleted, kinds, Secret, versionOf } from './secret.ts';
import type { StoredVersion } from './secret-record.ts';
import { decodeContent } from './version-content.ts';

const DEPTH_MAX = 8;

export const recognisedVersions: Recognised = {
  kind: kinds.data,
  // A linked value is recognised at its source, where it has to be changed.
  valuesOf: (record) => valuesIn(decodeContent(record).data),
  describe({ storage, mount, nowMs }, path) {
    const name = path.slice(0, -1).join('/');
    const place = Number(path.at(-1)?.slice(1));
    const record = new Secret(storage, mount, name).record();
    const version = record?.versions.find((candidate) => candidate.place === place);
    if (record === undefined || version === undefined || version.destroyed) return undefined;
    const isInUse = version.version === record.currentVersion && !isDeleted(version, nowMs);
    return { path: name, version: version.version, isInUse };
  },
  valuesAt({ storage, mount }, path, version) {
    const record = new Secret(storage, mount, path).record();
    const data = handedOut({ storage, mount }, path, record && versionOf(record, version));
    return data && valuesIn(data);
  },
};

/** The current values of a secret, and the previous ones that may still work. */
export const secretsInForce: InForce = ({ storage, mount }, path) => {
  const record = new Secret(storage, mount, path).record();
  const newest = record && versionOf(record, record.currentVersion);
  const data = handedOut({ storage, mount }, path, newest);
  const { former, canary } = states.read({ storage, mount }, path) ?? {};
  const replaced = [former, canary?.former].flatMap((login) =>
    login === undefined ? [] : [...textsIn(valuesOf(login).values, '', 0)],
  );
  return {
    current: data === undefined ? [] : [...valuesIn(data)],
    previous: replaced,
    version: record?.currentVersion ?? 0,
    sinceMs: newest?.createdAtMs ?? 0,
  };
};

/** A version with its linked values, which leak with it. Deleting a source doesn't end its value, so time is ignored. */
function handedOut(
  c: Parameters<InForce>[0],
  path: string,
  version: StoredVersion | undefined,
): Uint8Array | undefined {
  const content = version && new Secret(c.storage, c.mount, path).content(version);
  return content && workingData({ ...c, nowMs: 0 }, path, content);
}

/**
 * All texts and numbers in a secret, with the names of their fields. Numbers are included, because a PIN may be one.
 */
export function* valuesIn(record: Uint8Array): Generator<readonly [string, string]> {
  yield* textsIn(JSON.parse(utf8Text(record)), '', 0);
}

function* textsIn(
  value: unknown,
  name: string,
  depth: number,
): Generator<readonly [string, string]> {
  if (typeof value === 'string' || typeof value === 'number') yield [name, `${value}`];
  else if (typeof value === 'object' && value !== null && depth < DEPTH_MAX)
    for (const [key, inner] of Object.entries(value))
      yield* textsIn(inner, Array.isArray(value) ? name : key, depth + 1);
}
