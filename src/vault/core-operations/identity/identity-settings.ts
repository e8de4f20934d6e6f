import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { readEntity } from '../../identity/entities.ts';
import { readGroup } from '../../identity/groups.ts';
import { foldedName } from '../../identity/names.ts';
import { relativePath } from '../../namespaces/namespace-registry.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { pluginError } from '../../plugin/plugin-errors.ts';
import { ROOT_POLICY_NAME } from '../../policy/default-policies.ts';
import { checkPolicyName } from '../../policy/policy-name.ts';
import { SEGMENT_BYTES_MAX } from '../../storage/paths.ts';

const TEXT_BYTES_MAX = 512;

/** The settings that entities and groups have in common. */
interface Settings {
  readonly policies: readonly string[];
  readonly metadata: Readonly<Record<string, string>>;
}

interface SettingsChange {
  readonly policies: { readonly items: readonly string[] } | undefined;
  readonly metadata: { readonly entries: Readonly<Record<string, string>> } | undefined;
}

/** Applies the requested changes to the previous settings. @throws StrongroomError `request.invalid` */
export function settingsOf(request: SettingsChange, before: Settings | undefined): Settings {
  return {
    policies: policiesOf(request.policies?.items) ?? before?.policies ?? [],
    metadata: checkTexts(request.metadata?.entries) ?? before?.metadata ?? {},
  };
}

/** Validates the policies of an identity. Names are normalised first, so that no spelling of "root" passes. */
export function policiesOf(input: readonly string[] | undefined): readonly string[] | undefined {
  if (input === undefined) return undefined;
  const names = input.map((name) => name.trim().toLowerCase()).filter((name) => name !== '');
  if (names.includes(ROOT_POLICY_NAME)) throw invalid('policies cannot contain root');
  for (const name of names) checkPolicyName(name, 'policies');
  return [...new Set(names)].sort();
}

export function checkTexts(
  input: Readonly<Record<string, string>> | undefined,
): Readonly<Record<string, string>> | undefined {
  for (const text of Object.entries(input ?? {}).flat())
    if (Buffer.byteLength(text) > TEXT_BYTES_MAX)
      throw invalid(`a metadata key or value has more than ${TEXT_BYTES_MAX} bytes`);
  return input;
}

/** Returns the name as people will see it. In lists, a final "/" would mean a folder. */
export function checkIdentityName(input: string): string {
  const name = input.trim().normalize('NFC');
  const isValid = /^\P{Cc}+(?<!\/)$/u.test(name) && name !== '.' && name !== '..';
  if (isValid && Buffer.byteLength(name.toLowerCase()) <= SEGMENT_BYTES_MAX) return name;
  throw invalid('a name must have no "/" at its end, no control characters, and at most 512 bytes');
}

/** A name with "/" also counts as one segment, so that a rule that restricts `name/+` covers every name. */
export function namesInRules(name: string): readonly string[] {
  return name === '' ? [] : [...new Set([name, name.replaceAll('/', '%2f')])];
}

/** Requires the right to change each of these entities or groups, because their permissions are passed on. */
export function requireRightTo(
  c: Pick<WriteContext, 'caller' | 'namespace' | 'storage' | 'isApproved'>,
  ids: readonly string[],
  kind: 'entity' | 'group' = 'entity',
  /** The alias that moves. Rules that restrict changes to it apply as well. */
  aliasId?: string,
): void {
  const { caller, namespace, storage } = c;
  const below = relativePath(caller.namespace, namespace) ?? '';
  const identity = `${below === '' ? '' : `${below}/`}identity`;
  const base = `${identity}/${kind}`;
  const read = kind === 'entity' ? readEntity : readGroup;
  for (const id of ids) {
    const name = foldedName(read(storage, namespace.uuid, id)?.name ?? '');
    const question = {
      path: `${base}/id/${id}`,
      alsoLimitedAt: [
        ...namesInRules(name).map((one) => `${base}/name/${one}`),
        ...(aliasId === undefined
          ? []
          : [`${base}-alias/id/${aliasId}`, `${identity}/alias/id/${aliasId}`]),
      ],
      capability: 'update',
      sudo: false,
      isUse: true,
      isApproved: c.isApproved,
      parameters: () => ({}),
    } as const;
    if (!caller.acl.allows(question))
      throw new StrongroomError(
        'auth.permission-denied',
        'Permission denied: this passes on the permissions of an entity or group, so it requires permission to update it, with the approvals, reason and time limit of that rule',
        { details: { because: 'no-rule' } },
      );
  }
}

export function notFound(): StrongroomError {
  return pluginError('identity.not-found', 'Not found in this namespace');
}

export function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot change identities: ${why}`);
}
