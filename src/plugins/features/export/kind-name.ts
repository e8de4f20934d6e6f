import { identityKind } from '../../../vault/identity/index.ts';
import { systemKind, type VaultCore } from '../../../vault/index.ts';
import { USES } from '../../../vault/policy-store/index.ts';
import { mountedKind } from '../../../vault/records/index.ts';
import { DELIVERIES } from '../drift/stored-deliveries.ts';
import { DUE_WORK } from '../indexing/due-records.ts';
import { INVENTORY } from '../inventory/stored-endings.ts';
import { syncKinds } from '../secret-sync/sync-records.ts';

const everywhere = { ...mountedKind, deliveries: DELIVERIES };
const own = {
  ...identityKind,
  identityTokenRole: identityKind.tokenRole,
  ...systemKind,
  ...syncKinds,
  inventory: INVENTORY,
  ruleUses: USES,
  dueWork: DUE_WORK,
};

/** The name of a kind of records, for people. @param type of the mount; undefined for a namespace's own records. */
export function kindName({ engines }: VaultCore, type: string | undefined, kind: number): string {
  const declared = engines
    .flatMap((plugin) => (plugin.type === type ? Object.entries(plugin.records ?? {}) : []))
    .map(([name, { number }]) => [name, number] as const);
  const names = [
    ...(type === undefined ? Object.entries(own) : declared),
    ...Object.entries(everywhere),
  ];
  return names.find(([, number]) => number === kind)?.[0] ?? `kind ${kind}`;
}
