import { call } from '../components/call.ts';
import type { ResponseFields } from '../components/messages.ts';
import { CallError } from '../components/post.ts';
import { displayPath } from '../operation/audit-search.ts';

type SecretRead = ResponseFields<'audit.search'>['records'][number]['secretsRead'][number];

/** A secret whose value a person has read. */
export interface ExposedSecret extends SecretRead {
  readonly name: string;
  readonly lastReadAtMs: number;
  /** `unknown`: the user may not see whether it has a rotation. `failed`: its rotation was tried. */
  readonly state: 'rotatable' | 'unknown' | 'by-hand' | 'rotated' | 'failed';
  readonly why?: string;
}

export interface Exposure {
  readonly secrets: readonly ExposedSecret[];
  /** Whether a node did not respond, has not searched all its records, or there are more than one response holds. */
  readonly isPartial: boolean;
  readonly missingBeforeMs: number;
  readonly knowsNames: boolean;
}

const LIMIT = 500;

/** Finds the secrets that these entities have read, in any namespace. @throws CallError */
export async function findExposure(
  entityIds: readonly string[],
  fromMs: number,
): Promise<Exposure> {
  const request = { entityIds, only: 'secrets', fromMs, limit: LIMIT, everywhere: true };
  const found = await call('audit.search', request, { namespace: '' });
  const newest = new Map<string, Omit<ExposedSecret, 'state'>>();
  for (const { timeMs, secretsRead } of found.records)
    for (const secret of secretsRead) {
      const path = `${secret.mount}/${secret.path}`;
      const name = displayPath({ namespace: secret.namespace, path, secretPath: '' });
      if (!newest.has(name)) newest.set(name, { ...secret, name, lastReadAtMs: timeMs });
    }
  const sorted = [...newest.values()].sort((a, b) => (a.name < b.name ? -1 : 1));
  const secrets: ExposedSecret[] = [];
  for (const secret of sorted) secrets.push({ ...secret, state: await stateOf(secret) });
  const isPartial = found.isPartial || found.records.length === LIMIT;
  return {
    secrets,
    isPartial,
    missingBeforeMs: found.missingBeforeMs,
    knowsNames: found.knowsNames,
  };
}

/** Rotates a secret as after a leak, and returns it with its new state. */
export async function rotateExposed(secret: ExposedSecret): Promise<ExposedSecret> {
  const { engine, namespace, mount, path } = secret;
  try {
    if (engine === 'database' || engine === 'directory') {
      const role = { mount, name: path.slice(path.indexOf('/') + 1), endsFormer: true };
      await call(`${engine}.rotateRole` as const, role, { namespace });
    } else await call('kv.runRotation', { mount, path, leaked: true }, { namespace });
    return { ...secret, state: 'rotated' };
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    if (error.code === 'kv.rotation-not-found') return { ...secret, state: 'by-hand' };
    return { ...secret, state: 'failed', why: error.message };
  }
}

async function stateOf(secret: SecretRead): Promise<ExposedSecret['state']> {
  const { engine, namespace, mount, path, isHashed } = secret;
  if (isHashed) return 'by-hand';
  if (engine === 'database' || engine === 'directory') return 'rotatable';
  // A path that ends with "/" is a folder that was copied.
  if (engine !== 'kv' || path.endsWith('/')) return 'by-hand';
  try {
    await call('kv.getRotationState', { mount, path }, { namespace });
    return 'rotatable';
  } catch (error) {
    if (!(error instanceof CallError)) throw error;
    return error.code === 'kv.rotation-not-found' ? 'by-hand' : 'unknown';
  }
}
