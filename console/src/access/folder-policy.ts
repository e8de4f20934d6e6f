/** The parts of a policy that the forms can edit. */
export interface Access {
  readonly folders: readonly FolderAccess[];
  readonly isAdministrator?: boolean;
  /** Whether the holder may answer requests. The rule of each request says whose approval counts. */
  readonly mayApprove?: boolean;
  /** The user at a login with a password, such as "auth/userpass/users/ana", who may change it. */
  readonly passwordAt?: string | undefined;
}

/** Access to a folder such as "secret/team/", a single secret, or a role such as "database/creds/shop". */
export interface FolderAccess {
  readonly path: string;
  readonly may: AccessLevel;
  readonly approval?: Approval | undefined;
  /** Whether the holder may also allow links, and move, copy and erase secrets. Only for the level "change". */
  readonly mayManage?: boolean | undefined;
}

/** Who must approve each request. */
export interface Approval {
  readonly teams: readonly string[];
  /** How many members of these teams must approve. */
  readonly count: number;
  /** Whether reading needs no approval. Only for the level "change". */
  readonly isForChanges: boolean;
}

/** With "use", a program can send requests with a credential, and not read it. */
export type AccessLevel = 'use' | 'read' | 'change';

const HEADINGS = { use: 'Use without seeing', read: 'Read', change: 'Read and change' } as const;
const LEVELS = Object.entries(HEADINGS) as readonly [AccessLevel, string][];
export const GET_CREDENTIALS = 'Get credentials';

/** The options of a form field for the access level at a path. */
export function accessLevels(
  path: string,
  mounts: readonly Engine[],
): readonly (readonly [AccessLevel, string])[] {
  if (!isDatabaseRole(path, mounts)) return LEVELS;
  return [
    ['use', HEADINGS.use],
    ['read', GET_CREDENTIALS],
  ];
}

/** The level with this name, or the default. */
export function accessLevel(name: string): AccessLevel {
  return LEVELS.find(([level]) => level === name)?.[0] ?? 'read';
}

const CHANGES: readonly string[] = ['create', 'update', 'patch', 'delete'];
const VALUES = {
  use: ['use'],
  read: ['read'],
  change: ['create', 'read', 'update', 'patch', 'delete'],
} as const;

const EVERYTHING = [...VALUES.change, 'list', 'scan', 'sudo'];
/** The policy "default" has narrower rules for the last three paths, which would override "*". */
const ADMINISTER = `# Administer the vault\n${[
  '*',
  'sys/leases/lookup',
  'identity/entity/id/{{identity.entity.id}}',
  'identity/entity/name/{{identity.entity.name}}',
]
  .map((path) => rule(path, EVERYTHING))
  .join('')}`;
const APPROVE = `# Approve requests\n${[
  rule('sys/control-group/requests', ['list']),
  ...['request', 'authorize', 'refuse', 'review'].map((step) =>
    rule(`sys/control-group/${step}`, ['update']),
  ),
].join('')}`;
const FOLLOW = `# Follow the own requests for approval\n${rule('sys/control-group/request', ['update'])}`;
const MANAGE = '# Allow links, move, copy and erase\n';
const OWN_PASSWORD = '# Change the own password';

/** A mounted engine that stores secrets or issues database credentials. */
interface Engine {
  readonly path: string;
  readonly type: string;
}

/** The policy for this access, with tests for each folder. Comments name the parts, so that `accessIn` can read it again. */
export function policyFor(
  access: Access,
  mounts: readonly Engine[],
  metadataChanges = ['update', 'patch'],
): string {
  const { folders, isAdministrator, mayApprove, passwordAt } = access;
  const asks = folders.some(({ approval }) => approval !== undefined);
  return [
    ...(isAdministrator === true ? [ADMINISTER] : []),
    ...folders.map((folder) => blockFor(folder, mounts, metadataChanges)),
    ...(mayApprove === true ? [APPROVE] : asks ? [FOLLOW] : []),
    ...(passwordAt === undefined
      ? []
      : [`${OWN_PASSWORD}\n${rule(`${passwordAt}/password`, ['update'])}`]),
  ].join('\n');
}

/** Reads a policy that `policyFor` wrote. Returns undefined unless writing the result gives the same text again. */
export function accessIn(text: string, mounts: readonly Engine[]): Access | undefined {
  const heading = new RegExp(`^# (${Object.values(HEADINGS).toReversed().join('|')}) (\\S.*)\n`);
  const folders = text.split('\n\n').flatMap((block): readonly FolderAccess[] => {
    const [, label, path] = heading.exec(block.trimStart()) ?? [];
    const may = LEVELS.find(([, one]) => one === label)?.[0];
    if (path === undefined || may === undefined) return [];
    const approval = approvalIn(block);
    const managed = block.includes(`\n${MANAGE}`) ? { mayManage: true } : {};
    return [{ path, may, ...managed, ...(approval === undefined ? {} : { approval }) }];
  });
  const access = {
    folders,
    isAdministrator: text.includes(ADMINISTER.trim()),
    mayApprove: includesApprover(text),
    passwordAt: /^path "(auth\/.+\/users\/[^"]+)\/password"/m.exec(text)?.[1],
  };
  // Earlier releases granted no "patch" on metadata.
  const written = [policyFor(access, mounts), policyFor(access, mounts, ['update'])];
  return written.some((one) => one.trim() === text.trim()) ? access : undefined;
}

export function includesApprover(text: string): boolean {
  return text.includes(APPROVE.trim());
}

function approvalIn(block: string): Approval | undefined {
  const [, names, count] = /^ +group_names = (\[.*\])\n +approvals = (\d+)$/m.exec(block) ?? [];
  if (names === undefined) return undefined;
  // Other escapes than these two are never written, and make the comparison in `accessIn` fail.
  const teams = [...names.matchAll(/"((?:[^"\\]|\\.)*)"/g)].map(([, name = '']) =>
    name.replace(/\\(["\\])/g, '$1'),
  );
  const isForChanges = /^ +controlled_capabilities = \["create", "update"/m.test(block);
  return { teams, count: Number(count), isForChanges };
}

/** The teams that a policy's rules name as approvers. */
export function approversOf(access: Access | undefined): readonly string[] {
  return [...new Set(access?.folders.flatMap(({ approval }) => approval?.teams ?? []))];
}

/** Returns why a path can't be used in a policy; undefined if it can. */
export function unnameable(path: string): string | undefined {
  // A line break in a name would let its author inject policy rules.
  if (/[\p{Cc}\u2028\u2029]/u.test(path)) return 'This name contains invisible characters';
  const isSpecial = /\*|\$\{|\{\{/.test(path) || path.split('/').includes('+');
  return isSpecial
    ? 'A policy cannot match only this name, because it contains "*", "+" or "{"'
    : undefined;
}

/** The engine that contains a path. */
export function engineOf<One extends Engine>(
  path: string,
  mounts: readonly One[],
): One | undefined {
  return mounts.find((mount) => path.startsWith(`${mount.path}/`));
}

/** Whether the path is where a database role's credentials are read. */
export function isDatabaseRole(path: string, mounts: readonly Engine[]): boolean {
  const mount = engineOf(path, mounts);
  return (
    mount?.type === 'database' && /^\/(static-)?creds\/[^/]+$/.test(path.slice(mount.path.length))
  );
}

function blockFor(
  folder: FolderAccess,
  mounts: readonly Engine[],
  metadataChanges: readonly string[],
): string {
  const { path, may, approval } = folder;
  const mount = engineOf(path, mounts);
  const inside = mount === undefined ? path : path.slice(mount.path.length + 1);
  const isFolder = inside === '' || inside.endsWith('/');
  const isVersioned = mount?.type !== 'kv1' && mount?.type !== 'database';
  const at = (kind: string) =>
    `${mount?.path ?? ''}/${isVersioned ? `${kind}/` : ''}${inside}${isFolder ? '*' : ''}`;
  const listed = isFolder ? ['list'] : [];
  const manages = may === 'change' && folder.mayManage === true;
  // A move creates the metadata at its target, and deletes it at its source.
  const changed =
    may === 'change' ? [...metadataChanges, ...(manages ? ['create', 'delete'] : [])] : [];
  // Names and metadata can be read without approval. Each change needs it, because metadata can delete versions.
  const controlled: readonly string[] =
    approval === undefined ? [] : approval.isForChanges ? CHANGES : VALUES[may];
  const control = (capabilities: readonly string[]) =>
    controlGroup(
      approval,
      capabilities.filter((capability) => controlled.includes(capability)),
    );
  const update = (kind: string) => rule(at(kind), ['update'], control(['update']));
  const links = rule(at('links'), ['read', 'update', 'delete'], control(['update', 'delete']));
  const rules = isVersioned
    ? [
        rule(at('data'), VALUES[may], control(VALUES[may])),
        rule(at('metadata'), [...listed, 'read', ...changed], control(changed)),
        ...(may === 'change' ? [update('delete'), update('undelete')] : []),
        ...(manages ? [MANAGE, links, update('move'), update('copy')] : []),
      ]
    : [rule(at(''), [...listed, ...VALUES[may]], control(VALUES[may]))];
  const example = `${at('data').replace(/\*$/, '')}${isFolder ? 'example' : ''}`;
  const free = VALUES[may].filter((capability) => !controlled.includes(capability));
  const tests = (may === 'use' ? (['use', 'read'] as const) : (['read', 'update'] as const)).map(
    (capability) =>
      `# test: ${free.includes(capability) ? 'allow' : 'deny'} ${capability} on ${example}\n`,
  );
  return `# ${HEADINGS[may]} ${path}\n${rules.join('')}${tests.join('')}`;
}

function controlGroup(approval: Approval | undefined, capabilities: readonly string[]): string {
  if (approval === undefined || capabilities.length === 0) return '';
  return `  control_group = {
    reason_required = true
    factor "approvers" {
      controlled_capabilities = ${list(capabilities)}
      identity {
        group_names = ${list(approval.teams)}
        approvals = ${approval.count}
      }
    }
  }
`;
}

function rule(path: string, capabilities: readonly string[], more = ''): string {
  return `path ${JSON.stringify(path)} {\n  capabilities = ${list(capabilities)}\n${more}}\n`;
}

function list(texts: readonly string[]): string {
  return `[${texts.map((text) => JSON.stringify(text)).join(', ')}]`;
}
