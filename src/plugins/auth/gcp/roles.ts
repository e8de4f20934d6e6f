import { invalidRequest, newUuid } from '../../../lib/index.ts';
import {
  changeOf,
  defaultHttpName,
  defineOperation,
  type Importer,
  type MessageOf,
  type MessageSpec,
  type Operation,
  revision,
} from '../../../vault/index.ts';
import { loginRoles } from '../login-records.ts';
import { mountField, nameField } from '../names.ts';
import {
  readableTokenSettings,
  settingsFrom,
  type TokenSettings,
  tokenSettings,
} from '../token-settings.ts';
import { kinds } from './config.ts';

const JWT_MS = 15 * 60_000;
export const JWT_MS_MAX = 60 * 60_000;
/** Maximum length of each list of bounds in a role. */
const BOUNDS_MAX = 100;

const texts = (about: string) => ({ type: { list: 'string' }, about }) as const;
const fields = {
  type: {
    type: 'string',
    max: 16,
    about: '"iam" for service accounts, or "gce" for instances of Compute Engine',
  },
  boundServiceAccounts: texts(
    'Accepted service accounts, by e-mail address or unique id; "*": all of bound_projects',
  ),
  boundProjects: texts('Accepted projects, by id'),
  addGroupAliases: {
    type: 'bool',
    about: 'Add callers to groups named after their project, its folders and its organisation',
  },
  maxJwtExpMs: {
    type: 'uint64',
    about: 'For "iam": maximum lifetime of a token that a service account has signed itself',
  },
  allowGceInference: {
    type: 'bool',
    about: 'For "iam": whether instances can log in as their service account',
  },
  boundZones: texts('For "gce": accepted zones'),
  boundRegions: texts('For "gce": accepted regions, if no zones are named'),
  boundInstanceGroups: texts('For "gce": the instance must be in one of these instance groups'),
  boundLabels: {
    type: 'map',
    about: 'For "gce": labels that the instance must have',
  },
} as const satisfies MessageSpec;

/** Fields of older releases of Vault, which some clients still send, and the lists that they set. */
const OLDER = {
  serviceAccounts: 'boundServiceAccounts',
  projectId: 'boundProjects',
  boundZone: 'boundZones',
  boundRegion: 'boundRegions',
  boundInstanceGroup: 'boundInstanceGroups',
} as const;

const older = (name: keyof typeof OLDER) => texts(`Older name of ${defaultHttpName(OLDER[name])}`);
const requested = {
  ...changeOf(fields),
  boundLabels: { ...changeOf(fields).boundLabels, fromHttp: sentLabels },
  ...tokenSettings,
  serviceAccounts: older('serviceAccounts'),
  projectId: older('projectId'),
  boundZone: older('boundZone'),
  boundRegion: older('boundRegion'),
  boundInstanceGroup: older('boundInstanceGroup'),
} as const satisfies MessageSpec;

export interface GcpRole extends TokenSettings, MessageOf<typeof fields> {
  readonly roleId: string;
}

export const roles = loginRoles<GcpRole>('gcp', kinds.role, {
  setting: {
    alsoChangedBy: ['gcp.editServiceAccounts', 'gcp.editLabels'],
    transient: Object.keys(OLDER),
  },
  readableFields: {
    ...fields,
    roleId: {
      type: 'string',
      about: 'The id of this role, which can be the alias of all its callers',
    },
    ...readableTokenSettings,
  },
  listAlsoAt: 'auth/{mount}/roles',
});

export function roleOperations(): readonly Operation[] {
  const put = roles.merge({
    summary: 'Creates a role for callers from Google Cloud, or changes the given settings',
    fields,
    moreFields: requested,
    defaults: { maxJwtExpMs: JWT_MS, allowGceInference: true },
    checked(own, { c, request, before }) {
      if (before !== undefined && own.type !== before.type)
        throw invalidRequest('role type cannot be changed for an existing role');
      const role = {
        ...settingsFrom(request, before),
        ...own,
        ...olderBounds(request),
        roleId: before?.roleId ?? newUuid(c.random),
      };
      check(role);
      return role;
    },
  });
  return [put, ...roles.others(), editServiceAccounts(), editLabels()];
}

/** The bounds that a request sets by their older names. @throws StrongroomError `request.invalid` if it has both. */
function olderBounds(request: MessageOf<typeof requested>): Partial<GcpRole> {
  const used = (Object.keys(OLDER) as (keyof typeof OLDER)[]).filter(
    (name) => request[name].length > 0,
  );
  const both = used.find((name) => request[OLDER[name]]?.items.length);
  if (both !== undefined)
    throw invalidRequest(
      `Set either ${defaultHttpName(OLDER[both])} or its older name ${defaultHttpName(both)}, not both`,
    );
  return Object.fromEntries(used.map((name) => [OLDER[name], request[name]]));
}

/** @throws StrongroomError `request.invalid` for a role that would let the wrong callers in. */
function check(role: GcpRole): void {
  const { type, boundServiceAccounts: accounts, boundProjects: projects } = role;
  const { boundZones, boundRegions, boundInstanceGroups, boundLabels } = role;
  const labels = Object.keys(boundLabels);
  const lists = [accounts, projects, boundZones, boundRegions, boundInstanceGroups, labels];
  if (lists.some((list) => list.length > BOUNDS_MAX))
    throw invalidRequest(`A role can have at most ${BOUNDS_MAX} values for each bound`);
  if (type !== 'iam' && type !== 'gce') throw invalidRequest('type must be "iam" or "gce"');
  const isForAll = accounts.includes('*');
  if (isForAll && accounts.length > 1)
    throw invalidRequest(
      '"*" in bound_service_accounts matches all accounts, so it must be the only entry',
    );
  if (type === 'gce') {
    // A project or account must be bound, because Google also signs tokens for other people's instances.
    if (projects.length === 0 && (accounts.length === 0 || isForAll))
      throw invalidRequest('Set bound_projects or bound_service_accounts, or anybody could log in');
    if (boundInstanceGroups.length > 0 && boundZones.length + boundRegions.length === 0)
      throw invalidRequest('bound_instance_groups also needs bound_zones or bound_regions');
    return;
  }
  if (accounts.length === 0)
    throw invalidRequest('IAM role type must have at least one service account');
  if (isForAll && projects.length === 0)
    throw invalidRequest('With "*" in bound_service_accounts, bound_projects is required');
  if (role.maxJwtExpMs > JWT_MS_MAX)
    throw invalidRequest('max_jwt_exp cannot be more than 60 minutes');
  if ([boundZones, boundRegions, boundInstanceGroups, labels].some((list) => list.length > 0))
    throw invalidRequest('Zones, regions, instance groups and labels require the type "gce"');
}

/** Builds the operation that edits one list of a role. It has its own path, so a policy can allow it alone. */
function editOperation(
  part: { readonly name: string; readonly path: string; readonly summary: string },
  changed: (role: GcpRole, add: readonly string[], remove: readonly string[]) => GcpRole,
): Operation {
  return defineOperation({
    name: part.name,
    summary: part.summary,
    pathTemplate: `${roles.path}/${part.path}`,
    capability: 'update',
    auth: 'gcp',
    request: {
      mount: mountField,
      name: nameField,
      add: texts('Entries to add'),
      remove: texts('Entries to remove'),
    },
    response: { revision },
    run: {
      kind: 'write',
      handle(c, { name, add, remove }) {
        const before = roles.require(c, name);
        if (add.length + remove.length === 0)
          throw invalidRequest('must provide at least one value to add or remove');
        const role = changed(before, add, remove);
        check(role);
        roles.write(c, name, role);
        return {};
      },
    },
  });
}

function editServiceAccounts(): Operation {
  return editOperation(
    {
      name: 'gcp.editServiceAccounts',
      path: 'service-accounts',
      summary: 'Adds service accounts to a role, and removes others',
    },
    (role, add, remove) => ({
      ...role,
      boundServiceAccounts: [...new Set([...role.boundServiceAccounts, ...add])].filter(
        (account) => !remove.includes(account),
      ),
    }),
  );
}

function editLabels(): Operation {
  return editOperation(
    {
      name: 'gcp.editLabels',
      path: 'labels',
      summary: 'Adds labels ("key:value") to a role, and removes others by their keys',
    },
    (role, add, remove) => ({
      ...role,
      boundLabels: Object.fromEntries(
        Object.entries({ ...role.boundLabels, ...sentLabels(add).entries }).filter(
          ([key]) => !remove.includes(key),
        ),
      ),
    }),
  );
}

/** Labels as Vault's clients send them: "key:value", in a list or with commas, or an object as it is read back. */
function sentLabels(sent: unknown): { readonly entries: Readonly<Record<string, string>> } {
  if (sent === null || sent === '') return { entries: {} };
  if (typeof sent === 'object' && !Array.isArray(sent)) return labelsIn(Object.entries(sent));
  const items: readonly unknown[] = typeof sent === 'string' ? sent.split(',') : [sent].flat();
  return labelsIn(
    items.map((item) => {
      const [, key = '', value] = /^([^:]*):(.*)$/s.exec(String(item).trim()) ?? [];
      return [key, value];
    }),
  );
}

function labelsIn(entries: readonly (readonly [key: string, value: unknown])[]) {
  if (!entries.every(([key, value]) => key !== '' && typeof value === 'string'))
    throw invalidRequest('bound_labels must contain labels such as "team:shop"');
  return { entries: Object.fromEntries(entries) as Record<string, string> };
}

/** Gives an imported role the id that it had in another vault, because its callers' aliases may be this id. */
export const roleIdsImporter: Importer<Partial<Pick<GcpRole, 'roleId'>>> = {
  // The role may have been written again.
  isAlwaysStored: true,
  put: (c, name, ids) => roles.write(c, name, { ...roles.require(c, name), ...ids }),
  remove() {},
};
