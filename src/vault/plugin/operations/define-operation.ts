import type { ErrorCode, Payload } from '../../../lib/index.ts';
import { invariant, StrongroomError } from '../../../lib/index.ts';
import type { RuleChoice } from '../../../replication/regions/index.ts';
import { ParameterFields } from '../../policy/parameter-fields.ts';
import { type Capability, folderPath, isOfFolder } from '../../policy/policy-rule.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageTransaction, StorageView } from '../../storage/storage.ts';
import { warnings } from '../messages/common-fields.ts';
import type { MessageOf, ResponseFields } from '../messages/message.ts';
import type { Setting } from '../settings/setting.ts';
import { isBound, withSteeringFields } from '../settings/setting-fields.ts';
import { grantsPolicies, warningOfAbsent } from './absent-policies.ts';
import type { AlsoNeeded } from './also-needed.ts';
import type { ReadContext } from './contexts.ts';
import type { GuardedAction } from './guarded-action.ts';
import type { MessageSpec, OperationFace } from './operation.ts';
import type { BoundRun, OperationRun, UndeclaredFields } from './operation-run.ts';
import {
  type KnownNames,
  type OtherPathFinder,
  otherPathFinder,
  type RequestScope,
} from './other-paths.ts';
import { authMountPath, pathFinder, templateParts, templatesOf } from './path-template.ts';
import type { PortClient, PortClientContext } from './port-client.ts';
import {
  carriedParameters,
  declaredParameters,
  type GuardedParameters,
  providedParameters,
} from './request-parameters.ts';

export interface OperationOptions<
  Request extends MessageSpec,
  Response extends MessageSpec,
  Run = OperationRun<Request, Response>,
> {
  readonly name: string;
  readonly summary: string;
  readonly pathTemplate: string;
  /**
   * If several fields can name the same thing: the path template for each of them. A request may use only one, so
   * that policies are checked for exactly the thing that it reaches.
   */
  readonly namedBy?: { readonly [Name in keyof Request & string]?: string };
  readonly capability: OperationFace['capability'];
  readonly access?: 'token' | 'anonymous';
  /** For the write of a whole setting, such as a role. */
  readonly setting?: Setting | undefined;
  /** For operations that only the engine's own port sends: identifies its client. Tokens are refused. */
  portClient?(c: PortClientContext, request: MessageOf<Request>): PortClient | undefined;
  /** Requires `sudo` in addition to the capability: always, or for some requests. */
  needsSudo?(request: MessageOf<Request>): boolean;
  /** Whether the request uses `sudo`, if the handler checks for it itself so that it can explain a refusal. */
  requestsSudo?(request: MessageOf<Request>): boolean;
  /** Computes the path for policies, if a template isn't enough. */
  policyPath?(request: MessageOf<Request>): string;
  /**
   * Templates of other paths for the same request, in addition to those in `http`. Policies that deny or limit one of
   * them apply to all. A function replaces all templates, if the paths depend on the request's fields.
   */
  readonly alsoAt?: readonly string[] | ((request: MessageOf<Request>) => readonly string[]);
  /** The values of fields in the `alsoAt` templates that the request leaves out. */
  readonly pathDefaults?: { readonly [Name in keyof Request & string]?: string };
  /**
   * Like `pathDefaults`, but from stored data. It can also return another name of the request's target, or `null` if
   * there is none.
   */
  knownAs?(
    request: MessageOf<Request>,
    scope: RequestScope,
  ): { readonly [Name in keyof Request & string]?: KnownNames[string] };
  /** Returns the further rights that the request needs because of stored data. @throws StrongroomError */
  alsoNeeds?(request: MessageOf<Request>, scope: RequestScope): AlsoNeeded;
  /**
   * For the read of a secret: how its response is limited to some of the secret's fields. Without this, a rule with
   * `readable_fields` doesn't allow the operation.
   */
  readonly byFields?: {
    accepts(request: MessageOf<Request>): boolean;
    limit(response: ResponseFields<Response>, fields: readonly string[]): ResponseFields<Response>;
  };
  /**
   * For a list: the handler leaves out the names that `isShown` of its context rejects. Without this, a rule with
   * `list_scan_response_keys_filter_path` doesn't allow the operation.
   */
  readonly filtersNames?: true;
  /** Fields that are part of the path, in addition to those of the template. */
  readonly alsoInPath?: readonly (keyof Request & string)[];
  readonly guardedParameters?: GuardedParameters<keyof Request & string>;
  /** Further fields that rules can name, whose values the handler passes to `requireCarried`. */
  readonly carriedFields?: MessageSpec;
  /** For `create-or-update`: whether the request's target exists already. */
  exists?(
    storage: StorageView,
    mount: MountRef,
    request: MessageOf<Request>,
    namespace: NamespaceRef,
  ): boolean;
  /**
   * For `create-or-update`: only the handler can find out whether the target exists. It runs if the caller has either
   * right, and must call `requireAllowed` before it changes anything.
   */
  readonly checksExistence?: true;
  /** Only some of its responses have a lease, so the lease quota applies when the handler calls `admitLease`. */
  readonly admitsLease?: true;
  /**
   * Either `create` or `update` is enough to create the target, because Vault requires one and our first release
   * required the other. Changing the target always takes `update`.
   */
  readonly isCreatedByEither?: boolean;
  /**
   * The template of another path that shows the same or more, so `read` there is also enough. A rule that restricts
   * this one still applies.
   */
  readonly isReadAt?: string;
  /** For logins whose names are usually stored in lower case: whether this mount keeps their case. */
  readonly keepsCase?: (storage: StorageView, mount: MountRef) => boolean;
  /** For logins: the requested role, if no field names it. Quotas use it. */
  roleOf?(
    storage: Pick<StorageView, 'get'>,
    mount: MountRef,
    request: MessageOf<Request>,
  ): string | undefined;
  /**
   * For logins with a password: the normalised name whose wrong passwords are counted. After several, the name is
   * locked, whether it exists or not.
   */
  guessedName?(request: MessageOf<Request>): string;
  /**
   * For logins of programs: like `guessedName`, but failures only count if the mount has a lockout rule of its own. Many
   * machines share such a name, so by default one with an outdated secret must not lock out the others.
   */
  sharedName?(request: MessageOf<Request>): string;
  /** Under dual control: what the custodians must consent to; undefined if this request needs nobody. */
  consent?(context: ReadContext, request: MessageOf<Request>): Guarded;
  /** The operation is only allowed in the root namespace. */
  readonly rootNamespaceOnly?: boolean;
  /** For writes: an error code which means that the work was already done. The request then succeeds with `answer`. */
  readonly doneWhen?: { readonly code: ErrorCode; readonly answer: ResponseFields<Response> };
  /** The operation also runs in a locked namespace. */
  readonly runsWhenLocked?: true;
  /** The type of the engine at the request's `mount`. */
  readonly engine?: string;
  /** The type of the auth method at the request's `mount`, which is the path below `auth/`. */
  readonly auth?: string;
  /**
   * The operation adds data, so it is refused while a disk is nearly full. Other writes are still allowed, because they
   * free space, change existing data or take permissions away.
   */
  readonly addsData?: boolean;
  /**
   * The operation only ends access or frees space, as each with the capability `delete` does. A tenant that is full can
   * still run it, and it has a rate limit of its own.
   */
  readonly onlyRemoves?: boolean;
  /**
   * Whether such another write may add only a little (`GrowthGuard`). By default true, except for deletes, and for
   * procedures, which may have changed another server before they store the result. Revocations declare false.
   * The procedures of mounts still have a budget, which is checked before they start.
   */
  readonly limitsGrowth?: boolean;
  /** Each request creates something new, such as a certificate, so those with one path needn't queue. */
  readonly makesNew?: boolean;
  /**
   * Requests with the same queue run one after the other in each namespace, whatever their paths. Declare it if the
   * handler lists a folder that these requests change, because they would otherwise conflict until they give up.
   */
  readonly queue?: string;
  /**
   * The handler counts the use of a token with limited uses itself, with `takeUse` in the transaction that makes the
   * request succeed. A refused request then doesn't use up a one-time code.
   */
  readonly takesUse?: true;
  readonly local?: LocalUse<MessageOf<Request>>;
  /** The number of the only node that can answer the request; undefined: any node can. */
  answeredBy?(request: MessageOf<Request>): number | undefined;
  readonly streams?: Operation['streams'];
  /** Whether clients may retry the operation. By default, this follows from its effect. */
  readonly repeat?: Operation['repeat'];
  readonly http?: OperationFace['http'];
  readonly request: Request;
  readonly response: Response;
  readonly run: Run;
}

/**
 * Lets the operator's consistency setting apply to an operation, so that it may run on older state without the leader.
 * Never declare it for administration, or for anything that counts uses. A write that commits still goes to the leader.
 */
interface LocalUse<Request> extends RuleChoice {
  /** Limits it to some requests. It runs before the caller is known. */
  when?(
    request: Request,
    scope: Pick<RequestScope, 'storage' | 'mount'> & { readonly token: string | undefined },
  ): boolean;
}

/** A declared operation, with how it is authorised and run. */
export interface Operation extends OperationFace {
  /** Which side, if any, sends a stream of messages. */
  readonly streams?: 'request' | 'response';
  /**
   * Whether a client that got no response may retry: always, with the same request id, or never, because the operation
   * works outside the log or shows something only once.
   */
  readonly repeat: 'always' | 'by-id' | 'never';
  readonly setting: Setting | undefined;
  /** For writes of an engine's data with versions. Settings need none. */
  readonly requireAsApproved?: (
    storage: StorageTransaction,
    mount: MountRef,
    request: Payload,
    approvedRevision: number,
  ) => void;
  readonly portClient:
    | ((c: PortClientContext, request: Payload) => PortClient | undefined)
    | undefined;
  needsSudo(request: Payload): boolean;
  requestsSudo(request: Payload): boolean;
  policyPath(request: Payload): string;
  /** Finds the other paths of a request. Undefined if it can't have any. */
  readonly otherPaths: OtherPathFinder | undefined;
  /** Returns the further rights that a request needs; undefined if the operation's own capability is enough. */
  readonly alsoNeeds: ((request: Payload, scope: RequestScope) => AlsoNeeded) | undefined;
  /** Limits a response to some fields of a secret; undefined if the operation needs the right to read all. */
  readonly byFields:
    | {
        accepts(request: Payload): boolean;
        limit(response: Payload, fields: readonly string[]): Payload;
      }
    | undefined;
  /** Whether the handler applies the filter that policies put on a list. */
  readonly filtersNames: boolean;
  /** The request's fields, by the names that policies use. */
  parameters(request: Payload): Payload;
  /** The same for the values that its handler has found inside another field. */
  carriedParameters(items: readonly Payload[]): Payload;
  readonly parameterFields: ParameterFields;
  /** Whether the request's target exists. @param mount undefined for the vault's own operations. */
  exists(
    storage: StorageView,
    mount: MountRef | undefined,
    request: Payload,
    namespace: NamespaceRef,
  ): boolean;
  readonly checksExistence: boolean;
  readonly admitsLease: boolean;
  readonly isCreatedByEither: boolean;
  /** The other path at which `read` is also enough. */
  readonly isReadAt: ((request: Payload) => string) | undefined;
  readonly keepsCase: ((storage: StorageView, mount: MountRef) => boolean) | undefined;
  /** The role of a login in lower case; "" if there is none. */
  roleOf(storage: Pick<StorageView, 'get'>, mount: MountRef, request: Payload): string;
  /** The name whose wrong passwords are counted; undefined if the login has no password. */
  guessedName(request: Payload): string | undefined;
  /** The name whose failed logins are counted if the mount has a lockout rule of its own. */
  sharedName(request: Payload): string | undefined;
  /** When failed logins lock a name out. */
  readonly locksOut: LocksOut;
  readonly consent: ((context: ReadContext, request: Payload) => Guarded) | undefined;
  readonly rootNamespaceOnly: boolean;
  readonly doneWhen: { readonly code: ErrorCode; readonly answer: Payload } | undefined;
  readonly runsWhenLocked: boolean;
  readonly engine: string | undefined;
  /** The only node that can answer a request; undefined if requests name none. */
  readonly answeredBy: ((request: Payload) => number | undefined) | undefined;
  /** The path of the engine's mount, from the value of the field `mount`. */
  mountPath(request: Payload): string;
  readonly addsData: boolean;
  readonly onlyRemoves: boolean;
  readonly limitsGrowth: boolean;
  readonly makesNew: boolean;
  readonly queue: string | undefined;
  readonly takesUse: boolean;
  readonly local: LocalUse<Payload> | undefined;
  readonly run: BoundRun;
}

type Guarded = GuardedAction | undefined | Promise<GuardedAction | undefined>;

export type LocksOut = 'by-default' | 'if-tuned' | 'never';

/** An operation, or a type that fails the type check and names the undeclared fields. */
type Checked<Fields> = [Fields] extends [never]
  ? Operation
  : { readonly undeclaredResponseFields: Fields };

/** Declares an operation. The types of its handler follow from its messages. */
export function defineOperation<
  const Request extends MessageSpec,
  const Response extends MessageSpec,
  Run extends OperationRun<Request, Response>,
>(options: OperationOptions<Request, Response, Run>): Checked<UndeclaredFields<Run, Response>>;
export function defineOperation<Request extends MessageSpec, Response extends MessageSpec>(
  options: OperationOptions<Request, Response>,
): Operation {
  const typed = (request: Payload) => request as MessageOf<Request>;
  const namedBy = options.namedBy as OperationFace['namedBy'];
  const path = {
    pathTemplate: options.pathTemplate,
    ...(namedBy === undefined ? {} : { namedBy }),
  };
  const fields = options.setting
    ? withSteeringFields(options.request, options.setting)
    : options.request;
  const inRules = () => ({ ...options.carriedFields, ...fields });
  const fromTemplate = pathFinder({ ...path, request: options.request });
  // The cast drops the messages' types. This is safe, because the vault checks each request against the same
  // declaration.
  const run = options.run as unknown as BoundRun;
  const isGranting = grantsPolicies(options.request, run);
  const effect = options.run.kind === 'read' || onlyReads(options) ? 'read' : 'write';
  const policyPath = (request: Payload) => {
    const found = options.policyPath?.(typed(request)) ?? fromTemplate(request);
    return isOfFolder(options.capability) ? folderPath(found) : found;
  };
  const inPath = new Set(
    templatesOf(path)
      .flatMap((template) => templateParts(template).filter((_, at) => at % 2 === 1))
      .concat(options.alsoInPath ?? []),
  );
  return {
    name: options.name,
    summary: options.summary,
    capability: options.capability,
    access: options.run.kind === 'login' ? 'anonymous' : (options.access ?? 'token'),
    effect,
    setting: options.setting,
    isRepeatableLogin: run.kind === 'login' && run.onAnyNode !== undefined,
    repeat: options.repeat ?? (effect === 'read' ? 'always' : 'by-id'),
    request: fields,
    response: responseOf(options, isGranting),
    portClient: options.portClient && ((c, request) => options.portClient?.(c, typed(request))),
    needsSudo: (request) =>
      request['reuseCredentials'] === true || (options.needsSudo?.(typed(request)) ?? false),
    requestsSudo: (request) => options.requestsSudo?.(typed(request)) ?? false,
    policyPath,
    otherPaths: otherPathsOf(options, templatesOf(path), policyPath),
    alsoNeeds:
      options.alsoNeeds &&
      ((request, scope) => options.alsoNeeds?.(typed(request), scope) ?? { access: [] }),
    byFields: options.byFields as Operation['byFields'],
    filtersNames: options.filtersNames ?? false,
    parameters: (request) => providedParameters(fields, inPath, request),
    carriedParameters: (items) => carriedParameters(inRules(), items),
    parameterFields: new ParameterFields(
      () => declaredParameters(inRules(), inPath, options.guardedParameters?.own),
      options.guardedParameters?.supplied,
    ),
    // The vault's own operations have no mount, and don't look at it.
    exists: (storage, mount, request, namespace) =>
      options.exists?.(storage, mount as MountRef, typed(request), namespace) ?? true,
    admitsLease: options.admitsLease ?? false,
    checksExistence: options.checksExistence ?? false,
    isCreatedByEither: options.isCreatedByEither ?? false,
    isReadAt:
      options.isReadAt === undefined
        ? undefined
        : pathFinder({ pathTemplate: options.isReadAt, request: options.request }),
    keepsCase: options.keepsCase,
    roleOf: (storage, mount, request) =>
      (options.roleOf?.(storage, mount, typed(request)) ?? roleIn(request)).toLowerCase(),
    guessedName: (request) => options.guessedName?.(typed(request)),
    sharedName: (request) => options.sharedName?.(typed(request)),
    locksOut:
      'guessedName' in options ? 'by-default' : 'sharedName' in options ? 'if-tuned' : 'never',
    consent: options.consent && ((context, request) => options.consent?.(context, typed(request))),
    rootNamespaceOnly: options.rootNamespaceOnly ?? false,
    doneWhen: options.doneWhen,
    runsWhenLocked: options.runsWhenLocked ?? false,
    engine: options.engine ?? options.auth,
    answeredBy: options.answeredBy && ((request) => options.answeredBy?.(typed(request))),
    mountPath: ({ mount }) =>
      options.auth === undefined ? String(mount) : authMountPath(String(mount)),
    addsData: options.addsData ?? (effect === 'write' && ADDING.has(options.capability)),
    onlyRemoves: options.onlyRemoves ?? options.capability === 'delete',
    limitsGrowth: options.limitsGrowth ?? (options.capability !== 'delete' && !isProcedure(run)),
    makesNew: options.makesNew ?? false,
    queue: options.queue,
    takesUse: options.takesUse ?? false,
    local:
      run.kind === 'login' && run.onAnyNode !== undefined
        ? { by: 'mount', needsOwnRoles: run.onAnyNode === 'in-outage' }
        : (options.local as Operation['local']),
    run: isGranting && run.kind === 'write' ? warningOfAbsent(run) : run,
    // These come last, because V8 adds each member after a spread by a slow call, which a node's start would notice.
    ...path,
    ...(options.streams === undefined ? {} : { streams: options.streams }),
    ...(options.http === undefined ? {} : { http: options.http }),
  };
}

/** Adds the field for the warnings that the vault gives besides the handler, such as for a damaged setting. */
function responseOf(
  {
    response,
    setting = {},
  }: Pick<OperationOptions<MessageSpec, MessageSpec>, 'response' | 'setting'>,
  isGranting: boolean,
): MessageSpec {
  if ('warnings' in response) return response;
  const mayWeaken = isBound(setting) || setting.restrictions !== undefined;
  return isGranting || mayWeaken ? { ...response, warnings } : response;
}

function otherPathsOf<Request extends MessageSpec, Response extends MessageSpec>(
  options: OperationOptions<Request, Response>,
  own: readonly string[],
  policyPath: Operation['policyPath'],
): OtherPathFinder | undefined {
  const { request, http, alsoAt = [], pathDefaults = {} } = options;
  // Policies aren't checked for requests without a token.
  if (options.access === 'anonymous' || options.run.kind === 'login') return undefined;
  const templates = new Set<string>([
    ...own,
    ...(http?.alsoAt ?? []),
    ...(typeof alsoAt === 'function' ? [] : alsoAt),
  ]);
  return otherPathFinder({
    request,
    templates: [...templates],
    alsoAt:
      typeof alsoAt === 'function'
        ? (requested) => alsoAt(requested as MessageOf<Request>)
        : undefined,
    pathDefaults: pathDefaults as Readonly<Record<string, string>>,
    knownAs:
      options.knownAs &&
      ((requested, scope) => options.knownAs?.(requested as MessageOf<Request>, scope) ?? {}),
    policyPath,
  });
}

/** Finds the role in the fields that auth methods use for it. */
function roleIn({ role, roleName, username, name }: Payload): string {
  const found = [role, roleName, username, name].find((candidate) => typeof candidate === 'string');
  return typeof found === 'string' ? found : '';
}

/** Writes with these capabilities count as adding data by default. */
const ADDING: ReadonlySet<string> = new Set<OperationFace['capability']>([
  'create',
  'create-or-update',
  'patch',
]);

function isProcedure(run: Operation['run']): boolean {
  return run.kind === 'procedure' || (run.kind === 'read' && run.procedure !== undefined);
}

function onlyReads(options: {
  readonly capability: OperationFace['capability'];
  readonly run: { readonly kind: string };
  readonly repeat?: Operation['repeat'];
}): boolean {
  const { capability, run, repeat } = options;
  if (run.kind !== 'node') return false;
  return capability === 'none'
    ? repeat === 'always'
    : capability === 'read' || capability === 'list';
}

/** The table of operations. @throws InvariantError if two have the same name, which is a bug. */
export function operationTable(operations: readonly Operation[]): ReadonlyMap<string, Operation> {
  const table = new Map<string, Operation>();
  for (const operation of operations) {
    invariant(!table.has(operation.name), 'Two operations share a name', { name: operation.name });
    table.set(operation.name, operation);
  }
  return table;
}

/** The capability that a request needs, given whether its target exists. */
export function neededCapability(operation: Operation, exists: boolean): Capability {
  switch (operation.capability) {
    case 'create-or-update':
      return exists ? 'update' : 'create';
    case 'none':
      throw new StrongroomError('node.internal', `${operation.name} needs no capability`);
    default:
      return operation.isCreatedByEither && !exists ? 'create' : operation.capability;
  }
}
