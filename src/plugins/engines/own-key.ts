import { hex } from '../../lib/index.ts';
import {
  asDuty,
  defineOperation,
  type MessageSpec,
  type MountRecords,
  type MountRef,
  type Operation,
  type RecordKind,
  revision,
  type UsesMount,
} from '../../vault/index.ts';
import {
  cloudKeyInRestore,
  type KeyRotation,
  type KeyRotator,
  nextRotationMs,
  planOf,
  type RotatingKey,
  type RotationPlan,
  TRY_MS,
} from '../account-rotation/index.ts';
import { mountField } from './common-fields.ts';

/** The API fields that schedule the rotation of the key with which the vault manages a cloud. */
export const ownKeyFields = {
  rotationPeriodMs: {
    type: 'uint64',
    about: "How often the vault's key is rotated; 0: on request",
  },
  rotationSchedule: { type: 'string', max: 256, about: 'A schedule instead, in cron format' },
  rotationWindowMs: {
    type: 'uint64',
    about: 'How late a scheduled rotation may start; 0: unlimited',
  },
  disableAutomatedRotation: { type: 'bool', about: 'Rotate it only on request' },
} as const satisfies MessageSpec;

/** A stored plan as these fields. */
export const planFieldsOf = (plan: Required<RotationPlan>) => ({
  rotationPeriodMs: plan.periodMs,
  rotationSchedule: plan.schedule,
  rotationWindowMs: plan.windowMs,
  disableAutomatedRotation: plan.isOff,
});

type Planned = Parameters<typeof planOf>[0] & { readonly disableAutomatedRotation: boolean };

/** Returns when the vault's own key is next rotated; 0: never. */
export function ownKeyDueMs(config: Planned, nowMs: number): Promise<number> {
  const plan = { ...planOf(config), isOff: config.disableAutomatedRotation };
  return nextRotationMs(plan, nowMs, nowMs);
}

/** The record key of a mount's only own key. */
const ONLY = 'config';

interface OwnKeyOptions<Known> {
  readonly engine: string;
  readonly rotator: KeyRotator;
  readonly keys: MountRecords<RotatingKey>;
  /** Reads the mount's configuration and key. @throws StrongroomError if the mount is not configured. */
  readonly known: (c: UsesMount) => Known;
  /** Describes the key to rotate: its name, server and schedule. @throws StrongroomError if there is no key. */
  readonly rotated: (
    known: Known,
  ) => Pick<KeyRotation, 'what' | 'server'> & { readonly config: Planned };
  /** The configuration that the key is written with: its kind of record, its path, and the key's fields as arguments. */
  readonly config: { readonly kind: number; readonly path: string; readonly fields: string };
  readonly summary: string;
  readonly pathTemplate: string;
  /** The response fields that describe the new key. */
  readonly response?: MessageSpec;
  readonly answer?: (keyId: string) => object;
}

/** Replaces the key with which the vault manages a cloud: on request, and when it is due. */
export function ownKey<Known>(options: OwnKeyOptions<Known>): {
  readonly records: Pick<RecordKind, 'ended' | 'changesOutside' | 'inRestore'>;
  readonly rotateRoot: Operation;
} {
  const { engine, rotator, keys, known, rotated, response = {}, answer } = options;
  const rotation = (mount: MountRef, found: Known): KeyRotation => {
    const { what, server, config } = rotated(found);
    return {
      id: `${engine} ${hex(mount.uuid)}`,
      what,
      keepsFormer: false,
      server,
      read: (storage) => keys.read({ storage, mount }, ONLY),
      write: (storage, account, wakeAtMs) =>
        keys.write({ storage, mount }, [ONLY], account, wakeAtMs),
      plan: (nowMs) => ownKeyDueMs(config, nowMs),
    };
  };
  return {
    records: {
      inRestore: cloudKeyInRestore({
        label: ['root credential', options.config.path],
        settings: [{ kind: options.config.kind, path: [ONLY] }],
        repair: (mount) =>
          `strongroom write ${mount}/${options.config.path} ${options.config.fields}`,
        async isAccepted({ mount, transact }, _, key) {
          const found = await transact((storage) => known({ storage, mount }));
          return await rotated(found).server.isAccepted(key, AbortSignal.timeout(TRY_MS));
        },
      }),
      changesOutside: () => true,
      // The background job rotates the key when it is due, and completes rotations that were interrupted.
      async ended(c) {
        const { mount } = c;
        const found = await c.transact((storage) => known({ storage, mount }));
        await rotator.rotateWhenDue(c, rotation(mount, found));
      },
    },
    rotateRoot: defineOperation({
      name: `${engine}.rotateRoot`,
      summary: options.summary,
      pathTemplate: options.pathTemplate,
      capability: 'update',
      engine,
      request: { mount: mountField },
      response: { revision, ...response } as MessageSpec,
      run: {
        kind: 'procedure',
        async handle(c) {
          const { mount } = c;
          const { result: found } = await c.transact((storage) => known({ storage, mount }));
          const changed = await rotator.rotate(asDuty(c, mount), rotation(mount, found));
          return { ...answer?.(changed?.key?.id ?? '') };
        },
      },
    }),
  };
}
