import { hasCode, StrongroomError } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import { searchMembers, shortPath } from '../audit-queries/search-audits.ts';
import type { Cli } from '../cli.ts';

/** The most entities that one audit search takes. */
const IDS_MAX = 64;

/** A secret whose value a person has read. */
export interface ExposedSecret extends messages.AuditSecretRead {
  readonly lastReadAtMs: number;
  /** `unknown`: the caller may not see whether it has a rotation. `failed`: its rotation was tried. */
  readonly state: 'rotatable' | 'unknown' | 'by-hand' | 'rotated' | 'failed';
  readonly why?: string;
}

export interface Exposure {
  readonly secretsRead: readonly ExposedSecret[];
  /** A sentence for each part of the audit log that could not be searched. */
  readonly gaps: readonly string[];
}

/** Finds the secrets that these entities have read. A log that can't be searched is a gap, and never an error. */
export async function findExposure(
  cli: Cli,
  entityIds: readonly string[],
  fromMs: number,
): Promise<Exposure> {
  const gaps = new Set<string>();
  const newest = new Map<string, messages.AuditSecretRead & { readonly lastReadAtMs: number }>();
  try {
    for (let at = 0; at < entityIds.length; at += IDS_MAX) {
      const request = { entityIds: entityIds.slice(at, at + IDS_MAX), only: 'secrets', fromMs };
      const found = await searchMembers(cli.at(''), request, 0);
      for (const gap of found.gaps) gaps.add(gap);
      for (const { timeMs, secretsRead } of found.records)
        for (const secret of secretsRead) {
          const key = displayName(secret);
          if (timeMs > (newest.get(key)?.lastReadAtMs ?? -1))
            newest.set(key, { ...secret, lastReadAtMs: timeMs });
        }
    }
  } catch (error) {
    gaps.add(
      hasCode(error, 'auth.permission-denied')
        ? 'the audit log was not searched: that needs "read" and "sudo" on sys/audit/search, and "read" on sys/cluster/status, in the root namespace'
        : `the audit log was not searched: ${messageOf(cli, error)}`,
    );
  }
  const secretsRead: ExposedSecret[] = [];
  for (const [, secret] of [...newest].sort(([a], [b]) => (a < b ? -1 : 1)))
    secretsRead.push({ ...secret, state: await stateOf(cli, secret) });
  return { secretsRead, gaps: [...gaps] };
}

/** Rotates each secret that has a rotation, as after a leak. One that fails doesn't stop the others. */
export async function rotateExposed(cli: Cli, exposure: Exposure): Promise<Exposure> {
  const secretsRead: ExposedSecret[] = [];
  for (const secret of exposure.secretsRead)
    secretsRead.push(
      secret.state === 'by-hand' ? secret : { ...secret, ...(await rotate(cli, secret)) },
    );
  return { ...exposure, secretsRead };
}

export function displayName({ namespace, mount, path }: messages.AuditSecretRead): string {
  return shortPath(namespace, mount, path);
}

async function stateOf(
  cli: Cli,
  { engine, namespace, mount, path, isHashed }: messages.AuditSecretRead,
): Promise<ExposedSecret['state']> {
  if (isHashed) return 'by-hand';
  if (engine === 'database' || engine === 'directory') return 'rotatable';
  // A path that ends with "/" is a folder that was copied.
  if (engine !== 'kv' || path.endsWith('/')) return 'by-hand';
  try {
    await cli.at(namespace).call('kv.getRotationState', { mount, path });
    return 'rotatable';
  } catch (error) {
    if (cli.io.signal.aborted || !(error instanceof StrongroomError)) throw error;
    return hasCode(error, 'kv.rotation-not-found') ? 'by-hand' : 'unknown';
  }
}

async function rotate(
  cli: Cli,
  { engine, namespace, mount, path }: ExposedSecret,
): Promise<Pick<ExposedSecret, 'state' | 'why'>> {
  const there = cli.at(namespace);
  try {
    if (engine === 'database' || engine === 'directory') {
      const name = path.slice(path.indexOf('/') + 1);
      await there.call(`${engine}.rotateRole` as const, { mount, name, endsFormer: true });
    } else await there.call('kv.runRotation', { mount, path, leaked: true });
    return { state: 'rotated' };
  } catch (error) {
    if (hasCode(error, 'kv.rotation-not-found')) return { state: 'by-hand' };
    return { state: 'failed', why: messageOf(cli, error) };
  }
}

/** The message of a failed request. Bugs and a cancellation by the user are thrown again. */
function messageOf(cli: Cli, error: unknown): string {
  if (cli.io.signal.aborted || !(error instanceof StrongroomError)) throw error;
  return error.message;
}
