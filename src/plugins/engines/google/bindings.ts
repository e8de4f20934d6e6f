import { HclError, type HclValue, isBlock, parseHcl } from '../../../formats/hcl/index.ts';
import { invalidRequest } from '../../../lib/index.ts';

/** Roles by the full names of the resources to which they apply. */
export type Bindings = Readonly<Record<string, readonly string[]>>;

/** The most resources in a roleset's bindings. Each takes two requests to Google while a caller waits. */
const RESOURCES_MAX = 20;
const NO_ROLES = 'each resource must have roles = [ … ]';
const ROLE = /^(?:(?:projects|organizations)\/[\w.:-]+\/)?roles\/[\w.]+$/;

/**
 * Parses a roleset's bindings in Vault's format: `resource "//pubsub.googleapis.com/projects/P/topics/T" { roles =
 * ["roles/pubsub.publisher"] }`, also as JSON or in base 64, or in the form that a read returns.
 * @throws StrongroomError `request.invalid`
 */
export function bindingsIn(text: string): Bindings {
  const found = new Map<string, Set<string>>();
  for (const [name, listed] of blockIn(text).items.flatMap(({ key, value }) =>
    resourcesIn(key, value),
  )) {
    if (!listed.every((role) => ROLE.test(role)))
      throw invalid('roles must look like "roles/viewer"');
    const resource = fullName(name);
    const roles = new Set([...(found.get(resource) ?? []), ...listed]);
    if (roles.size === 0) throw invalid(NO_ROLES);
    found.set(resource, roles);
  }
  if (found.size === 0 || found.size > RESOURCES_MAX)
    throw invalid(`they must name 1 to ${RESOURCES_MAX} resources`);
  return Object.fromEntries([...found].map(([name, roles]) => [name, [...roles].sort()]));
}

function resourcesIn(key: string, value: HclValue): [name: string, roles: readonly string[]][] {
  if (key.includes('/') && isTexts(value)) return [[key, value]];
  if (key !== 'resource' || !isBlock(value))
    throw invalid('each item must look like resource "NAME" { … }');
  return value.items.map(({ key: name, value: inside }) => {
    if (!isBlock(inside)) throw invalid(NO_ROLES);
    const roles = inside.items.flatMap(({ key: field, value: content }) => {
      if (field !== 'roles' || !isTexts(content)) throw invalid(NO_ROLES);
      return content;
    });
    return [name, roles];
  });
}

function blockIn(text: string) {
  const isBase64 = /^[A-Za-z\d+/\s]+=*\s*$/.test(text) && text.trim().length % 4 === 0;
  try {
    return parseHcl(isBase64 ? Buffer.from(text, 'base64').toString() : text);
  } catch (error) {
    if (error instanceof HclError) throw invalid(error.message);
    throw error;
  }
}

/** Expands a resource's short name, which is allowed for the two services that have most of the bindings. */
function fullName(name: string): string {
  if (/^(?:projects|folders|organizations)\/[\w.:-]+$/.test(name))
    return `//cloudresourcemanager.googleapis.com/${name}`;
  return /^buckets\/[\w.-]+$/.test(name) ? `//storage.googleapis.com/${name}` : name;
}

function isTexts(value: HclValue): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

function invalid(why: string) {
  return invalidRequest(`Cannot use the bindings: ${why}`);
}
