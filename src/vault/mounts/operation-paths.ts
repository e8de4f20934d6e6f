import { hasCode, type Payload } from '../../lib/index.ts';
import { absent } from '../plugin/messages/message.ts';
import type { Operation } from '../plugin/operations/define-operation.ts';
import { templatesOf } from '../plugin/operations/path-template.ts';
import type { PathUse } from '../policy/capabilities-at.ts';
import { type Capability, folderPath, isOfFolder } from '../policy/policy-rule.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';
import { pathSegments } from '../storage/paths.ts';
import type { StorageView } from '../storage/storage.ts';
import { mountAt } from './mount-at.ts';

interface Entry {
  readonly operation: Operation;
  /** Matches a whole path, or for engines what follows the mount's path. */
  readonly pattern: RegExp;
  /** Like `pattern`, but allows "/" in the last field. */
  readonly loose: RegExp;
  /** Whether this is the operation's own path, and not another one that does the same. */
  readonly isOwn: boolean;
}

/** Finds what can be requested at a path, so that `sys/capabilities` considers the same rules as requests. */
export class OperationPaths {
  readonly #operations: () => Iterable<Operation>;
  /** The operations by type of engine; "" for the vault's own. */
  #byEngine: ReadonlyMap<string, readonly Entry[]> | undefined;

  /** @param operations called once, when a path is first looked up. */
  constructor(operations: () => Iterable<Operation>) {
    this.#operations = operations;
  }

  /** Finds the operations at a path of `namespace`, which policies prefix with `before`, such as "team-a/". */
  at(
    { storage, namespace }: { readonly storage: StorageView; readonly namespace: NamespaceRef },
    path: string,
    before = '',
  ): readonly PathUse[] {
    this.#byEngine ??= entriesOf(this.#operations());
    const bare = path.replace(/\/$/, '');
    // An invalid path matches no operation.
    if (!isPath(bare)) return [];
    const found = mountAt(storage, namespace.uuid, bare);
    const entries = this.#byEngine.get(found?.mount.type ?? '') ?? [];
    const tail = found === undefined ? bare : bare.slice(found.mount.path.length);
    const scope = { storage, namespace, mount: found?.mount };
    return matching(entries, tail).map(({ operation, fields }) => {
      const request = requestWith(operation, fields, found?.mount);
      const named = (one: string) =>
        before + (isOfFolder(operation.capability) ? folderPath(one) : one);
      const others = operation.otherPaths?.find(request, scope);
      return {
        capabilities: capabilitiesOf(operation),
        alsoAllowedAt: others && [operation.policyPath(request), ...others.allowing].map(named),
        alsoLimitedAt: others?.limiting.map(named),
      };
    });
  }
}

type Fields = Readonly<Record<string, string>>;

/**
 * Selects the operations for a path. Names can contain "/", but a template with exactly these segments wins. An
 * alternative path counts only if no operation has it as its own.
 */
function matching(entries: readonly Entry[], tail: string) {
  const strict = entries.flatMap((entry) => matchOf(entry, entry.pattern, tail));
  const all =
    strict.length > 0 ? strict : entries.flatMap((entry) => matchOf(entry, entry.loose, tail));
  const owned = new Set(
    all.filter(({ isOwn }) => isOwn).map(({ operation }) => operation.capability),
  );
  return all.filter(({ isOwn, operation }) => isOwn || !owned.has(operation.capability));
}

function matchOf({ operation, isOwn }: Entry, pattern: RegExp, tail: string) {
  const match = pattern.exec(tail);
  const fields: Fields = match?.groups ?? {};
  return match === null ? [] : [{ operation, isOwn, fields }];
}

function isPath(text: string): boolean {
  try {
    return pathSegments(text, 'path').length > 0;
  } catch (error) {
    if (hasCode(error, 'request.invalid') || hasCode(error, 'request.too-large')) return false;
    throw error;
  }
}

function entriesOf(operations: Iterable<Operation>): ReadonlyMap<string, readonly Entry[]> {
  const byEngine = new Map<string, Entry[]>();
  for (const operation of operations) {
    if (operation.access === 'anonymous' || operation.capability === 'none') continue;
    const { engine = '', otherPaths } = operation;
    const entries = byEngine.get(engine) ?? [];
    byEngine.set(engine, entries);
    const own = templatesOf(operation);
    for (const template of new Set([...own, ...(otherPaths?.templates ?? [])]))
      entries.push({
        operation,
        pattern: patternOf(template),
        loose: patternOf(template, '.+'),
        isOwn: own.includes(template),
      });
  }
  return byEngine;
}

function patternOf(template: string, last = '[^/]+'): RegExp {
  const source = template
    .replace(/^(?:auth\/)?\{mount\}/, '')
    .replace(/\{(\w+)\}$/, `(?<$1>${last})`)
    .replace(/\{(\w+)\}/g, '(?<$1>[^/]+)');
  return new RegExp(`^${source}$`);
}

function requestWith({ request }: Operation, fields: Fields, mount: MountRef | undefined): Payload {
  return Object.fromEntries(
    Object.entries(request).map(([name, field]) => {
      if (name === 'mount') return [name, mount?.path.replace(/^auth\//, '') ?? ''];
      const input = fields[name];
      if (input === undefined) return [name, absent(field)];
      return [
        name,
        typeof field.type === 'string' && field.type.startsWith('uint') ? Number(input) : input,
      ];
    }),
  );
}

function capabilitiesOf({ capability }: Operation): readonly Capability[] {
  if (capability === 'none') return [];
  return capability === 'create-or-update' ? ['create', 'update'] : [capability];
}
