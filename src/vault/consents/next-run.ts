import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { fromHex } from '../../lib/index.ts';
import { DEFAULT_POLICY_NAME } from '../policy/default-policies.ts';
import type { Caller } from '../records/caller.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { isOfTerraform } from '../records/terraform-run.ts';
import type { TokenRecord } from '../records/token-record.ts';
import type { StorageView } from '../storage/storage.ts';

/**
 * Identifies the runs of Terraform, which creates a token for each: a copy of its own that cannot be
 * renewed. Runs belong together if their tokens are alike, and come from the same token or the same login of one entity.
 * The entity alone is not enough, because tokens that were created for other people inherit it, and aliases can be added.
 *
 * @returns undefined for any other token.
 */
export function seriesOfRuns(
  storage: StorageView,
  { record, namespace }: Caller,
): string | undefined {
  const { parent: link, displayName, policies, entityId, meta } = record;
  if (link === undefined || !isOfTerraform(record)) return undefined;
  const bytes = storage.get(systemArea(fromHex(link.namespace), systemKind.token), [link.hash]);
  const parent = bytes && decodeRecord<TokenRecord>(bytes);
  if (parent === undefined || !isDeepStrictEqual(chosen(parent.policies), chosen(policies)))
    return undefined;
  const isLogin =
    parent.issuer !== undefined && parent.parent === undefined && entityId !== undefined;
  const origin = isLogin
    ? [
        entityId,
        parent.issuer,
        parent.path,
        parent.displayName,
        parent.meta,
        parent.credentialMadeBy,
      ]
    : link;
  const series = [origin, namespace.path, displayName, policies, meta, record.boundCidrs];
  return createHash('sha256').update(encodeRecord(series)).digest('hex');
}

/** A child may get the default policy without asking for it. */
function chosen(policies: readonly string[]): readonly string[] {
  return policies.filter((name) => name !== DEFAULT_POLICY_NAME);
}
