import { z } from 'zod';
import { duration } from '../../scenario/units.ts';
import { hookNames } from './hook-kinds.ts';

const LIST_MAX = 200;
const HOOK_MS = 30_000;
const UNDO_MS = 60_000;
const UNDO_MS_MIN = 20_000;
const UNDO_MS_MAX = 3_600_000;

const word = z
  .string()
  .max(64)
  .regex(/^[a-z0-9](?:[a-z0-9._-]*[a-z0-9])?$/, 'must be lower-case letters, digits, "." and "-"');
/** A host name. It must not start with "-", so a command cannot mistake it for an option. */
const host = z
  .string()
  .max(255)
  .regex(/^[A-Za-z0-9_[][A-Za-z0-9._:@[\]-]*$/, 'must be a host name or an address');
const path = z.string().min(1).max(4_096);
const argv = z.array(z.string().min(1).max(4_096)).min(1).max(LIST_MAX);

const hook = z.strictObject({
  inject: argv,
  heal: argv,
  timeout: duration().default(HOOK_MS),
});

/** The name of a fault alone allows it without limits. */
const withBounds = (written: unknown) =>
  typeof written === 'string' ? { fault: written } : written;

const allowance = z.strictObject({
  fault: z.string().max(64),
  nodes: z.array(word).min(1).max(LIST_MAX).optional(),
  regions: z.array(word).min(1).max(LIST_MAX).optional(),
  'at-once': z.int().min(1).max(LIST_MAX).optional(),
  longest: duration().optional(),
});

/** The structure of a target file. Its values are checked later. */
export const targetSchema = z.strictObject({
  name: word,
  cluster: z
    .string()
    .max(64)
    .regex(/^[0-9a-f-]+$/, 'must be the id that "strongroom status" shows')
    .optional(),
  local: path.optional(),
  addresses: z.array(z.string().max(255)).min(1).max(LIST_MAX).optional(),
  'ca-file': path.optional(),
  'token-file': path.optional(),
  'insecure-plaintext': z.boolean().default(false),
  nodes: z
    .array(
      z.strictObject({
        name: word,
        kind: z.enum(['voter', 'replica']).default('voter'),
        region: word.default('local'),
        host: host.optional(),
        as: word.optional(),
      }),
    )
    .min(1)
    .max(LIST_MAX)
    .optional(),
  allow: z.array(z.preprocess(withBounds, allowance)).max(LIST_MAX),
  'may-harm-majority': z.boolean().default(false),
  'may-mix-builds': z.boolean().default(false),
  hooks: z.partialRecord(z.enum(hookNames as [string, ...string[]]), hook).default({}),
  systemd: z
    .strictObject({
      user: z
        .string()
        .max(255)
        .regex(/^\w[\w.@-]*$/, 'must be a user name')
        .optional(),
      'data-dir': path.default('/var/lib/strongroom'),
    })
    .optional(),
  kubernetes: z
    .strictObject({ context: path.optional(), namespace: word, image: path.optional() })
    .optional(),
  'hsm-addresses': z
    .array(
      z
        .string()
        .max(255)
        .regex(/^(?:\w[\w.-]*|\[[\da-fA-F:.]+\]):\d{1,5}$/, 'must be host:port'),
    )
    .max(LIST_MAX)
    .default([]),
  'undo-after': duration()
    .refine((ms) => ms >= UNDO_MS_MIN && ms <= UNDO_MS_MAX, 'must be from 20s to 1h')
    .default(UNDO_MS),
  'stop-if': z.array(z.string().max(255)).max(LIST_MAX).default([]),
  'stop-file': path.optional(),
});

export type TargetFile = z.output<typeof targetSchema>;
