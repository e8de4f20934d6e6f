import { projectOfAccount } from '../../../formats/principals/index.ts';
import { wrongCredentials } from '../../../vault/index.ts';
import type { Caller, Instance } from './caller.ts';
import type { GoogleClient } from './google-client.ts';
import type { GcpRole } from './roles.ts';

/** The facts about a caller that a role accepts. */
export interface Admitted {
  readonly email?: string | undefined;
  readonly uniqueId?: string | undefined;
  readonly projectId: string | undefined;
  readonly instance: Instance | undefined;
  /** The names of the caller's project, folders and organisation, if the role uses them as groups. */
  readonly groups: readonly string[];
}

/**
 * Checks a caller against a role. A bound that can't be checked refuses the caller.
 *
 * @param google undefined if the vault has no account of its own. Then only the facts in the token are known.
 * @throws StrongroomError `auth.wrong-credentials`, `gcp.unavailable`
 */
export async function admit(
  role: GcpRole,
  caller: Caller,
  google: GoogleClient | undefined,
): Promise<Admitted> {
  const found =
    role.type === 'gce'
      ? await admitInstance(role, caller, google)
      : await admitAccount(role, caller, google);
  if (!role.addGroupAliases) return { ...found, groups: [] };
  return {
    ...found,
    groups: await groupsOf(found.projectId, required(google, 'add_group_aliases')),
  };
}

async function admitAccount(role: GcpRole, caller: Caller, google: GoogleClient | undefined) {
  if (caller.instance !== undefined && !role.allowGceInference)
    throw wrongCredentials('The role does not let instances log in (allow_gce_inference)');
  const account = google === undefined ? caller : await accountFrom(google, caller);
  const projectId =
    'projectId' in account ? account.projectId : projectOfAccount(caller.email ?? '');
  requireAccount(role, account);
  requireProject(role, projectId);
  return { ...account, projectId, instance: caller.instance };
}

async function admitInstance(role: GcpRole, caller: Caller, google: GoogleClient | undefined) {
  const { instance } = caller;
  if (instance === undefined)
    throw wrongCredentials('The token is not an instance identity token in the format "full"');
  requireProject(role, instance.projectId);
  if (role.boundServiceAccounts.length > 0) requireAccount(role, caller);
  const region = regionOf(instance.zone);
  const { boundZones: zones, boundRegions: regions } = role;
  const isThere =
    zones.length > 0
      ? zones.some((zone) => lastPart(zone) === instance.zone)
      : regions.length === 0 || regions.some((candidate) => lastPart(candidate) === region);
  if (!isThere) throw wrongCredentials('The instance is in another zone or region');
  const labels = Object.entries(role.boundLabels);
  if (google !== undefined) {
    const own = await instanceFrom(google, instance);
    if (
      !labels.every(([key, value]) => Object.hasOwn(own.labels, key) && own.labels[key] === value)
    )
      throw wrongCredentials('The instance lacks one of bound_labels');
    if (role.boundInstanceGroups.length > 0)
      await requireGroup(google, role, instance, own.selfLink);
  } else if (labels.length > 0 || role.boundInstanceGroups.length > 0) {
    required(google, 'bound_labels and bound_instance_groups');
  }
  return { ...caller, projectId: instance.projectId, instance };
}

function requireProject({ boundProjects }: GcpRole, projectId: string | undefined): void {
  if (boundProjects.length === 0) return;
  if (projectId === undefined)
    throw wrongCredentials(
      "The project of the service account is unknown: the method's configuration needs credentials, with the permission iam.serviceAccounts.get",
    );
  if (!boundProjects.includes(projectId))
    throw wrongCredentials('The caller belongs to none of bound_projects');
}

function requireAccount({ boundServiceAccounts: bound }: GcpRole, { email, uniqueId }: Caller) {
  const isBound = [email, uniqueId, '*'].some(
    (candidate) => candidate !== undefined && bound.includes(candidate),
  );
  if (isBound) return;
  throw wrongCredentials(
    email === undefined || uniqueId === undefined
      ? 'The service account is not in bound_service_accounts, as far as its token names it'
      : 'The service account is not in bound_service_accounts',
  );
}

/** Reads the service account from IAM. It may have been deleted or disabled since it got its token. */
async function accountFrom(google: GoogleClient, { email, uniqueId }: Caller) {
  const found = await google({
    server: 'iam',
    path: `/v1/projects/-/serviceAccounts/${encodeURIComponent(uniqueId ?? email ?? '')}`,
    permission: 'iam.serviceAccounts.get',
  });
  if (found === undefined) throw wrongCredentials('IAM has no such service account');
  if (found['disabled'] === true) throw wrongCredentials('The service account is disabled');
  const account = {
    email: String(found['email']),
    uniqueId: String(found['uniqueId']),
    projectId: String(found['projectId']),
  };
  const isSame =
    [account.email, undefined].includes(email) && [account.uniqueId, undefined].includes(uniqueId);
  if (!isSame) throw wrongCredentials('The service account was deleted and created again');
  return account;
}

async function instanceFrom(google: GoogleClient, { id, name, projectId, zone }: Instance) {
  const [project, zoneName, own] = [projectId, zone, name].map(encodeURIComponent);
  const found = await google({
    server: 'compute',
    path: `/compute/v1/projects/${project}/zones/${zoneName}/instances/${own}`,
    permission: 'compute.instances.get',
  });
  // The id is compared, because a new instance can get the name of a deleted one.
  if (found === undefined || String(found['id']) !== id)
    throw wrongCredentials('The instance no longer exists');
  return {
    labels: (found['labels'] ?? {}) as Readonly<Record<string, unknown>>,
    selfLink: String(found['selfLink']),
  };
}

/** Requires that the instance is in a bound instance group, which may be in its zone or in its region. */
async function requireGroup(
  google: GoogleClient,
  role: GcpRole,
  { projectId, zone }: Instance,
  selfLink: string,
): Promise<void> {
  const locations = [`zones/${zone}`, `regions/${regionOf(zone)}`];
  for (const group of role.boundInstanceGroups)
    for (const zoneOrRegion of locations) {
      const path = `/compute/v1/projects/${encodeURIComponent(projectId)}/${zoneOrRegion}/instanceGroups/${encodeURIComponent(group)}/listInstances`;
      const filter = new URLSearchParams({ filter: `instance eq ${selfLink}` });
      const found = await google({
        server: 'compute',
        path: `${path}?${filter.toString()}`,
        body: {},
        permission: 'compute.instanceGroups.list',
      });
      const items = (found?.['items'] ?? []) as readonly { readonly instance?: unknown }[];
      if (items.some(({ instance }) => instance === selfLink)) return;
    }
  throw wrongCredentials('The instance is in none of bound_instance_groups');
}

async function groupsOf(
  projectId: string | undefined,
  google: GoogleClient,
): Promise<readonly string[]> {
  const found = await google({
    server: 'crm',
    path: `/v1/projects/${encodeURIComponent(projectId ?? '')}:getAncestry`,
    body: {},
    permission: 'resourcemanager.projects.get',
  });
  const ancestors = (found?.['ancestor'] ?? []) as readonly {
    readonly resourceId?: { readonly type?: unknown; readonly id?: unknown };
  }[];
  if (ancestors.length === 0) throw wrongCredentials('The project of the caller is unknown');
  return ancestors.map(({ resourceId }) => `${String(resourceId?.type)}-${String(resourceId?.id)}`);
}

function required(google: GoogleClient | undefined, what: string): GoogleClient {
  if (google !== undefined) return google;
  throw wrongCredentials(
    `Cannot check ${what} of the role: the method's configuration has neither credentials nor use_instance_identity`,
  );
}

/** Returns the region of a zone: "us-east1" for "us-east1-b". */
function regionOf(zone: string): string {
  return zone.replace(/-[a-z\d]+$/, '');
}

/** Returns the name of a zone or region, which may be written as a URL. */
function lastPart(text: string): string {
  return text.slice(text.lastIndexOf('/') + 1);
}
