import { type Payload, StrongroomError } from '../../../lib/index.ts';
import {
  type NeededRule,
  neededRule,
  type Operation,
  testedParameters,
} from '../../../vault/index.ts';
import { allOperations } from '../../plugins.ts';

let known: ReadonlyMap<string, Operation> | undefined;

/** Returns all operations. Cached, because they never change and declaring them takes longer than using them. */
function operations(): ReadonlyMap<string, Operation> {
  known ??= allOperations();
  return known;
}

/**
 * The policy rule that a request needs, as this node's operations declare it.
 *
 * @returns undefined if it needs none.
 * @throws StrongroomError `request.unknown-operation`
 */
export function policyRuleFor(name: string, payload: Payload): NeededRule | undefined {
  const operation = operations().get(name);
  if (operation === undefined) {
    throw new StrongroomError('request.unknown-operation', `There is no operation ${name}`);
  }
  return neededRule(operation, payload);
}

/** Whether a request with one of these capabilities at this path also needs "sudo", whatever its other fields are. */
export function needsSudoAt(path: string, capabilities: readonly string[]): boolean {
  return [...operations().values()].some((operation) => {
    const named = partsOf(operation.pathTemplate, path);
    if (named === undefined) return false;
    const rule = neededRule(operation, named);
    const isMeant =
      rule?.capabilities.some((capability) => capabilities.includes(capability)) === true;
    return isMeant && rule.capabilities.includes('sudo');
  });
}

/**
 * The fields of a request in a policy test, as a node would check them. They stay as written if the operation is unknown.
 * @param what the name of an operation, or a capability at `path`.
 * @param mounts the type of the engine at each mount, as far as it is known.
 */
export function testedRequest(
  what: string,
  path: string,
  sent: Payload,
  mounts: ReadonlyMap<string, string>,
): { readonly parameters: Payload; readonly fields?: Operation['parameterFields'] } {
  if (Object.keys(sent).length === 0) return { parameters: sent };
  const operation = operations().get(what) ?? operationAt(path.replace(/^\//, ''), what, mounts);
  if (operation === undefined) return { parameters: sent };
  return { parameters: testedParameters(operation, sent), fields: operation.parameterFields };
}

/** Finds the operation with the most specific path. A mount of unknown type is KV 2, or is named after its type. */
function operationAt(path: string, capability: string, mounts: ReadonlyMap<string, string>) {
  const matching = [...operations().values()].filter((operation) => {
    if (!operation.capability.split('-or-').includes(capability)) return false;
    const parts = partsOf(operation.pathTemplate, path);
    if (parts === undefined || operation.engine === undefined) return parts !== undefined;
    const known = [...mounts].find(([mount]) => path.startsWith(`${mount}/`));
    return (known === undefined ? [parts['mount'], 'kv'] : [known[1]]).includes(operation.engine);
  });
  const weightOf = ({ pathTemplate }: Operation) => pathTemplate.replace(/\{\w+\}/g, '').length;
  return matching.sort((a, b) => weightOf(b) - weightOf(a))[0];
}

function partsOf(template: string, path: string): Payload | undefined {
  const names = [...template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => name);
  const pattern = template.replace(/\{\w+\}/g, '(.+)').replace(/\/?$/, '/?');
  const found = new RegExp(`^${pattern}$`).exec(path);
  if (found === null) return undefined;
  return Object.fromEntries(names.map((name, at) => [name, found[at + 1]]));
}
