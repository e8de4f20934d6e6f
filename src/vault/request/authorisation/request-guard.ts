import { invariant, type Payload } from '../../../lib/index.ts';
import type { Operation } from '../../plugin/operations/define-operation.ts';
import type {
  GrantedCase,
  ListedNames,
  PlainRequest,
  SecretAccess,
  SecretGuard,
  SecretRef,
} from '../../plugin/operations/secret-guard.ts';
import type { AclQuestion } from '../../policy/acl.ts';
import { refusedQuestion } from '../../policy/refused-question.ts';
import { listFilter, readableFields } from '../../policy/response-part.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import { permissionDenied } from '../../tokens/authenticator.ts';
import { PolicyRefusal } from '../../tokens/policy-refusal.ts';
import { TouchedSecrets } from '../audit-records/touched-secrets.ts';
import type { AuthorisedRequest } from '../resolved-request.ts';
import { mayRead, pathForPolicies, policyQuestion } from './authorise.ts';

const GET: PlainRequest = { as: 'get' };

/** A secret without versions has one path for its value, the names of its fields and its metadata. */
const WITHOUT_VERSIONS: Partial<Record<PlainRequest['as'], string>> = {
  getSubkeys: 'get',
  getMetadata: 'get',
  getLinks: 'get',
  patch: 'put',
  deleteMetadata: 'delete',
};

/** The {@link SecretGuard} of one request. */
export class RequestGuard implements SecretGuard {
  readonly #operations: ReadonlyMap<string, Operation>;
  readonly #allowed: AuthorisedRequest;
  readonly #namespace: NamespaceRef;

  /** @param namespace that of secrets which name none. */
  constructor(
    operations: ReadonlyMap<string, Operation>,
    allowed: AuthorisedRequest,
    namespace = allowed.namespace,
  ) {
    this.#namespace = namespace;
    this.#operations = operations;
    this.#allowed = allowed;
  }

  read(secret: SecretRef, access: 'read' | 'inspect', plain = GET): void {
    this.require(secret, plain);
    this.#record(secret, access);
  }

  list(folder: SecretRef): ListedNames | undefined {
    const listed = this.#listed(folder);
    if (listed !== undefined) this.#record(folder, 'list');
    return listed;
  }

  write(secret: SecretRef, plain: PlainRequest): void {
    this.require(secret, plain);
    this.#record(secret, 'write');
  }

  recordUnchecked(name: GrantedCase, secret: SecretRef, access: SecretAccess): void {
    this.#record(secret, access, name);
  }

  may(secret: SecretRef, plain = GET): boolean {
    const { acl } = this.#allowed.caller;
    if (acl.isRoot) return true;
    const { question, checked } = this.#plain(secret, plain);
    if (acl.allows(question)) return true;
    // The right to the values includes the names of their fields, but not the whole response about links.
    return plain.as === 'getSubkeys' && checked !== undefined && mayRead(checked, question);
  }

  require(secret: SecretRef, plain: PlainRequest): void {
    if (this.may(secret, plain)) return;
    const refused = refusedQuestion(this.#allowed.caller.acl, this.#plain(secret, plain).question);
    if (refused === undefined) throw permissionDenied();
    // Approval is requested before a handler runs, for the request's own path and its `alsoNeeds`.
    const because = refused.because === 'approval' ? 'capability' : refused.because;
    // The data may be that of a stored secret, whose fields the caller must not learn from an explanation.
    const fields =
      plain.fields?.['data'] === undefined
        ? refused.fields
        : { ...refused.fields, refused: [], deniedAs: [] };
    throw new PolicyRefusal({ ...refused, because, fields });
  }

  mightIfApproved(secret: SecretRef, plain = GET): boolean {
    const question: AclQuestion = {
      ...this.#plain(secret, plain).question,
      wrapMs: 'any',
      isUse: false,
      isPartEnough: true,
      isApproved: () => true,
    };
    return this.#allowed.caller.acl.sides.every(({ acl }) => {
      const judgement = acl.judge(question);
      if (judgement !== 'parameters') return judgement === 'allowed';
      // The caller can add a required field.
      return refusedQuestion(acl, question)?.fields.refused.length === 0;
    });
  }

  needsApproval(secret: SecretRef, plain: PlainRequest): boolean {
    return this.#allowed.caller.acl.judge(this.#plain(secret, plain).question) === 'approval';
  }

  requireRequest(name: string, request: Payload, { exists } = { exists: true }): void {
    const operation = this.#operations.get(name);
    invariant(operation !== undefined, 'The vault has no such operation', { name });
    const { caller } = this.#allowed;
    const at = { namespace: this.#namespace, policyPath: operation.policyPath(request) };
    const question = policyQuestion({ ...at, operation, caller, request, wrapMs: undefined })(
      exists,
    );
    const refused = refusedQuestion(caller.acl, question);
    if (refused === undefined) return;
    const because = refused.because === 'approval' ? 'capability' : refused.because;
    throw new PolicyRefusal({ ...refused, because });
  }

  forbids(secret: SecretRef, plain: PlainRequest): boolean {
    const question = { ...this.#plain(secret, plain).question, isUse: false };
    return this.#allowed.caller.acl.sides.some(({ acl }) => acl.judge(question) === 'deny');
  }

  isListed(secret: SecretRef, from?: string): boolean {
    const { path } = secret;
    for (let start = from?.length ?? path.lastIndexOf('/') + 1; ; ) {
      const end = path.indexOf('/', start) + 1 || path.length;
      const listed = this.#listed({ ...secret, path: path.slice(0, start) });
      if (listed === undefined || listed.isShown?.(path.slice(start, end)) === false) return false;
      if (end === path.length) return true;
      start = end;
    }
  }

  isLimitedToFields(secret: SecretRef): boolean {
    const { acl } = this.#allowed.caller;
    return !acl.isRoot && readableFields(acl, this.#plain(secret, GET).question) !== undefined;
  }

  #record(secret: SecretRef, access: SecretAccess, granted?: GrantedCase): void {
    this.#allowed.touched ??= new TouchedSecrets();
    const { mount, path, namespace = this.#namespace } = secret;
    const isOwn = namespace.path === this.#allowed.namespace.path;
    this.#allowed.touched.add(isOwn ? secret : { mount, path, namespace }, access, granted);
  }

  #listed(folder: SecretRef): ListedNames | undefined {
    const { acl } = this.#allowed.caller;
    const question = { ...this.#plain(folder, { as: 'list' }).question, isPartEnough: true };
    return acl.allows(question) ? { isShown: listFilter(acl, question) } : undefined;
  }

  /** The question that the policies would get for the plain request. */
  #plain({ mount, path, namespace = this.#namespace }: SecretRef, plain: PlainRequest) {
    const { caller, request: own } = this.#allowed;
    const wrapMs = plain.isUnwrapped === true ? undefined : own.wrapMs;
    const name = mount.type === 'kv' ? plain.as : (WITHOUT_VERSIONS[plain.as] ?? plain.as);
    if (mount.type !== 'kv' && mount.type !== 'kv1') {
      invariant(name === 'get' || name === 'list', 'Features write only to KV engines');
      const question: AclQuestion = {
        path: pathForPolicies(caller, namespace, `${mount.path}/${path}`),
        capability: name === 'get' ? 'read' : 'list',
        sudo: false,
        wrapMs,
        isUse: true,
        parameters: () => ({}),
      };
      return { question };
    }
    const operation = this.#operations.get(`${mount.type}.${name}`);
    invariant(operation !== undefined, 'The engine has no such operation', { name });
    const request = { mount: mount.path, path, ...plain.fields };
    // Approvers have seen what the request changes. They have not agreed to hand out a value.
    const isCovered = operation.effect === 'write' && plain.isUnwrapped !== true;
    const checked = {
      operation,
      caller,
      namespace,
      policyPath: operation.policyPath(request),
      request,
      wrapMs,
      approved: isCovered ? own.approved : undefined,
    };
    const question = policyQuestion(checked)(plain.creates !== true);
    return { checked, question: plain.sudo === true ? { ...question, sudo: true } : question };
  }
}
