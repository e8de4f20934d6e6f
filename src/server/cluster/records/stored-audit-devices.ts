import * as z from 'zod';
import { utf8Bytes, utf8Text } from '../../../lib/index.ts';

export const DEVICES_RECORD = 'cluster/audit-devices';

const devicesSchema = z.array(
  z.object({
    name: z.string(),
    path: z.string(),
    description: z.string(),
    sync: z.boolean().default(false),
    local: z.boolean().default(false),
    mode: z.number().optional(),
  }),
);
export type Device = z.infer<typeof devicesSchema>[number];

export function devicesIn(record: Uint8Array | undefined): readonly Device[] {
  return record === undefined ? [] : devicesSchema.parse(JSON.parse(utf8Text(record)));
}

/** The names of the devices that only the source's record has, and a record with the devices of both. */
export function mergedDevices(source: Uint8Array | undefined, target: Uint8Array | undefined) {
  const restored = devicesIn(target);
  const added = devicesIn(source).filter(
    (one) => !restored.some(({ name, path }) => name === one.name && path === one.path),
  );
  const others = restored.filter(
    (one) => !added.some(({ name, path }) => name === one.name || path === one.path),
  );
  return {
    added: added.map(({ name }) => name),
    record: utf8Bytes(JSON.stringify([...others, ...added])),
  };
}
