import { inSlices } from '../../../lib/index.ts';
import {
  CallerRights,
  defineOperation,
  message,
  type Operation,
  type ReadContext,
  requesterOf,
  revision,
} from '../../../vault/index.ts';
import {
  type AccessChange,
  Acl,
  accessChanges,
  type PolicyRule,
} from '../../../vault/policy/index.ts';
import {
  type AclSource,
  type ProposedPolicy,
  policyNameField,
  policyTextField,
  proposedPolicy,
  readOfPolicy,
  whenRulesReady,
} from '../../../vault/policy-store/index.ts';
import { SEGMENT_BYTES_MAX } from '../../../vault/storage/index.ts';
import { SearchPauses } from '../indexing/search-pauses.ts';
import {
  type HolderDeps,
  type HolderKind,
  type RightsHolder,
  rightsHolders,
  scanHolders,
  tokenHolders,
} from './holders.ts';

/** Maximum number of paths for one holder. */
const CHANGES_MAX = 200;
/** A response ends after this many paths, or after this time. The next request continues. */
const PAGE_CHANGES_MAX = 1_000;
const PAGE_MS = 1_000;

const capabilities = (about: string) =>
  ({ type: { list: 'string' }, sensitive: true, about }) as const;

const change = message('AccessChange', {
  path: {
    type: 'string',
    sensitive: true,
    about: 'A pattern as in policies. The change applies unless a more specific rule decides',
  },
  gains: capabilities('New capabilities, each with its limits'),
  loses: capabilities('Capabilities that end'),
  changes: capabilities('Capabilities whose limits change, and explicit denials'),
});

const holder = message('AffectedHolder', {
  kind: { type: 'string', about: 'policy, entity, group, role or token' },
  id: {
    type: 'string',
    about: 'The id of an entity or group, the accessor of a token, or the auth method of a role',
  },
  name: { type: 'string', about: 'The name' },
});

const effect = message('PolicyEffect', {
  holders: { type: { list: { message: holder } }, about: 'Whose access changes in the same way' },
  paths: { type: { list: { message: change } }, about: 'How it changes' },
  more: { type: 'bool', about: `Whether it changes at over ${CHANGES_MAX} paths` },
});

export interface PreviewDeps extends HolderDeps {
  readonly acls: AclSource;
}

interface Effect {
  readonly holders: { readonly kind: string; readonly id: string; readonly name: string }[];
  readonly paths: readonly AccessChange[];
  readonly more: boolean;
}

/** Shows who would gain and lose access by a change of a policy, considering the other policies that they have. */
export function previewPolicy(deps: PreviewDeps): Operation {
  return defineOperation({
    name: 'why.previewPolicy',
    summary: 'Shows who would gain and lose access if a policy were replaced or deleted',
    ...readOfPolicy('sys/policies/preview/{name}'),
    http: { isPosted: true },
    request: {
      name: policyNameField,
      policy: { ...policyTextField, about: 'The new text; empty: the policy is deleted' },
      after: {
        type: 'string',
        max: SEGMENT_BYTES_MAX + 64,
        about: 'The `next` of the previous response',
      },
    },
    response: {
      revision,
      version: {
        type: 'uint32',
        about: 'The current version, for `cas`; 0: there is no such policy',
      },
      current: { ...policyTextField, about: 'The current text' },
      effects: {
        type: { list: { message: effect } },
        // The request has the text from which these follow.
        unaudited: true,
        about: 'The changes for a token with only this policy come first, as the kind "policy"',
      },
      holdersChecked: {
        type: 'bool',
        about: 'Whether those who have the policy were checked. This needs `sudo` on `sys/who-can`',
      },
      next: { type: 'string', about: 'Pass it as `after` to get more; empty: there are no more' },
    },
    run: {
      kind: 'read',
      async handle(context, { name, policy, after }) {
        const proposed = await inSlices(
          proposedPolicy(context, name, policy),
          requesterOf(context),
        );
        const holdersChecked = new CallerRights(context).may('sys/who-can', 'read', true);
        const preview = new Preview(deps, context, proposed);
        if (after === '') await preview.addPolicy();
        const next = holdersChecked ? await preview.addHolders(after) : '';
        const { version, current } = proposed;
        return { version, current, effects: preview.effects, holdersChecked, next };
      },
    },
  });
}

/** Collects the effects of a change for one response. */
class Preview {
  readonly #deps: PreviewDeps;
  readonly #context: ReadContext;
  readonly #proposed: ProposedPolicy;
  readonly #effects = new Map<string, Effect>();
  /** Holders with the same policies share their ACLs, which are compared only once. */
  readonly #byAcl = new Map<Acl, { readonly after: Acl; readonly effect: Effect | undefined }>();
  readonly #pauses = new SearchPauses();

  constructor(deps: PreviewDeps, context: ReadContext, proposed: ProposedPolicy) {
    this.#deps = deps;
    this.#context = context;
    this.#proposed = proposed;
  }

  get effects(): readonly Effect[] {
    return [...this.#effects.values()];
  }

  async addPolicy(): Promise<void> {
    const { name, before, after } = this.#proposed;
    const { namespace } = this.#context;
    const acl = (rules: readonly PolicyRule[]) => {
      const source = this.#deps.acls.edited(() => asWritten(rules));
      return whenRulesReady(() => source.aclOf(namespace, [name]));
    };
    await this.#add('policy', { id: '', name, acl: await acl(before) }, await acl(after));
  }

  /** @returns the position for the next request; "" at the end. */
  async addHolders(position: string): Promise<string> {
    const endsAt = performance.now() + PAGE_MS;
    const [before, after] = [await this.#kinds(false), await this.#kinds(true)];
    const changed = new WeakMap<RightsHolder, Acl>();
    const kinds = before.map((kind, at) => ({
      ...kind,
      find(record: string) {
        const found = kind.find(record);
        // Root stands for all who are not affected.
        if (found === undefined || found.acl.isRoot) return undefined;
        changed.set(found, after[at]?.find(record)?.acl ?? found.acl);
        return found;
      },
    }));
    return await scanHolders(this.#context, kinds, position, async (kind, found) => {
      await this.#add(kind, found, changed.get(found) ?? found.acl);
      const paths = this.effects.reduce((sum, one) => sum + one.paths.length, 0);
      return paths < PAGE_CHANGES_MAX && performance.now() < endsAt;
    });
  }

  /** All kinds of holders, with the rights that they have before or after the change. */
  async #kinds(isAfter: boolean): Promise<readonly HolderKind[]> {
    const deps = this.#deps;
    const context = this.#context;
    const { name, before, after } = this.#proposed;
    const source = (edit: (rules: readonly PolicyRule[]) => readonly PolicyRule[]) =>
      deps.acls.edited((one, rules) => edit(one !== name ? rules : isAfter ? after : before));
    // Groups and roles have no identity that could fill in templates.
    const [filled, written] = [source((rules) => rules), source(asWritten)];
    const aclOf: AclSource['aclOf'] = (namespace, policies, identity, login) => {
      const all = [policies, identity?.policies, identity?.agent?.ceiling];
      if (!all.some((names) => names?.includes(name))) return Acl.root;
      return filled.aclOf(namespace, policies, identity, login);
    };
    const acls: HolderDeps['acls'] = {
      aclOf: (namespace, policies, identity) =>
        identity === undefined && policies.includes(name)
          ? written.aclOf(namespace, policies)
          : aclOf(namespace, policies, identity),
    };
    const authenticator: HolderDeps['authenticator'] = {
      findByHash(hash, namespace, nowMs) {
        const caller = deps.authenticator.findByHash(hash, namespace, nowMs);
        if (caller === undefined) return undefined;
        const { record, identity } = caller;
        return { ...caller, acl: aclOf(namespace, record.policies, identity, record) };
      },
    };
    const assumed = { ...deps, acls, authenticator };
    const kinds = [
      ...(await rightsHolders(assumed, context)),
      tokenHolders(assumed, context, 'all'),
    ];
    return kinds.filter(({ kind }) => kind !== 'policy');
  }

  async #add(kind: string, { id, name, acl }: Omit<RightsHolder, 'policies'>, after: Acl) {
    let known = this.#byAcl.get(acl);
    if (known?.after !== after) {
      known = { after, effect: await this.#effectOf(acl, after) };
      this.#byAcl.set(acl, known);
    }
    known.effect?.holders.push({ kind, id, name });
  }

  async #effectOf(before: Acl, after: Acl): Promise<Effect | undefined> {
    const paths: AccessChange[] = [];
    for (const found of accessChanges(before, after, this.#patterns(before, after))) {
      if (found !== undefined && paths.push(found) > CHANGES_MAX) break;
      if (!this.#pauses.isOver) continue;
      await this.#pauses.next();
      this.#context.signal.throwIfAborted();
    }
    if (paths.length === 0) return undefined;
    const key = JSON.stringify(paths);
    const more = paths.length > CHANGES_MAX;
    const known = this.#effects.get(key) ?? {
      holders: [],
      paths: paths.slice(0, CHANGES_MAX),
      more,
    };
    this.#effects.set(key, known);
    return known;
  }

  /** The paths of the changed rules, as this holder has them. */
  #patterns(...acls: readonly Acl[]): readonly string[] {
    const { name, changedRules } = this.#proposed;
    const templated = changedRules.filter((rule) => rule.templated === true);
    const plain = changedRules.filter((rule) => rule.templated !== true).map(({ path }) => path);
    // A denial may also apply at other paths than its own.
    const denies = changedRules.some(({ capabilities }) => capabilities.includes('deny'));
    if (templated.length === 0 && !denies) return plain;
    const filled = acls
      .flatMap(({ sides }) => sides.flatMap(({ acl }) => acl.grants))
      .filter(({ policies }) => policies.includes(name))
      .map(({ path }) => path);
    // A denial whose template has no value applies to every path that it could mean.
    const refused = acls.some(({ refusesUnknown }) => refusesUnknown)
      ? templated.map(({ path }) => path.replace(/\{\{[^{}]*\}\}/g, '+'))
      : [];
    return [...refused, ...plain, ...filled];
  }
}

/** Treats templates as plain text. */
function asWritten(rules: readonly PolicyRule[]): readonly PolicyRule[] {
  return rules.map((rule) => {
    if (rule.templated === undefined) return rule;
    const { templated: _, ...plain } = rule;
    return plain;
  });
}
