import { differingFields } from '../../settings/same-settings.ts';
import { type Access, aliasKey, append, type Entry, POLICIES, revokesAll } from './access.ts';
import { EXPORTED_FROM } from './mount-items.ts';
import { text } from './plan.ts';
import { withImplied } from './settings-form.ts';

/** Compares the access to a namespace of the source with that to one of the target, before anything is written. */
export class Sides {
  readonly source: Access;
  readonly target: Access;
  /** The logins of the target, by name. */
  readonly logins = new Map<string, Entry[]>();
  readonly #guards = new Map<string, Entry[]>();
  readonly #hasTemplates: boolean;
  readonly #equal = new Map<string, boolean>();

  constructor(source: Access, target: Access) {
    this.source = source;
    this.target = target;
    // The target's own CRLs only restrict.
    const granting = target.ofKind('guard').filter(({ settings }) => !('serials' in settings));
    for (const guard of [...source.ofKind('guard'), ...granting])
      append(this.#guards, guard.at, guard);
    for (const login of target.ofKind('login')) append(this.logins, login.name, login);
    const rules = [...source.rules.values(), ...target.rules.values()].flat();
    this.#hasTemplates = rules.some(({ path }) => path.includes('{{'));
  }

  /** Whether both sides have the same entry at a path, or none. */
  isEqual(path: string): boolean {
    const isEqual = this.#equal.get(path) ?? this.#compare(path);
    this.#equal.set(path, isEqual);
    return isEqual;
  }

  /** Whether the credentials of a login in the target are known to belong to the clients of the source's. */
  hasSameClients({ at, path, settings }: Entry): boolean {
    const inSource = this.source.methods.get(at);
    const inTarget = this.target.methods.get(at);
    const twin = this.source.get(path);
    if (!twin || !inSource || inSource.type !== inTarget?.type) return false;
    if (inSource.type === 'approle') return twin.settings['role_id'] === settings['role_id'];
    const options: Readonly<Record<string, unknown>> = inTarget.described.options ?? {};
    if (options[EXPORTED_FROM] === inSource.described.accessor) return true;
    // Passwords can't be compared. Other methods trust what their settings name.
    if (inSource.type === 'userpass') return false;
    const trusted = this.guardsOf(at).filter((guard) => !('serials' in guard.settings));
    return [twin, ...trusted].every((entry) => this.isEqual(entry.path));
  }

  guardsOf(at: string): readonly Entry[] {
    return this.#guards.get(at) ?? [];
  }

  /** The key in `Access.owners` of the aliases that a login can produce. */
  aliasesOf({ at, name, settings }: Entry): string {
    const type = (this.target.methods.get(at) ?? this.source.methods.get(at))?.type;
    if (type === 'userpass') return aliasKey('entity', { at, name });
    return type === 'approle' ? aliasKey('entity', { at, name: text(settings['role_id']) }) : at;
  }

  /** The entities and groups that these aliases lead to on either side. */
  identitiesOf(aliases: string): readonly string[] {
    return this.withGroups(
      [this.source, this.target].flatMap(({ owners }) => owners.get(aliases) ?? []),
    );
  }

  withGroups(identities: readonly string[], sides = [this.source, this.target]): readonly string[] {
    const all = new Set(identities);
    for (const key of all)
      for (const { parents } of sides) for (const parent of parents.get(key) ?? []) all.add(parent);
    return [...all];
  }

  /** Whether an entity neither grants nor restricts anything on either side, like one that a login has created. */
  isBlank(key: string): boolean {
    return [this.source, this.target].every((side) => {
      const entry = side.get(key);
      if (entry === undefined) return true;
      const { kind, name, policies, settings } = entry;
      const isMember = side.parents
        .get(key)
        ?.some((one) => side.get(one)?.settings['type'] !== 'external');
      const isNamed =
        !name.startsWith('entity_') || Object.keys(settings['metadata'] ?? {}).length > 0;
      const isRestricted = settings['disabled'] === true || side.factors.has(key);
      const grants = policies.length > 0 || isMember || (isNamed && this.#hasTemplates);
      return kind === 'entity' && !isRestricted && !grants;
    });
  }

  /** Expands the globs of token roles and the templates of JWT roles into the names of policies. */
  expanded(names: readonly string[]): readonly string[] {
    return names.flatMap((name) => {
      const [start = '', ...rest] = name.split(/\*|\{\{.*?\}\}/);
      if (rest.length === 0) return [name];
      const all = [...this.source.rules.keys(), ...this.target.rules.keys()];
      return all.filter((one) => one.startsWith(start) && one.endsWith(rest.at(-1) ?? ''));
    });
  }

  /** The source's login enforcement that wouldn't apply to a login in the target. */
  missingFactor(login: Entry): string | undefined {
    const { source, target } = this;
    if (source.factors.size === 0 || login.at === 'auth/token') return undefined;
    const method = [login.at, source.methods.get(login.at)?.type ?? ''];
    if (method.some((key) => target.factors.has(key))) return undefined;
    const missing = [...method, ...this.identitiesOf(this.aliasesOf(login))].find(
      (key) => source.factors.has(key) && !target.factors.has(key),
    );
    return source.factors.get(missing ?? '');
  }

  #compare(path: string): boolean {
    const inSource = this.source.get(path);
    const inTarget = this.target.get(path);
    if (inSource === undefined || inTarget === undefined) return inSource === inTarget;
    if ('serials' in inSource.settings) return revokesAll(inSource.settings, inTarget.settings);
    if (path === `${POLICIES}/default` && isUnchanged(this.source))
      return this.target.rules.get('default')?.length === 0;
    return (
      differingFields(inSource.settings, withImplied(inSource.settings, inTarget.settings))
        .length === 0
    );
  }
}

/** Whether nobody has written the default policy. Vault has no versions of policies, so it can't show that. */
export function isUnchanged(side: Access): boolean {
  const version = side.get(`${POLICIES}/default`)?.response['version'];
  return version === 1 && side.rules.get('default')?.length === 0;
}
