import { hasCode, type Payload } from '../../../lib/index.ts';
import type { MountRef } from '../../records/mount-record.ts';
import type { NamespaceRef } from '../../records/namespace-record.ts';
import type { StorageView } from '../../storage/storage.ts';
import type { MessageSpec } from './operation.ts';
import { compileTemplate, templateParts, text } from './path-template.ts';

/** Where a request is made, to look up the names of things. */
export interface RequestScope {
  readonly storage: StorageView;
  readonly namespace: NamespaceRef;
  readonly mount: MountRef | undefined;
}

/** The paths at which a request could have been made instead. */
export interface OtherPaths {
  /** The request's own path with other names of its target. A rule for one of them allows the request. */
  readonly allowing: readonly string[];
  /** All paths of the request. Rules that restrict them restrict the request, but no rule for them allows it. */
  readonly limiting: readonly string[];
}

export interface OtherPathFinder {
  /** Templates of the paths that it finds. */
  readonly templates: readonly string[];
  /** Whether stored names matter, which may change before a write is committed. */
  readonly readsStorage: boolean;
  /** Finds the other paths. Without a scope, only the names in the request are known. */
  find(request: Payload, scope?: RequestScope): OtherPaths;
}

/** Names by field. `null` if the thing has no such name, so there is no path with it. */
export type KnownNames = Readonly<Record<string, string | readonly string[] | null | undefined>>;

export interface PathOptions {
  readonly request: MessageSpec;
  /** All templates of the operation's paths. */
  readonly templates: readonly string[];
  /** Computes the other paths from the request, instead of the templates. */
  readonly alsoAt: ((request: Payload) => readonly string[]) | undefined;
  readonly pathDefaults: Readonly<Record<string, string>>;
  readonly knownAs: ((request: Payload, scope: RequestScope) => KnownNames) | undefined;
  readonly policyPath: (request: Payload) => string;
}

/** The placeholder for an unknown name. Rules with wildcards match it and exact rules don't. */
const UNKNOWN = '+';

/** Builds the function that finds a request's other paths; undefined if the operation has only one. */
export function otherPathFinder(options: PathOptions): OtherPathFinder | undefined {
  const { request: spec, templates, alsoAt, knownAs, pathDefaults, policyPath } = options;
  const renamed = Object.entries(spec).filter(([, field]) => field.otherNames !== undefined);
  if (templates.length < 2 && alsoAt === undefined && renamed.length === 0) return undefined;

  const otherNames = (field: string, name: string, scope: RequestScope | undefined) =>
    scope?.mount === undefined
      ? []
      : (spec[field]?.otherNames?.(scope.storage, scope.mount, name) ?? []);
  const allowingFor = (request: Payload, scope: RequestScope | undefined) =>
    renamed.flatMap(([field]) =>
      otherNames(field, text(request[field]), scope).map((name) =>
        policyPath({ ...request, [field]: name }),
      ),
    );
  const readsStorage = renamed.length > 0 || knownAs !== undefined;
  if (!readsStorage && alsoAt === undefined) {
    // Nearly all of these operations use no stored names, and some run many thousand times a second.
    const paths = templates.map((template) =>
      compileTemplate(template, spec, (field) => pathDefaults[field] ?? UNKNOWN),
    );
    const find = (request: Payload) => ({
      allowing: [],
      limiting: paths.map((pathOf) => pathOf(request)),
    });
    return { templates, readsStorage, find };
  }
  return {
    templates,
    readsStorage,
    find(request, scope) {
      const allowing = allowingFor(request, scope);
      const known = scope && unlessInvalid(() => knownAs?.(request, scope));
      const namesOf = (field: string): readonly string[] => {
        const names = [textOfValue(request[field]), known?.[field] ?? '']
          .flat()
          .filter((name) => name !== '');
        if (names.length === 0 && known?.[field] === null) return [];
        const first = names.length === 0 ? [pathDefaults[field] ?? UNKNOWN] : names;
        const all = first.flatMap((name) => [name, ...otherNames(field, name, scope)]);
        return all.map((name) => spec[field]?.folded?.(name) ?? name);
      };
      const paths = alsoAt?.(request) ?? templates.flatMap((template) => filled(template, namesOf));
      return { allowing, limiting: paths };
    },
  };
}

/** Runs a look-up; undefined if the name is invalid, for which the request is refused later. */
function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (hasCode(error, 'request.invalid')) return undefined;
    throw error;
  }
}

/** The text of a field in a path. Zero counts as absent, because it is the default of a number. */
function textOfValue(value: unknown): string {
  return value === 0 ? '' : text(value);
}

/** All paths of a template, if its fields have several names. */
function filled(
  template: string,
  namesOf: (field: string) => readonly string[],
): readonly string[] {
  let paths: readonly string[] = [''];
  for (const [at, part] of templateParts(template).entries()) {
    const texts = at % 2 === 0 ? [part] : namesOf(part);
    paths = paths.flatMap((path) => texts.map((item) => path + item));
  }
  return paths;
}
