import type { Payload, StrongroomError } from '../../../lib/index.ts';
import { revision } from '../messages/common-fields.ts';
import { absent, type MessageOf } from '../messages/message.ts';
import type { ReadContext, WriteContext } from '../operations/contexts.ts';
import { defineOperation, type Operation } from '../operations/define-operation.ts';
import type { MessageSpec } from '../operations/operation.ts';
import { type ReadsMount, storeOf, type WritesMount } from '../records/mount-records.ts';
import { changedFields } from './changed-fields.ts';
import { NamedRecords, only } from './named-records.ts';
import { asSpelled } from './policy-spellings.ts';
import {
  type NamedRecordsOptions,
  type NoFields,
  type PutFace,
  type PutOptions,
  type RecordChange,
} from './record-options.ts';
import { isOutsideOnlyAfter } from './tenant-guards.ts';

export const engineMountField = {
  type: 'string',
  max: 512,
  about: 'Where the engine is mounted',
} as const;
export const authMountField = {
  ...engineMountField,
  about: 'Path of the auth method below "auth/"',
} as const;

type Inherited = 'what' | 'store' | 'onlyName' | 'http' | 'setting' | 'isCreatedByEither';

/** By default, `what` is "Config" and `onlyName` is "config". */
export interface MountSettingOptions<Stored extends object>
  extends Partial<Pick<NamedRecordsOptions<Stored, 'mount'>, Inherited>> {
  readonly type: string;
  /** Such as "{mount}/config" or "auth/{mount}/config". */
  readonly path: string;
  /** The number of its kind of record. */
  readonly kind: number;
  /** The fields that are stored as they are written. Reads show all but the sensitive ones. */
  readonly fields?: MessageSpec;
  /** The defaults, except for `fields` that are empty by default. They also apply to what older records lack. */
  readonly defaults?: Partial<Stored>;
  /** Further fields that reads show. */
  readonly readableFields?: MessageSpec;
  /** Returns the fields that are shown in another form than they are stored. */
  readonly describe?: (stored: Stored, c: ReadContext) => object;
  /** What a read returns or throws before the first write; by default it returns no fields. */
  readonly ifUnset?: 'defaults' | (() => StrongroomError);
}

interface ConfigureOptions<Stored extends object, More extends MessageSpec>
  extends PutFace,
    Pick<PutOptions<Stored, More>, 'answer' | 'responseFields'> {
  /** Further fields of the request, which are not merged. */
  readonly moreFields?: More;
  /** Returns the record to store. @throws StrongroomError to refuse the request */
  readonly checked?: (
    wanted: Stored,
    change: RecordChange<Stored, NoInfer<MessageOf<More>> & Payload>,
  ) => Stored | Promise<Stored>;
  /** The fields from which `isOutsideOnlyAfter` decides the record's `isOutsideOnly`. */
  readonly reach?: {
    readonly addresses: readonly (keyof Stored & string)[];
    readonly boundTo?: readonly (keyof Stored & string)[];
  };
  /** Returns warnings about a record that is accepted. Those of an auth method are also logged. */
  readonly warnings?: (stored: Stored, c: WriteContext, request: Payload) => readonly string[];
  /** The response has warnings even without the option `warnings`, as it always has for an auth method. */
  readonly warns?: true;
}

/** A setting of which a mount has only one, such as its connection. It has no name and no list. */
export class MountSetting<Stored extends object> extends NamedRecords<Stored> {
  readonly defaults: Stored;
  readonly #options: MountSettingOptions<Stored> &
    NamedRecordsOptions<Stored, 'mount'> & { readonly onlyName: string };

  constructor(declared: MountSettingOptions<Stored>) {
    const fields = Object.entries(declared.fields ?? {});
    const open = fields.filter(([, { sensitive }]) => sensitive !== true);
    const options = {
      what: 'Config',
      onlyName: 'config',
      store: storeOf<Stored>(declared.kind),
      ...declared,
      request: { mount: declared.path.startsWith('auth/') ? authMountField : engineMountField },
      readableFields: { ...Object.fromEntries(open), ...declared.readableFields },
    };
    super(options);
    this.#options = options;
    const usual = Object.fromEntries(
      fields.map(([name, field]) => [name, field.default ?? absent(field)]),
    );
    this.defaults = { ...usual, ...declared.defaults } as Stored;
  }

  override read(c: ReadsMount): Stored | undefined {
    const stored = this.#options.store.get(c, this.#options.onlyName);
    return stored && { ...this.defaults, ...stored };
  }

  /** The setting in force, if `fields` and `defaults` cover the whole record. */
  current(c: ReadsMount): Stored {
    return this.read(c) ?? this.defaults;
  }

  /** The record that a first write would merge, for operations that try settings without storing them. */
  draft(request: Payload): Stored {
    return {
      ...this.defaults,
      ...changedFields<MessageSpec>(this.#options.fields ?? {}, request, this.defaults),
    };
  }

  save(c: WritesMount, record: Stored): void {
    this.write(c, this.#options.onlyName, record);
  }

  /** The options of a write whose response shows the setting. */
  get echo() {
    const answer = (c: ReadContext, stored: Stored) => this.#shown(c, stored);
    return { responseFields: this.#options.readableFields, answer };
  }

  /** The operation that changes the `fields` in a request, and keeps the rest of the record. */
  configure<const More extends MessageSpec = NoFields>({
    checked,
    reach,
    warnings,
    ...options
  }: ConfigureOptions<Stored, More>): Operation {
    const isAuth = this.path.startsWith('auth/');
    return this.merge<MessageSpec, MessageSpec>({
      ...options,
      ...(isAuth && { warns: true }),
      fields: this.#options.fields ?? {},
      defaults: this.defaults,
      checked: async (changed, change) => {
        const { c, before } = change;
        const request = change.request as MessageOf<More>;
        const wanted = { ...this.defaults, ...before, ...changed };
        const after = (await checked?.(wanted, { ...change, request })) ?? wanted;
        if (reach === undefined) return after;
        return {
          ...after,
          isOutsideOnly: isOutsideOnlyAfter<keyof Stored & string, keyof Stored & string>(c, {
            ...reach,
            request,
            before,
            after,
          }),
        };
      },
      ...(warnings && {
        warnings(c, stored, _, request) {
          const notes = warnings(stored, c, request);
          if (isAuth) for (const note of notes) c.log.warn({ mount: c.mount.path }, note);
          return notes;
        },
      }),
    });
  }

  /** The operation that reads the setting. */
  show(summary: string): Operation {
    const { request, readableFields, http, ifUnset } = this.#options;
    return defineOperation({
      ...this.face('get'),
      http,
      summary,
      capability: 'read',
      request,
      response: { revision, ...readableFields },
      run: {
        kind: 'read',
        handle: (c) => {
          const stored = ifUnset === 'defaults' ? this.current(c) : this.read(c);
          if (stored === undefined && typeof ifUnset === 'function') throw ifUnset();
          return stored === undefined ? {} : this.#shown(c, stored);
        },
      },
    });
  }

  /**
   * The operation that deletes the setting, even if it is damaged.
   * @param dropped deletes what belongs to it, or throws to refuse the deletion.
   */
  remove(summary: string, dropped?: (c: WriteContext) => unknown): Operation {
    const { store, onlyName } = this.#options;
    return defineOperation({
      ...this.face('delete'),
      summary,
      capability: 'delete',
      request: this.requestOf('delete'),
      response: { revision },
      run: {
        kind: 'write',
        async handle(c) {
          await dropped?.(c);
          store.delete(c, onlyName);
          return {};
        },
      },
    });
  }

  #shown(c: ReadContext, stored: Stored): object {
    const { readableFields, describe } = this.#options;
    return only(readableFields, { ...asSpelled(stored), ...describe?.(stored, c) });
  }
}
