import { allowedOperations, type KmipClient, newRole } from '../../formats/kmip-clients/index.ts';
import { StrongroomError } from '../../lib/index.ts';
import type { ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import { usageError } from '../errors/usage.ts';

export type RoleRef = Readonly<Record<'mount' | 'scope' | 'role', string>>;

export const pathOf = ({ mount, scope, role }: RoleRef) => `${mount}/scope/${scope}/role/${role}`;

export function unlessMissing(error: unknown): undefined {
  if (
    error instanceof StrongroomError &&
    ['kmip.not-found', 'mount.not-found'].includes(error.code)
  )
    return undefined;
  throw error;
}

/** Creates the role, and its scope if necessary. @returns warnings. */
export async function createRole(
  cli: Cli,
  at: RoleRef,
  { operations }: KmipClient,
): Promise<readonly string[]> {
  const { mount, scope } = at;
  await cli.call('kmip.putScope', { mount, scope });
  const { keys } = await cli.call('kmip.listRoles', { mount, scope });
  await cli.call('kmip.putRole', {
    ...at,
    ...newRole(operations, cli.options.number('ttl') || undefined),
  });
  return keys.length > 0 ? [`This client shares the scope's keys with: ${keys.join(', ')}`] : [];
}

/** Compares an existing role, which is never changed, with the request. @returns warnings. */
export function checkRole(
  cli: Cli,
  at: RoleRef,
  role: ResponseOf<'kmip.getRole'>,
  { operations }: KmipClient,
): string[] {
  const ttlMs = cli.options.number('ttl');
  if (ttlMs !== undefined && ttlMs !== role.tlsClientTtlMs) {
    const change = cli.commandLine('write', pathOf(at), `tls_client_ttl=${ttlMs / 1000}s`);
    throw usageError(`Cannot apply --ttl: the role already exists; change it first: ${change}`);
  }
  const allowed = allowedOperations(role);
  const differences = {
    lacks: operations.filter((name) => !allowed.includes(name)),
    'also allows': allowed.filter((name) => !operations.includes(name)),
  };
  cli.io.err(`Using the existing role ${pathOf(at)}.\n`);
  return Object.entries(differences)
    .filter(([, names]) => names.length > 0)
    .map(([verb, names]) => `The role was not changed, and ${verb} ${names.join(', ')}`);
}
