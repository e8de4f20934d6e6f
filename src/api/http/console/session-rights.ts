import { setImmediate } from 'node:timers/promises';
import { hasCode, type Payload } from '../../../lib/index.ts';
import { neededRule, type Operation, pathFields } from '../../../vault/index.ts';
import type { HttpCall } from '../http-call.ts';
import { isSessionInvalid } from './calls.ts';

/** Stands for a name that the user has not chosen yet. */
const ANY = 'any-name';
/** The limit of `token.capabilities`. */
const PATHS_MAX = 256;
/** How many of the names that policies mention are tried for one operation. */
const NAMES_MAX = 200;

/**
 * Asks the vault what the session may do. Rules only suggest names, and `token.capabilities` decides about each.
 * A token that may not ask is offered everything, and the vault refuses what it must.
 */
export class SessionRights {
  readonly #call: HttpCall;
  #rules: Promise<readonly (readonly string[])[]> | undefined;
  #batch: { paths: Set<string>; granted: Promise<Granted | undefined> } | undefined;

  constructor(call: HttpCall) {
    this.#call = call;
  }

  /**
   * @param request if it lacks a field of the path, any name counts.
   * @param exists for a write: whether its target exists; by default either counts.
   */
  async may(
    operation: Operation | undefined,
    request: Payload,
    exists?: boolean,
  ): Promise<boolean> {
    return operation !== undefined && (await this.#allowed(operation, request, exists)).length > 0;
  }

  /** The names that policies spell out for the missing field, and for which the session may run the operation. */
  async names(operation: Operation, request: Payload): Promise<readonly string[]> {
    return (await this.#allowed(operation, request)).filter((name) => name && !name.includes(ANY));
  }

  /** Whether the operation exists in the namespace that is open. */
  isHere({ rootNamespaceOnly }: Operation): boolean {
    return !rootNamespaceOnly || namespaceParts(this.#call).length === 0;
  }

  async #allowed(operation: Operation, request: Payload, exists?: boolean): Promise<string[]> {
    if (!this.isHere(operation)) return [];
    const isNamed = Object.keys(operation.namedBy ?? {}).some((field) => request[field]);
    const open = isNamed ? [] : pathFields(operation).filter((field) => !(field in request));
    const anyName = operation.capability === 'list' ? '' : ANY;
    const rule = neededRule(operation, {
      ...Object.fromEntries(open.map((field) => [field, anyName])),
      ...request,
    });
    if (rule === undefined) return [''];
    const parts = rule.path.split('/');
    const paths = new Map([[rule.path, ANY]]);
    for (const pattern of parts.includes(ANY) ? await this.#ownRules() : []) {
      const filled = filledFrom(pattern, parts, open.includes('path'));
      const name = filled?.filter((_, at) => parts[at] === ANY).join('/');
      if (filled && name && paths.size <= NAMES_MAX) paths.set(filled.join('/'), name);
    }
    const enough = enoughFor(operation, exists);
    const names = [...paths].map(async ([path, name]) => {
      const granted = await this.#grantedAt(path);
      const has = (capability: string) => granted.includes(capability) || granted.includes('root');
      return enough.some(has) && (!rule.capabilities.includes('sudo') || has('sudo')) ? [name] : [];
    });
    return (await Promise.all(names)).flat();
  }

  /** Questions of one turn share a request, so that a page adds little to the audit log. */
  async #grantedAt(path: string): Promise<readonly string[]> {
    if (this.#batch === undefined || this.#batch.paths.size === PATHS_MAX) {
      const paths = new Set<string>();
      this.#batch = { paths, granted: this.#ask(paths, this.#batch?.granted) };
    }
    this.#batch.paths.add(path);
    const granted = await this.#batch.granted;
    return granted === undefined ? ['root'] : (granted.get(path) ?? []);
  }

  async #ask(
    paths: Set<string>,
    previous: Promise<unknown> | undefined,
  ): Promise<Granted | undefined> {
    await (previous ?? setImmediate());
    if (this.#batch?.paths === paths) this.#batch = undefined;
    const response = await this.#call
      .invoke('token.capabilities', { paths: [...paths] })
      .catch(unlessDenied);
    return response && new Map(response.paths?.map((one) => [one.path, one.capabilities]));
  }

  /** The policies of a parent namespace put the child's path first, so each rule is also tried without that. */
  #ownRules() {
    const depth = namespaceParts(this.#call).length;
    this.#rules ??= this.#call
      .invoke('namespace.ownRules')
      .catch(unlessDenied)
      .then((response) =>
        (response?.rules ?? []).flatMap(({ path = '' }) =>
          Array.from({ length: depth + 1 }, (_, above) => path.split('/').slice(above)),
        ),
      );
    return this.#rules;
  }
}

type Granted = ReadonlyMap<string | undefined, readonly string[] | undefined>;

/** Ignores a refusal by policies. @throws any other error, such as the end of the session */
export function unlessDenied(error: unknown): undefined {
  if (!hasCode(error, 'auth.permission-denied', 'auth.approval-needed') || isSessionInvalid(error))
    throw error;
  return undefined;
}

function namespaceParts(call: HttpCall): readonly string[] {
  return call.parts.caller.namespace.split('/').filter((part) => part !== '');
}

/** The capabilities of which the caller needs one. */
function enoughFor(
  { capability, isCreatedByEither }: Operation,
  exists: boolean | undefined,
): readonly string[] {
  if (capability !== 'create-or-update' && !isCreatedByEither) return [capability];
  if (exists === true) return ['update'];
  return exists === false && !isCreatedByEither ? ['create'] : ['create', 'update'];
}

/** Fills the open names of a path with those of a rule; undefined if the rule is for another path. */
function filledFrom(
  rule: readonly string[],
  path: readonly string[],
  hasFolders: boolean,
): readonly string[] | undefined {
  const last = path.length - 1;
  if (rule.length > path.length && !(hasFolders && path[last] === ANY)) return undefined;
  if (path.some((part, at) => part !== ANY && part !== rule[at] && !/[+*]$/.test(rule[at] ?? '*')))
    return undefined;
  return path.map((part, at) => {
    const name = at === last ? rule.slice(at).join('/') : rule[at];
    return part === ANY && name ? name.replace(/(?<=^|\/)\+(?=\/|$)|\*$/g, ANY) : part;
  });
}
