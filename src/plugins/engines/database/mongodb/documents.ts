/** The JSON documents with which Vault's API describes MongoDB users and writes. */
import * as z from 'zod';
import { invalidRequest } from '../../../../lib/index.ts';
import type { MongoAddress } from './address.ts';

const TIMEOUT_MS = 10_000;
const name = z.string().max(256);

const statement = z.strictObject({
  db: name.optional(),
  roles: z.array(z.union([name, z.strictObject({ role: name, db: name.optional() })])).optional(),
});

const concern = z.strictObject({
  w: z.union([z.int().min(0), name]).optional(),
  wmode: name.optional(),
  wtimeout: z.int().min(0).optional(),
  j: z.boolean().optional(),
  fsync: z.boolean().optional(),
});

/**
 * Reads the statement of a role: the database that stores the user, and the user's roles.
 * @throws StrongroomError `request.invalid`
 */
export function readStatement(field: string, statements: readonly string[]) {
  const found = statements.length === 1 ? parsed(statement, statements[0] ?? '') : undefined;
  if (found === undefined)
    throw invalidRequest(
      `${field} must be one JSON object, such as {"db": "shop", "roles": [{"role": "read"}]}`,
    );
  const db = found.db || 'admin';
  const roles = (found.roles ?? []).map((role) =>
    typeof role === 'string' ? { role, db } : { role: role.role, db: role.db || db },
  );
  return { db, roles };
}

/**
 * How many servers must have a change. The default is a majority, on disk, because a crash or a failover could otherwise
 * bring back a revoked login or an old password.
 * @param text `write_concern`, which may be in base64.
 * @throws StrongroomError `request.invalid`
 */
export function writeConcernOf(text: string, { options }: MongoAddress) {
  const json = /^\s*\{/.test(text) ? text : Buffer.from(text, 'base64').toString();
  const found = text === '' ? {} : parsed(concern, json);
  if (found === undefined)
    throw invalidRequest('write_concern must look like {"wmode": "majority", "wtimeout": 5000}');
  const w = found.wmode || found.w || options['w'] || 'majority';
  return {
    w: /^\d+$/.test(String(w)) ? Number(w) : w,
    wtimeout: found.wtimeout || Number(options['wtimeoutms'] ?? TIMEOUT_MS),
    j: found.fsync === true || (found.j ?? options['journal'] !== 'false'),
  };
}

/** Names of fields are compared without case, as Vault does. */
function parsed<T>(schema: z.ZodType<T>, text: string): T | undefined {
  const folded = (_: string, value: unknown) =>
    value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key.toLowerCase(), one]))
      : value;
  try {
    return schema.parse(JSON.parse(text, folded));
  } catch {
    return undefined;
  }
}
