import { type Payload, StrongroomError } from '../../../lib/index.ts';
import type { MessageOf } from '../messages/message.ts';
import type { ProcedureContext, ReadContext, WriteContext } from '../operations/contexts.ts';
import type { Operation } from '../operations/define-operation.ts';
import type { HttpForm, MessageSpec } from '../operations/operation.ts';
import type { OwnerKind, RecordStore } from '../records/record-store.ts';
import { type ChangeOf } from './changed-fields.ts';
import type { Setting } from './setting.ts';

/** The rule for names of records. */
export interface NameForm {
  isName(input: string): boolean;
  /** Validates a name. @throws StrongroomError `request.invalid` for other names, with the rule in the message. */
  check(input: string): string;
}

export interface NamedRecordsOptions<Stored extends object, Owner extends OwnerKind> {
  /** Type of the plug-in. */
  readonly type: string;
  /** The kind of record, such as "Role": its operations are `TYPE.putRole`, `TYPE.listRoles` and so on. */
  readonly what: string;
  /** The record's noun in error messages, if it differs from `what`. */
  readonly noun?: string;
  /** The path of a record, which ends with the field for its name: "auth/{mount}/role/{name}". */
  readonly path: string;
  /** Another path of the same records, whose restrictions in policies apply too. */
  readonly alsoAt?: string;
  /** The fields in `path`. If the name has `folded`, it is stored in that spelling and found in any. */
  readonly request: MessageSpec;
  readonly store: RecordStore<Stored, Owner>;
  /** The fields that are shown of a record. */
  readonly readableFields: MessageSpec;
  /** The fields that a list shows of each record; by default only the names. */
  readonly listed?: MessageSpec;
  /** Another path of the list, for clients that look for it there. */
  readonly listAlsoAt?: string;
  /** The field for the names in a list; by default "keys". */
  readonly listedAs?: 'keys' | 'names';
  /** Named messages for responses; by default they contain only a revision. */
  readonly answers?: { readonly put?: MessageSpec; readonly delete?: MessageSpec };
  readonly names?: NameForm;
  /** The name under which the only record is stored, if `path` has none. */
  readonly onlyName?: string;
  /** More about the setting; false for records that are none, such as keys. */
  readonly setting?: Setting | false;
  readonly rootNamespaceOnly?: boolean;
  /** All of its operations need `sudo`. */
  readonly needsSudo?: true;
  readonly isCreatedByEither?: boolean;
  readonly isReadAt?: string;
  /** Built-in records, which always exist and can't be deleted. */
  readonly builtIn?: Readonly<Record<string, Stored>>;
  /** How the operations differ from the default in Vault's HTTP API. */
  readonly http?: HttpForm;
  /** The error code if a record doesn't exist; by default `TYPE.not-found`. */
  readonly notFound?: string;
}

export interface PutFace {
  /** The parts of the setting's declaration that need the plug-in's dependencies. */
  readonly setting?: Setting;
  readonly summary: string;
  /** The setting's `defaults`. */
  readonly defaults?: Setting['defaults'];
  /** The last part of the operation's name, if it is not "put" with `what`. */
  readonly name?: string;
  /** Selects the writes that need `sudo`. */
  readonly needsSudo?: (request: Payload) => boolean;
  readonly consent?: Operation['consent'];
  /** Replaces the records' `http` for the write. */
  readonly http?: HttpForm;
  /** Whether a new record needs the capability `create`; by default true for a mount's records with names. */
  readonly needsCreate?: boolean;
  /** Whether the write is refused while a disk is nearly full; by default true if it has a name or needs `create`. */
  readonly addsData?: boolean;
}

export interface PutOptions<Stored extends object, Input extends MessageSpec> extends PutFace {
  /** The fields of the request, besides the name. */
  readonly requestFields: Input;
  /** Returns the record to store. @throws StrongroomError to refuse the request */
  readonly changed: (
    c: WriteContext,
    payload: MessageOf<Input>,
    before: Stored | undefined,
    name: string,
    warn: (warnings: readonly string[]) => void,
  ) => Stored | Promise<Stored>;
  /** Returns warnings about a record that is accepted. */
  readonly warnings?: (
    c: WriteContext,
    record: Stored,
    name: string,
    payload: MessageOf<Input>,
  ) => readonly string[] | Promise<readonly string[]>;
  /** Returns the fields of the response, such as the new version. */
  readonly answer?: (c: WriteContext, record: Stored, name: string) => object;
  /** The fields of `answer`, unless `answers.put` declares them. */
  readonly responseFields?: MessageSpec;
  /** The response has warnings even without the option `warnings`, such as those passed to `warn`. */
  readonly warns?: true;
  /** The stored record is not read, so the write also replaces a damaged one. */
  readonly ignoresStored?: true;
}

export type NoFields = Record<never, never>;

/** A write that is being checked. */
export interface RecordChange<Stored, Request> {
  readonly c: WriteContext;
  readonly request: Request;
  readonly before: Stored | undefined;
  readonly name: string;
  readonly warn: (warnings: readonly string[]) => void;
}

export interface MergeOptions<
  Stored extends object,
  Fields extends MessageSpec,
  More extends MessageSpec,
> extends Omit<
    PutOptions<Stored, NoInfer<ChangeOf<Fields> & More>>,
    'requestFields' | 'changed' | 'defaults'
  > {
  readonly fields: Fields;
  /** The values of a new record, except "", 0, false and empty lists. */
  readonly defaults?: NoInfer<Partial<MessageOf<Fields>>>;
  /** Further fields of the request, which are not merged. */
  readonly moreFields?: More;
  /** Returns the record to store. @throws StrongroomError to refuse the request */
  readonly checked: (
    wanted: NoInfer<MessageOf<Fields>>,
    change: RecordChange<Stored, NoInfer<MessageOf<ChangeOf<Fields> & More>>>,
  ) => Stored | Promise<Stored>;
}

export interface PutOutsideOptions<Input extends MessageSpec> extends PutFace {
  /** The fields of the request, besides the name. */
  readonly requestFields: Input;
  /** Calls the other server, and stores the record with `write`. @returns warnings */
  readonly put: (
    c: ProcedureContext,
    payload: MessageOf<Input>,
    name: string,
  ) => Promise<readonly string[]>;
}

export interface OtherOptions<Stored extends object> {
  /** Summaries that replace the default ones. */
  readonly get?: string;
  readonly delete?: string;
  /** The fields that are shown, if they differ from what is stored. */
  readonly describe?: (record: Stored, c: ReadContext, name: string) => object | Promise<object>;
  /** The reason why a record can't be deleted, if there is one. */
  readonly deleteRefusal?: (name: string) => StrongroomError | undefined;
  /** For records with a history of their own: compares it with a deletion's `cas`. @throws StrongroomError */
  readonly checkVersion?: (
    c: WriteContext,
    name: string,
    record: Stored | undefined,
    cas: number,
  ) => void;
  /** Deletes what belongs to a record. @throws StrongroomError to refuse the deletion */
  readonly dropped?: (c: WriteContext, name: string, record: Stored) => unknown;
  /** Like `dropped`, for a record that can't be decrypted. With `dropped` alone, only an operator can delete that. */
  readonly droppedDamaged?: (c: WriteContext, name: string) => unknown;
  /** Returns warnings about what depended on a record that is being deleted. */
  readonly deleteWarnings?: (
    c: WriteContext,
    name: string,
    record: Stored,
  ) => readonly string[] | Promise<readonly string[]>;
}
