import { inTurns, StrongroomError } from '../../../../lib/index.ts';
import type { WriteContext } from '../../../../vault/index.ts';
import { changeSecret, softDelete } from '../change-versions.ts';
import { isDeleted, MAX_VERSIONS_MAX, Secret } from '../secret.ts';
import { requireAsApproved } from './as-approved.ts';
import { versionToRestore } from './read-secret.ts';
import { writeSecret } from './write-secret.ts';

const SECRETS_A_TURN = 8;

interface Written {
  readonly path: string;
  readonly version: number;
}

/**
 * Undoes versions that one request has written, under the conditions of a rollback. A first version is deleted.
 * @param writtenAtMs 0 if unknown. Numbers alone don't identify versions, because they restart if a secret is erased.
 * @throws StrongroomError `kv.promotion-blocked` unless all are still current.
 */
export async function undoVersions(
  c: WriteContext,
  written: readonly Written[],
  writtenAtMs: number,
): Promise<void> {
  const times = new Set(writtenAtMs === 0 ? [] : [writtenAtMs]);
  for await (const some of inTurns(written, SECRETS_A_TURN))
    for (const one of some) {
      const { writtenAs, createdAtMs } = requireCurrent(c, one);
      // A version with links is renewed whenever a source changes.
      if (writtenAs === undefined) times.add(createdAtMs);
    }
  if (times.size > 1) throw changed();
  for await (const some of inTurns(written, SECRETS_A_TURN)) for (const one of some) undo(c, one);
}

function requireCurrent(
  { storage, mount, nowMs, approvedRevision }: WriteContext,
  { path, version }: Written,
) {
  requireAsApproved(storage, { mount, path }, approvedRevision);
  const record = new Secret(storage, mount, path).record();
  const current = record?.versions.at(-1);
  if (current === undefined || (current.writtenAs ?? current.version) !== version) throw changed();
  if (record?.isChanging === true || current.destroyed || isDeleted(current, nowMs))
    throw changed();
  return current;
}

function undo(c: WriteContext, { path, version }: Written): void {
  const { storage, mount, nowMs } = c;
  const { currentVersion: cas, versions } = new Secret(storage, mount, path).requireRecord();
  if (version === 1) {
    c.secrets.write({ mount, path }, { as: 'delete' });
    changeSecret(c, path, 'delete', (record) => softDelete(record, [cas], nowMs));
  } else {
    const content = versionToRestore(c, { mount, path }, version - 1);
    writeSecret(c, path, { content, cas, retainsAll: versions.length < MAX_VERSIONS_MAX });
  }
}

function changed(): StrongroomError {
  return new StrongroomError(
    'kv.promotion-blocked',
    'Nothing was undone: a secret has changed since the promotion',
    {
      details: {
        next: 'restore the secrets one by one: "strongroom kv rollback --version N PATH"',
      },
    },
  );
}
