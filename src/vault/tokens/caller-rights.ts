import { relativePath } from '../namespaces/namespace-registry.ts';
import { type AclQuestion, isPartial, isWithin } from '../policy/acl.ts';
import type { Capability } from '../policy/policy-rule.ts';
import { refusedQuestion } from '../policy/refused-question.ts';
import { listFilter, type NameFilter, readableFields } from '../policy/response-part.ts';
import { allowsAllBelow, gainsBelow, type Renaming } from '../policy/rights-below.ts';
import type { Caller } from '../records/caller.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { permissionDenied } from './authenticator.ts';
import { PolicyRefusal } from './policy-refusal.ts';

/** Checks which other permissions the caller of an operation has, at paths of the request's namespace. */
export class CallerRights {
  readonly #caller: Caller;
  readonly #before: string;
  readonly #wrapMs: number | undefined;

  /** @throws StrongroomError `auth.permission-denied` if the caller belongs to another namespace. */
  constructor({
    caller,
    namespace,
    wrapMs,
  }: {
    readonly caller: Caller;
    readonly namespace: NamespaceRef;
    readonly wrapMs: number | undefined;
  }) {
    const below = relativePath(caller.namespace, namespace);
    if (below === undefined) throw permissionDenied();
    this.#caller = caller;
    this.#wrapMs = wrapMs;
    this.#before = below === '' ? '' : `${below}/`;
  }

  /** Whether the caller has the whole right. Some fields of a secret aren't `read`, and a filtered list isn't `list`. */
  may(path: string, capability: Capability, sudo = false): boolean {
    return this.#caller.acl.allows(this.#question(path, capability, sudo));
  }

  /** Which names a list of the folder shows to the caller; undefined if they may not list it. */
  listed(folder: string, capability: 'list' | 'scan' = 'list'): NameFilter | undefined {
    const { acl } = this.#caller;
    const question = { ...this.#question(folder, capability, false), isPartEnough: true };
    return acl.allows(question)
      ? (listFilter(acl, question, capability) ?? (() => true))
      : undefined;
  }

  /**
   * Requires a capability at a path.
   * @param others other paths of the same thing. Rules for them can restrict the request, but not allow it.
   * @throws StrongroomError `auth.permission-denied`
   */
  demand(path: string, capability: Capability, sudo = false, others?: readonly string[]): void {
    const question = this.#question(path, capability, sudo);
    const alsoLimitedAt = others?.map((other) => this.#before + other);
    const refused = refusedQuestion(
      this.#caller.acl,
      alsoLimitedAt === undefined ? question : { ...question, alsoLimitedAt },
    );
    if (refused === undefined) return;
    // Approval is possible only for the request itself, and not for the additional permissions that it needs.
    const because = refused.because === 'approval' ? 'capability' : refused.because;
    throw new PolicyRefusal({ ...refused, because });
  }

  /** Whether any of the capabilities could be allowed, such as with other fields, wrapping or approval, or in part. */
  mightIfApproved(path: string, ...anyOf: readonly Capability[]): boolean {
    return this.#caller.acl.sides.every(({ acl }) => {
      if (acl.isRoot) return true;
      return anyOf.some((capability) => {
        const grant = acl.decidingGrant(this.#before + path, capability);
        if (grant === undefined || grant.capabilities.has('deny')) return false;
        return isWithin(grant, capability) || isPartial(grant, capability);
      });
    });
  }

  /** Whether a rule limits the caller to some fields of the secret at this path. */
  isLimitedToFields(path: string): boolean {
    return readableFields(this.#caller.acl, { path: this.#before + path }) !== undefined;
  }

  /** Whether a rule explicitly denies the path, which is stronger than having no rule that allows it. */
  forbids(path: string, capability: Capability): boolean {
    const { acl } = this.#caller;
    if (acl.isRoot) return false;
    const grant = acl.decidingGrant(this.#before + path, capability);
    return grant?.capabilities.has('deny') === true;
  }

  /** Whether the caller has these capabilities, without limits, at every path in a folder. */
  mayAllBelow(folder: string, capabilities: readonly Capability[]): Promise<boolean> {
    return allowsAllBelow(this.#caller.acl, this.#before + folder, capabilities);
  }

  /** Whether the caller would gain a right if a folder, or only one item of it, appeared in the folder `to`. */
  gainsAt(from: string, to: string, item?: Renaming): Promise<boolean> {
    return gainsBelow(this.#caller.acl, this.#before + from, this.#before + to, item);
  }

  #question(path: string, capability: Capability, sudo: boolean): AclQuestion {
    const wrapMs = this.#wrapMs;
    const at = this.#before + path;
    return { path: at, capability, sudo, wrapMs, isUse: true, parameters: () => ({}) };
  }
}
