import type { Cancellation, Payload } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { ParameterScope } from '../../policy/parameter-fields.ts';
import type { Capability } from '../../policy/policy-rule.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { Release } from '../../storage/data-formats.ts';
import type { StorageView } from '../../storage/storage.ts';

/**
 * The type of one field of a request or response. From these come request validation, the audit
 * record (which fields are hashed), the OpenAPI document and the CLI's help. Field names and types
 * are those of the protobuf message, in lower camel case: `bytes` is a Uint8Array, every integer a
 * number, `map` a Record<string, string>, `list` an array.
 */
export interface FieldSpec {
  readonly type:
    | 'string'
    | 'bytes'
    | 'uint32'
    | 'uint64'
    | 'bool'
    | 'map'
    | { readonly list: FieldSpec['type'] }
    | { readonly message: Readonly<Record<string, FieldSpec>> };
  /** For a string that contains JSON: over HTTP it is sent as JSON, not as text. */
  readonly isJson?: boolean;
  /** With `isJson`: the value is a list, so the HTTP API doesn't merge its objects into one. */
  readonly isJsonList?: boolean;
  /** For a JSON object whose fields clients send at the top of the body: policies see each of them as a parameter. */
  readonly isSpread?: boolean;
  readonly inRules?: RuleForm;
  /** For a name in a path that has no blanks or slashes: as in Vault, the HTTP API has no path for other names. */
  readonly isName?: boolean;
  /**
   * For a text, or each text of a list, whose spellings have the same effect: returns the one that policies, approvers,
   * the audit log and the handler get. The values of rules pass through it, too, with their "*". It must not throw.
   */
  readonly canonical?: (text: string) => string;
  /** Like `canonical`, for a part of the path or a text that is shown as it was sent: only policies get the result. */
  readonly folded?: (name: string) => string;
  /**
   * For a field that can be an id or a name: returns the other names of the same thing. A rule that refuses one of
   * them refuses all.
   */
  otherNames?(storage: StorageView, mount: MountRef, name: string): readonly string[];
  /**
   * For an older name of a field: the field's present name. The value is moved there before anything else looks at the
   * request, so policies, the audit log and handlers know one name. If both are given, the present name counts.
   */
  readonly olderNameFor?: string;
  /**
   * For a field of a setting that says where the node connects. A `url` may also be "host:port", or a list or map of
   * them, and is checked against the tenant's networks before the write. If only a `driver` can read the field, the
   * handler passes its addresses to `Egress.admit`.
   */
  readonly address?: 'url' | 'driver';
  /** For a field of a setting with names that a tenant's profile must have in this list. */
  readonly listedIn?: 'hsmKeys' | 'rotationPrograms';
  /** The default value can be distinguished from "not given" (proto3 `optional`). */
  readonly optional?: boolean;
  /** The field is secret, so the audit log contains only its keyed hash. */
  readonly sensitive?: boolean;
  /** For a sensitive field of a request or response that contains JSON: the audit log also has a hash of each value in it. */
  readonly hasValues?: boolean;
  /** The audit log omits this response field, because the request already contains the same. */
  readonly unaudited?: boolean;
  /** The field isn't secret, but the audit log contains only its hash: it is long, or may get a secret by mistake. */
  readonly isHashed?: true;
  /** For sensitive fields that aren't secret, such as a path: people who must approve the request can read it. */
  readonly approversRead?: boolean;
  /** The maximum: of the number itself, of the bytes of a string or bytes field, or of the items of a list or map. */
  readonly max?: number;
  /** For a field of a setting: its value if the first write leaves it out, unless that is empty. */
  readonly default?: string | number | boolean;
  /** For a text of a setting: its valid values, with "" if it may be empty. They are checked after the merge. */
  readonly choices?: readonly string[];
  /** For a field of a setting: the changes that only allow more. A restore undoes those, and carries all others. */
  readonly widenedBy?: Widening;
  /** Repeats the handler's checks that need no stored data, so that a file can be checked first. @throws StrongroomError */
  precheck?(request: Payload): void;
  /** For a list of texts: the maximum number of bytes of each. */
  readonly itemMax?: number;
  /**
   * The field's name in Vault's API, if that isn't its own name in lower case, such as `max_leases` for `max`. If there
   * are several, all are accepted and the first is used in answers. If the list is empty, the value only comes from the
   * path.
   */
  readonly httpName?: string | readonly string[];
  /** For a string that people type, such as a password: over HTTP, a line break at its end is left out. */
  readonly isTyped?: boolean;
  /** Converts the field's JSON in a request over Vault's API. */
  readonly fromHttp?: (sent: unknown) => unknown;
  /**
   * Converts the field's value for a response over Vault's API; undefined leaves it out.
   * @param value in its usual JSON form, such as a date for a time.
   * @param raw as the handler returned it, such as milliseconds.
   */
  readonly toHttp?: (value: never, response: Payload, raw: never) => unknown;
  /** The value that -1 means in Vault's API, where clients send it to switch a setting off. */
  readonly httpOff?: number;
  /** How a response over Vault's API shows that the field is not set; by default as an empty value. */
  readonly httpUnset?: 'left-out' | 'null';
  /** Marks a field that the last release lacks, with the coming release. */
  readonly since?: Release;
  readonly about: string;
}

/**
 * - `growth`: a flag is set, a list gains items, or a limit rises.
 * - `enabling`: the setting does nothing while this flag is off, so no change of that state restricts anything.
 * - `anything`: the value restricts nothing.
 */
export type Widening = 'growth' | 'enabling' | 'anything';

/** How rules about parameters see a field that has several values, or that a route renames, nests, converts or adds. */
interface RuleForm {
  /** Further names by which the route reads it. Refusals use the first. */
  readonly names?: readonly string[];
  /** The other parameter that clients send for it, or its location inside one, such as "options.cas". */
  readonly sentAt?: string;
  /** Returns what they send there, also for the field's default value; undefined for nothing. */
  readonly sentValue?: (value: never, request: Payload) => unknown;
  /** Returns the field's values that a rule's value stands for; undefined if that is unknown. */
  readonly values?: (written: unknown) => readonly unknown[] | undefined;
  /** For a text that the handler splits at its commas: each item has to be allowed. */
  readonly isCommaList?: boolean;
  /** For a list of messages with fields of the request: the rules for those fields apply to each item. */
  readonly isBatch?: boolean;
  /** For the fields that say whom a certificate is valid for: a name that is denied in one is denied in all. */
  readonly isCertifiedName?: boolean;
  /** For bytes that clients send as JSON. */
  readonly isJson?: boolean;
  /** For `isSpread`: returns the fields, if they aren't simply the members of the value. */
  readonly members?: (request: Payload) => Payload;
  /** Which rules apply to the field itself. By default all do, or none with `isSpread`. */
  readonly scope?: ParameterScope | 'none';
}

export type MessageSpec = Readonly<Record<string, FieldSpec>>;

/** The context that a handler gets in addition to its request. */
export interface OperationContext<Storage extends StorageView = StorageView> {
  readonly storage: Storage;
  readonly log: Logger;
  readonly signal: Cancellation;
  /** The wall time, read once for each request, so that everything it writes has the same time. */
  readonly nowMs: number;
}

/**
 * One operation, declared once. Its gRPC method, HTTP route, OpenAPI entry, CLI help and audit record all come from
 * here. `vault/` extends this with the handler and the authorisation, and the APIs use only these fields.
 */
export interface OperationFace {
  /** The operation's name. "kv.put" is the gRPC method `KvService/Put`. */
  readonly name: string;
  readonly summary: string;
  /** The path for policies, such as `{mount}/data/{path}`. */
  readonly pathTemplate: string;
  /** If several fields can name the same thing: the path template for each of them. */
  readonly namedBy?: Readonly<Record<string, string>>;
  readonly capability: Capability | 'create-or-update' | 'none';
  /** Whether the operation needs a token; an `anonymous` one doesn't. */
  readonly access: 'token' | 'anonymous';
  readonly effect: 'read' | 'write';
  /** Whether it is a login that any node may check, so that its proof can normally be presented again. */
  readonly isRepeatableLogin?: boolean;
  readonly request: MessageSpec;
  readonly response: MessageSpec;
  readonly http?: HttpForm;
}

/** A response over HTTP without the usual envelope: a file, or a message of another protocol. */
export interface RawResponse {
  /** The HTTP status; by default 200. */
  readonly status?: number;
  /** The type of the body, such as "application/pkix-cert". */
  readonly type?: string;
  readonly body?: Uint8Array | string;
  /** Headers by lower-case name. They replace the usual ones, such as `cache-control: no-store`. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** Where Vault's API differs from what follows from the operation's declaration. */
export interface HttpForm {
  /** Templates of other paths for the same operation. */
  readonly alsoAt?: readonly string[];
  /** The values of omitted fields at one of those paths, by its template. */
  readonly defaultsAt?: Readonly<Record<string, Readonly<Record<string, string | boolean>>>>;
  /** For lists: the field that identifies an item. The items are then in `key_info`, beside the `keys`. */
  readonly keyedBy?: string;
  /** For a `keyedBy` list whose items have whole paths: use only their names in the folder. */
  readonly isOneFolder?: boolean;
  /**
   * Changes the form of the response: `nothing` has no body, `begun` says that the work has started, `if-new` has
   * fields only if something was created, `bare` has no envelope, and `twice` repeats the fields outside `data` for
   * older clients.
   */
  readonly responseForm?: 'nothing' | 'begun' | 'if-new' | 'bare' | 'twice';
  /** A response that has nothing but warnings always has a body, also if they only name policies that don't exist. */
  readonly warnsInBody?: boolean;
  /** The field of type `bytes` that gets the whole body of the request, as it was sent. */
  readonly bodyField?: string;
  /** The media type that a body for `bodyField` must have. */
  readonly bodyType?: string;
  /** Returns a response without the envelope; undefined means "not found". */
  rawAnswer?(response: Payload, request: { readonly method: string }): RawResponse | undefined;
  /** A read whose fields are too long for a URL, so it is sent by POST. */
  readonly isPosted?: boolean;
  /** The status of an incomplete answer, such as for a batch that failed in part. */
  statusOf?(response: Payload, request: Payload): number | undefined;
  /** The response of a lookup that finds nothing, instead of an error: this text, or no body if it is empty. */
  readonly ifNotFound?: string;
  /** The operation has a route in `api/http/vault-api/`, and none follows from its declaration. */
  readonly hasOwnRoute?: boolean;
  /** If `when` holds for the declared fields of a request, its other fields go into this one as a JSON object. */
  readonly otherFields?: {
    readonly into: string;
    readonly except: readonly string[];
    when(request: Payload): boolean;
  };
  /** The request's time limit, if the default is too short. */
  readonly timeoutMs?: number;
  /** Settings that tools write and read back, but that have only one value here. Others are refused. */
  readonly fixed?: Readonly<Record<string, FixedSetting>>;
}

export interface FixedSetting {
  /** The setting's only value, as it is shown. */
  readonly is: unknown;
  /** Other accepted values with the same meaning. */
  readonly or?: readonly unknown[];
  /** The reason, for the error message. */
  readonly why: string;
}
