import type { Payload, StrongroomError } from '../../../lib/index.ts';
import type { ApprovedRun } from '../../contract/vault.ts';
import { relativePath } from '../../namespaces/namespace-registry.ts';
import { neededCapability, type Operation } from '../../plugin/operations/define-operation.ts';
import type { OtherPaths } from '../../plugin/operations/other-paths.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import { folderPath, isOfFolder } from '../../policy/policy-rule.ts';
import { refusedQuestion } from '../../policy/refused-question.ts';
import type { Caller } from '../../records/caller.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { PolicyRefusal } from '../../tokens/policy-refusal.ts';
import type { AuthorisedRequest } from '../resolved-request.ts';
import { type ResponsePart, responsePart } from './partial-response.ts';

/** Whether the target of a write exists. Only called if the decision depends on it. */
export type Existence = () => boolean;

/** The path as the caller's policies name it: policies of a parent namespace put the child's path first. */
export function pathForPolicies(
  caller: Caller,
  namespace: NamespaceRef,
  policyPath: string,
): string {
  const below = relativePath(caller.namespace, namespace);
  if (below === undefined) throw permissionDenied();
  return below === '' ? policyPath : `${below}/${policyPath}`;
}

/**
 * Checks the policies. `dependsOnStored` is true if the decision depends on stored data, because the caller may either
 * create or update but not both, or because the target has other names. `part` is set if the policies allow only a part
 * of the response.
 * @throws StrongroomError `auth.permission-denied`
 */
export function authorise(options: {
  readonly operation: Operation;
  readonly caller: Caller;
  readonly namespace: NamespaceRef;
  readonly policyPath: string;
  /** Another path of the same operation, if the client used that. */
  readonly askedPath?: string | undefined;
  /** Finds the request's other paths if stored names matter for them. */
  readonly otherPaths?: (() => OtherPaths) | undefined;
  readonly request: Payload;
  /** How long the response will stay wrapped. */
  readonly wrapMs: number | undefined;
  /** Set for a request that others have approved. */
  readonly approved?: ApprovedRun | undefined;
  readonly exists: Existence;
  /** Whether this is a retry of a request that succeeded, and so has created the existing record itself. */
  readonly wasMade?: () => boolean;
}): { readonly dependsOnStored: boolean; readonly part?: ResponsePart } {
  const { operation, caller } = options;
  if (operation.capability === 'none' || caller.acl.isRoot) return { dependsOnStored: false };
  const question = policyQuestion(options);
  const refuse = (exists: boolean) => policyRefusal(caller, question(exists));
  const hasNames = operation.otherPaths?.readsStorage === true;
  const mayUpdate = caller.acl.allows(question(true));
  if (operation.capability !== 'create-or-update' && !operation.isCreatedByEither) {
    const part = mayUpdate ? undefined : allowedPart(options, question(true));
    if (part !== undefined) return { dependsOnStored: hasNames, part };
    if (!mayUpdate && !mayRead(options, question(true))) throw refuse(true);
    return { dependsOnStored: hasNames };
  }
  const creation = caller.acl.judge(question(false));
  // If others have to approve the creation, `update` can't replace that. A guest is denied it.
  const isGuarded = creation === 'approval' || creation === 'deny';
  const mayCreate =
    creation === 'allowed' || (operation.isCreatedByEither && mayUpdate && !isGuarded);
  if (mayUpdate && mayCreate) return { dependsOnStored: hasNames };
  if (!mayUpdate && !mayCreate) throw refuse(isThere(options.exists));
  if (operation.checksExistence) return { dependsOnStored: true };
  const exists = options.exists();
  if (!(exists ? mayUpdate : mayCreate) && options.wasMade?.() !== true) throw refuse(exists);
  return { dependsOnStored: true };
}

type Checked = Omit<Parameters<typeof authorise>[0], 'exists'>;

/** The question that a request puts to the policies, given whether its target exists. */
export function policyQuestion(options: Checked): (exists: boolean) => AclQuestion {
  const { operation, request, approved } = options;
  // The response to an approved request is opened once with a token, so it counts as wrapped.
  const wrapMs = approved === undefined ? options.wrapMs : 'any';
  const { path, alsoAllowedAt, alsoLimitedAt } = pathsOf(options);
  const sudo = operation.needsSudo(request);
  let provided: Payload | undefined;
  const parameters = () => {
    provided ??= operation.parameters(request);
    return provided;
  };
  return (exists) => ({
    path,
    alsoAllowedAt,
    alsoLimitedAt,
    capability: neededCapability(operation, exists),
    sudo,
    wrapMs,
    // Counts for the statistics of used rules. If it is unknown whether a write creates or updates, both count.
    isUse: true,
    isApproved: approved?.isApproved,
    parameters,
    fields: operation.parameterFields,
  });
}

/**
 * Returns the part of the response that the policies allow, for a request whose whole response they refuse. Only such
 * requests get here, so others don't pay for it.
 */
function allowedPart(options: Checked, question: AclQuestion): ResponsePart | undefined {
  const { caller } = options;
  const part = caller.acl.judge(question) === 'partial' && responsePart(options, question);
  if (!part) return undefined;
  const ofPart = { ...question, isPartEnough: true };
  if (!caller.acl.allows(ofPart)) throw policyRefusal(caller, ofPart);
  return part;
}

/** Whether the caller may read another path that shows the same, and no rule restricts the request itself. */
export function mayRead(
  { operation, caller, namespace, request }: Checked,
  question: AclQuestion,
): boolean {
  const { isReadAt } = operation;
  if (isReadAt === undefined) return false;
  if (!['no-rule', 'capability'].includes(caller.acl.judge(question))) return false;
  const path = pathForPolicies(caller, namespace, isReadAt(request));
  return caller.acl.allows({ ...question, path, alsoAllowedAt: undefined, capability: 'read' });
}

/**
 * Returns a function that finds a request's other paths in the storage that `read` opens. Undefined if the path depends
 * on no stored name, or if there is no storage.
 */
export function storedPaths(
  {
    operation,
    payload,
    namespace,
    mount,
  }: Pick<AuthorisedRequest, 'operation' | 'payload' | 'namespace' | 'mount'>,
  read: (find: (storage: StorageView) => OtherPaths) => OtherPaths,
): (() => OtherPaths) | undefined {
  const { otherPaths, engine } = operation;
  const isMissing = namespace.isAbsent === true || (engine !== undefined && mount === undefined);
  if (otherPaths?.readsStorage !== true || isMissing) return undefined;
  return () => read((storage) => otherPaths.find(payload, { storage, namespace, mount }));
}

/** The error for a caller whose policies don't allow something, with the reason. */
export function policyRefusal(caller: Caller, question: AclQuestion): StrongroomError {
  const refused = refusedQuestion(caller.acl, question);
  return refused === undefined ? permissionDenied() : new PolicyRefusal(refused);
}

/** Whether the target exists, to explain a refusal. Errors are ignored, so that the caller learns nothing. */
function isThere(exists: Existence): boolean {
  try {
    return exists();
  } catch {
    return true;
  }
}

type RequestPaths = Pick<AclQuestion, 'path' | 'alsoAllowedAt' | 'alsoLimitedAt'>;

/** All paths of a request, as the caller's policies name them. */
function pathsOf(options: Checked): RequestPaths {
  const { operation, caller, namespace, policyPath, askedPath, request } = options;
  const named = (path: string) =>
    pathForPolicies(caller, namespace, isOfFolder(operation.capability) ? folderPath(path) : path);
  const hasOtherPath = askedPath !== undefined && askedPath !== policyPath;
  const others = options.otherPaths?.() ?? operation.otherPaths?.find(request);
  if (others === undefined && !hasOtherPath) return { path: named(policyPath) };
  const { allowing = [], limiting = [] } = others ?? {};
  return {
    path: named(policyPath),
    alsoAllowedAt: (hasOtherPath ? [askedPath, ...allowing] : allowing).map(named),
    alsoLimitedAt: limiting.filter((path) => path !== policyPath).map(named),
  };
}
