// Data that only a tenant's limits, a history or a restore needs.
import type { RecordedNode } from './recorded-node.ts';
import { command, http, type Step } from './steps.ts';

/** Stores a tenant's profile, settings with several versions, and deleted connections. @returns steps that read them. */
export async function storeHistories(
  node: RecordedNode,
  postgres: string,
): Promise<readonly Step[]> {
  for (const step of [
    http('POST sys/tenants/profiles/small', { max_mounts: 20, max_ttl: '1h', engine_types: 'kv' }),
    command('namespace create limited'),
    http('POST sys/tenants/assignments/limited', { profile: 'small' }),
    http('POST auth/apps/role/revised', { token_ttl: '10m' }),
    http('POST auth/apps/role/revised', { token_ttl: '20m', token_policies: 'web' }),
    http('POST auth/apps/role/revised', { token_ttl: '30m' }),
    http('POST sys/mounts/closed-db', { type: 'database' }),
    http('POST closed-db/config/closed', {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://127.0.0.1:${postgres}/postgres?sslmode=disable`,
      username: 'root_theirs',
      password: 'any',
      allowed_roles: '*',
    }),
    // The connection stays stored for this lease, and its address for this static role.
    http('POST closed-db/roles/dynamic', {
      db_name: 'closed',
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
      default_ttl: '24h',
    }),
    http('GET closed-db/creds/dynamic', undefined, { keep: { closedLease: 'lease_id' } }),
    http('POST closed-db/static-roles/left', {
      db_name: 'closed',
      username: 'app_theirs',
      rotation_period: '8760h',
    }),
    http('DELETE closed-db/config/closed'),
  ])
    await node.must(step);
  const reads = [
    http('GET sys/tenants/profiles/small'),
    http('GET sys/tenants/assignments/limited'),
    http('GET limited/sys/tenants/own-profile'),
    http('GET sys/config/history/auth/apps/role/revised'),
    http('GET sys/config/rollback/auth/apps/role/revised?version=1'),
    http('GET sys/config/history/closed-db/config/closed'),
    http('GET closed-db/static-creds/left'),
    http('PUT sys/leases/lookup', { lease_id: '{closedLease}' }),
  ];
  // A read that fails would be left out of the recording unnoticed.
  for (const step of reads) await node.must(step);
  return [
    ...reads,
    http('POST limited/sys/mounts/transit', { type: 'transit' }, { isRefused: true }),
    http('GET closed-db/config/closed', undefined, { isRefused: true }),
  ];
}
