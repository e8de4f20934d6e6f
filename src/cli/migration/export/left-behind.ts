/**
 * Reports the stored records that an export into an archive or a vault doesn't contain. The server counts all kinds, so
 * a kind that is not declared as exported is reported by its name, and nothing is left out silently.
 */
import { StrongroomError } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { isItemFailure } from '../item-failure.ts';
import { kindOf, type Mount } from './exported-collections.ts';
import { type ExportedNamespace, joined } from './exported-namespace.ts';

export type Destination = 'archive' | 'vault';

const OWN = 'namespace';
const ROTATED = 'static roles and shared accounts, because two vaults must not rotate one password';
const WHAT: Readonly<Record<string, string>> = {
  token: 'tokens and their cubbyholes; clients log in again',
  secretId: 'secret ids, which are stored as hashes; create new ones',
  lease: 'leases; revoke them here, or keep this cluster until they have expired',
  staticRole: ROTATED,
  set: ROTATED,
  certificate: 'issued certificates, which stay valid; only revoked ones are stored there',
  factorMethod: 'methods for a second factor; set them up again',
  factorSecret: 'second factors; people enrol again',
  signingKey: 'private keys of identity tokens; earlier tokens cannot be checked without them',
  application: 'OpenID clients; they get a new id and secret when they are created again',
  assignment: 'assignments of OpenID clients',
  provider: 'OpenID providers',
  policyHistory: 'earlier versions of policies',
  linkPermissions: 'permissions for links; linked fields are exported as ordinary values',
  rotation: 'rotations of secrets',
  hold: 'the hold of an import: the old vault still manages its accounts, so rotate none of them elsewhere',
  managedKey: 'registrations of keys in an HSM',
};

/** What changes in another vault although its records count as exported, by the type of the mount. */
const CHANGES: Readonly<Record<string, string>> = {
  [OWN]: 'entities, groups and auth methods have new ids there',
  pki: 'issuers have new ids there, and CRL numbers begin again; keys without an issuer, and settings for tidying, EST and SCEP stay behind',
  ssh: 'issuers have new ids there, and config/zeroaddress stays behind',
  'auth/aws':
    'its roles accept an AWS role that was created again, until you set resolve_aws_unique_ids there',
};

/** @param mount undefined for the namespace's own records. */
export async function reportLeft(
  namespace: ExportedNamespace,
  to: Destination,
  mount?: Mount,
): Promise<void> {
  const at = mount?.at ?? '';
  const type = mount === undefined ? OWN : kindOf(mount);
  const covered = await coveredKinds(type, to);
  const change = to === 'vault' ? CHANGES[type] : undefined;
  if (change !== undefined) namespace.remark(at, change);
  try {
    const { kinds } = await namespace.calls.call('export.contents', { at });
    for (const { kind, count, isMore } of kinds) {
      if (covered.includes(kind)) continue;
      const what = WHAT[kind] ?? `records of the kind "${kind}"`;
      namespace.remark(at, `not exported (${isMore ? 'over ' : ''}${count}): ${what}`);
    }
  } catch (error) {
    if (!isItemFailure(error)) throw error;
    namespace.remark(at, `cannot list what else it contains: ${error.message}`);
  }
}

/** Names the policies whose meaning is not in their text, also in inner namespaces. */
export async function reportMeanings(top: ExportedNamespace): Promise<void> {
  const { scope, findings, signal } = top.options;
  if (!top.isWhole) return;
  const what = 'policies that lose the meaning of 0.2.0';
  try {
    const { policies, more } = await top.calls.call('why.earlierRules', {});
    for (const { namespace, name, path } of policies)
      findings.remark({
        path: joined(namespace, `sys/policies/acl/${name}`),
        why: `it reads the parameters at ${path} as 0.2.0 did, which is not exported`,
      });
    if (more) top.remark(scope.mount, `there may be more ${what}`);
  } catch (error) {
    // The previous release doesn't have the operation, and an export doesn't need the right to it.
    if (signal.aborted || !(error instanceof StrongroomError)) throw error;
    top.remark(scope.mount, `cannot list ${what}: ${error.message}`);
  }
}

let declared: readonly Plugin[] | undefined;

/** Reads the declarations of this build instead of asking the node, whose release may export more than this command does. */
async function coveredKinds(type: string, to: Destination): Promise<readonly string[]> {
  const { exportedKinds, plugins } = await import('../../../server/index.ts');
  declared ??= plugins();
  const isMounted = (one: Plugin) =>
    `${one.kind === 'auth' ? 'auth/' : ''}${one.mountedAs ?? one.successor?.type ?? one.type}` ===
    type;
  return exportedKinds(type === OWN ? undefined : declared.filter(isMounted), to);
}
