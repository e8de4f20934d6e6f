import type { Payload } from '../../lib/index.ts';
import {
  changedFields,
  changeOf,
  decodeRecord,
  defineOperation,
  encodeRecord,
  type MessageSpec,
  type MountRef,
  type Operation,
  type OperationFace,
  revision,
  type StorageTransaction,
  type StorageView,
  type WriteContext,
} from '../../vault/index.ts';
import { mountField } from './names.ts';

/** The configuration of a whole mount of an auth method, such as the address of its identity provider. */
export interface MountConfig<Stored> {
  readonly read: (storage: Pick<StorageView, 'get'>, mount: MountRef) => Stored | undefined;
  readonly write: (
    storage: Pick<StorageTransaction, 'put'>,
    mount: MountRef,
    stored: Stored,
  ) => void;
  /** Operations that write the configuration, and read it back without its secrets. */
  readonly operations: readonly Operation[];
}

const AT = ['config'] as const;
export const warnings = { type: { list: 'string' }, about: 'Warnings' } as const;

export function mountConfig<Stored extends object>(options: {
  /** Type of the auth method. */
  readonly auth: string;
  readonly kind: number;
  /** The end of the path; by default "config". */
  readonly path?: string;
  /** Names an additional configuration of the auth method. It becomes part of the operations' names. */
  readonly what?: string;
  /** Summaries of the two operations. */
  readonly summaries: readonly [put: string, get: string];
  /** Fields that can be written, and read back unless they are secrets. */
  readonly fields: MessageSpec;
  readonly requestOnly?: MessageSpec;
  readonly responseOnly?: MessageSpec;
  /** Defaults. They also apply to fields that older records lack. */
  readonly usual: Stored;
  readonly http?: OperationFace['http'];
  /** Whether the defaults are returned before anybody has written a configuration. */
  readonly showsDefaults?: boolean;
  /** Returns the configuration to store. @throws StrongroomError if it is invalid. */
  checked(
    stored: Stored,
    c: WriteContext,
    request: Payload,
    before: Stored | undefined,
  ): Stored | Promise<Stored>;
  /** Warnings about settings that are accepted but risky. They are returned to the caller and logged. */
  warnings?(stored: Stored, request: Payload): readonly string[];
  /** Returned fields that are not stored in that form. */
  describe?(stored: Stored): object;
}): MountConfig<Stored> {
  const { auth, kind, fields, usual, http, path = 'config', what = '' } = options;
  const pathTemplate = `auth/{mount}/${path}`;
  const read: MountConfig<Stored>['read'] = (storage, mount) => {
    const bytes = storage.get(mount.area(kind), AT);
    return bytes === undefined ? undefined : { ...usual, ...decodeRecord<Stored>(bytes) };
  };
  const write: MountConfig<Stored>['write'] = (storage, mount, stored) =>
    storage.put(mount.area(kind), AT, encodeRecord(stored));
  const request = { ...changeOf(fields), ...options.requestOnly };
  const own = Object.fromEntries(Object.entries(request).filter(([name]) => name in usual));
  const open = Object.entries(fields).filter(([, { sensitive }]) => sensitive !== true);
  const readable: MessageSpec = { ...Object.fromEntries(open), ...options.responseOnly };
  return {
    read,
    write,
    operations: [
      defineOperation({
        name: `${auth}.configure${what}`,
        summary: options.summaries[0],
        pathTemplate,
        capability: 'update',
        setting: {},
        auth,
        http,
        request: { mount: mountField, ...request } as MessageSpec,
        response: { revision, warnings },
        run: {
          kind: 'write',
          async handle(c, input: Payload) {
            const before = read(c.storage, c.mount);
            const changed = changedFields<MessageSpec>(own, input, before, usual);
            const wanted: Stored = { ...usual, ...before, ...changed };
            const stored = await options.checked(wanted, c, input, before);
            write(c.storage, c.mount, stored);
            const notes = options.warnings?.(stored, input) ?? [];
            for (const warning of notes) c.log.warn({ mount: c.mount.path }, warning);
            return { warnings: notes };
          },
        },
      }),
      defineOperation({
        name: `${auth}.get${what}Config`,
        summary: options.summaries[1],
        pathTemplate,
        capability: 'read',
        auth,
        http,
        request: { mount: mountField },
        response: { revision, ...readable },
        run: {
          kind: 'read',
          handle({ storage, mount }) {
            const found = read(storage, mount) ?? (options.showsDefaults ? usual : undefined);
            if (found === undefined) return {};
            const stored = Object.entries(found).filter(([name]) => name in readable);
            return { ...Object.fromEntries(stored), ...options.describe?.(found) };
          },
        },
      }),
    ],
  };
}
