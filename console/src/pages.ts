import type { ComponentType } from 'preact';
import type { IconName } from './components/icon.tsx';
import type { PageProps } from './components/page-props.ts';

/** The entries of the menu, in its order, with their icons. The pages of an entry are its tabs. */
export const groups = {
  Secrets: 'secret',
  Engines: 'engine',
  Integrations: 'plug',
  Sharing: 'send',
  Requests: 'approve',
  Access: 'people',
  'Audit log': 'eye',
  Operations: 'node',
  Settings: 'settings',
} as const satisfies Record<string, IconName>;

export interface Page {
  /**
   * The first part of the page's address. It must never change, because people store links. "api", "files", "serves"
   * and "vault" are taken.
   */
  readonly name: string;
  readonly title: string;
  /** The page's description, shown below its title. */
  readonly about?: string;
  /** The page's tab, and the menu entry that it belongs to. Without one, only other pages link to it. */
  readonly menu?: {
    readonly group: keyof typeof groups;
    readonly icon: IconName;
    /** The label of the tab; by default, the title. */
    readonly tab?: string;
  };
  /** For a page that is not in the menu: the name of the one that is marked there instead. */
  readonly under?: string;
  /** The menu only shows it to users who may run one of these operations; by default, to everybody. */
  readonly uses?: readonly string[];
  /** Set if the page concerns the whole cluster, so it is only available in the root namespace. */
  readonly isOfCluster?: true;
  /** Loads the page when it is first opened. */
  load(): Promise<ComponentType<PageProps>>;
}

/** Every page of the console, in the order of their tabs. README.md describes how to add one. */
export const pages: readonly Page[] = [
  {
    name: '',
    title: 'Secrets',
    menu: { group: 'Secrets', icon: 'folder', tab: 'Browse' },
    load: async () => (await import('./pages/find.tsx')).FindPage,
  },
  {
    name: 'folder',
    title: 'Folder',
    under: '',
    load: async () => (await import('./pages/folder.tsx')).FolderPage,
  },
  {
    name: 'compare',
    title: 'Compare environments',
    under: '',
    load: async () => (await import('./pages/compare.tsx')).ComparePage,
  },
  {
    name: 'secret',
    title: 'Secret',
    under: '',
    load: async () => (await import('./pages/secret.tsx')).SecretPage,
  },
  {
    name: 'edit',
    title: 'Edit a secret',
    under: '',
    load: async () => (await import('./pages/edit.tsx')).EditPage,
  },
  {
    name: 'new',
    title: 'New secret',
    under: '',
    load: async () => (await import('./pages/new.tsx')).NewPage,
  },
  {
    name: 'inventory',
    title: 'Inventory',
    about: 'Who owns each secret, how old it is, and who reads it.',
    menu: { group: 'Secrets', icon: 'list' },
    load: async () => (await import('./pages/inventory.tsx')).InventoryPage,
  },
  {
    name: 'share',
    title: 'Share text once',
    menu: { group: 'Sharing', icon: 'send' },
    uses: ['wrapping.wrap'],
    load: async () => (await import('./pages/share.tsx')).SharePage,
  },
  {
    name: 'open',
    title: 'Open a shared secret',
    menu: { group: 'Sharing', icon: 'letter' },
    load: async () => (await import('./pages/open.tsx')).OpenPage,
  },
  {
    name: 'copies',
    title: 'Secret sync',
    about: 'For programs that can’t reach the vault. Changes are synced within seconds.',
    menu: { group: 'Integrations', icon: 'copies' },
    uses: ['sync.listStates'],
    load: async () => (await import('./pages/secret-sync.tsx')).SecretSyncPage,
  },
  {
    name: 'databases',
    title: 'Databases',
    about: 'Short-lived database credentials, created on request.',
    menu: { group: 'Engines', icon: 'database' },
    uses: ['database.login', 'namespace.mount'],
    load: async () => (await import('./pages/databases.tsx')).DatabasesPage,
  },
  {
    name: 'certificates',
    title: 'Certificates',
    about: 'TLS certificates from your own certificate authority.',
    menu: { group: 'Engines', icon: 'certificate' },
    uses: ['pki.issue', 'namespace.mount'],
    load: async () => (await import('./pages/certificates.tsx')).CertificatesPage,
  },
  {
    name: 'keys',
    title: 'Encryption keys',
    about: 'Encrypt data with keys that stay in the vault.',
    menu: { group: 'Engines', icon: 'secret' },
    uses: ['transit.encrypt', 'namespace.mount'],
    load: async () => (await import('./pages/keys.tsx')).KeysPage,
  },
  {
    name: 'ssh',
    title: 'SSH',
    about: 'Short-lived certificates and passwords for your servers.',
    menu: { group: 'Engines', icon: 'terminal' },
    uses: ['ssh.sign', 'namespace.mount'],
    load: async () => (await import('./pages/ssh.tsx')).SshPage,
  },
  {
    name: 'kmip',
    title: 'KMIP',
    about: 'Keys of encrypted databases and storage.',
    menu: { group: 'Engines', icon: 'lock' },
    uses: ['kmip.listScopes', 'namespace.mount'],
    load: async () => (await import('./pages/kmip.tsx')).KmipPage,
  },
  {
    name: 'engines',
    title: 'Secrets engines',
    menu: { group: 'Engines', icon: 'engine', tab: 'All engines' },
    uses: ['namespace.mount', 'namespace.listMounts'],
    load: async () => (await import('./pages/settings.tsx')).EnginesPage,
  },
  {
    name: 'settings',
    title: 'Settings',
    about: 'Roles, connections, limits and everything else that you may configure.',
    menu: { group: 'Settings', icon: 'settings', tab: 'All settings' },
    load: async () => (await import('./pages/settings.tsx')).SettingsPage,
  },
  {
    name: 'namespaces',
    title: 'Namespaces',
    about: 'Separate parts of the vault, each with its own engines, policies and logins.',
    menu: { group: 'Settings', icon: 'folder' },
    uses: ['namespace.list', 'namespace.create', 'tenant.usage'],
    load: async () => (await import('./pages/namespaces.tsx')).NamespacesPage,
  },
  {
    name: 'services',
    title: 'AI agents',
    about: 'Services that agents call without seeing the credentials.',
    menu: { group: 'Integrations', icon: 'program' },
    uses: ['broker.putService'],
    load: async () => (await import('./pages/services.tsx')).ServicesPage,
  },
  {
    name: 'rotation',
    title: 'Rotation',
    about: 'Secrets and accounts that get new values on a schedule.',
    menu: { group: 'Secrets', icon: 'rotate' },
    uses: ['namespace.mount'],
    load: async () => (await import('./pages/rotation.tsx')).RotationPage,
  },
  {
    name: 'approvals',
    title: 'Approvals',
    about: 'Requests that need the approval of somebody else.',
    menu: { group: 'Requests', icon: 'approve' },
    uses: ['approval.list', 'approval.approve'],
    load: async () => (await import('./pages/approvals.tsx')).ApprovalsPage,
  },
  {
    name: 'emergencies',
    title: 'Emergency access',
    about: 'Extra permissions for a limited time.',
    menu: { group: 'Requests', icon: 'alarm' },
    uses: ['emergency.ask'],
    load: async () => (await import('./pages/emergencies.tsx')).EmergenciesPage,
  },
  {
    name: 'people',
    title: 'People and access',
    about: 'Who can log in, and what they may use.',
    menu: { group: 'Access', icon: 'people' },
    uses: ['identity.listEntities', 'identity.listGroups', 'policy.list'],
    load: async () => (await import('./pages/people.tsx')).PeoplePage,
  },
  {
    name: 'add',
    title: 'Add a person',
    under: 'people',
    load: async () => (await import('./pages/add.tsx')).AddPage,
  },
  {
    name: 'person',
    title: 'Person',
    under: 'people',
    load: async () => (await import('./pages/person.tsx')).PersonPage,
  },
  {
    name: 'team',
    title: 'Team',
    under: 'people',
    load: async () => (await import('./pages/team.tsx')).TeamPage,
  },
  {
    name: 'program',
    title: 'Program',
    under: 'people',
    load: async () => (await import('./pages/program.tsx')).ProgramPage,
  },
  {
    name: 'policy',
    title: 'Policy',
    under: 'people',
    load: async () => (await import('./pages/policy.tsx')).PolicyPage,
  },
  {
    name: 'access',
    title: 'Who has access',
    under: 'people',
    load: async () => (await import('./pages/access.tsx')).AccessPage,
  },
  {
    name: 'logins',
    title: 'Auth methods',
    about: 'How people and programs log in.',
    menu: { group: 'Access', icon: 'door' },
    uses: ['namespace.enableAuth'],
    load: async () => (await import('./pages/logins.tsx')).LoginsPage,
  },
  {
    // Linked from the user's own menu.
    name: 'password',
    title: 'Password',
    load: async () => (await import('./pages/password.tsx')).PasswordPage,
  },
  {
    // Linked from the user's own menu.
    name: 'second-factor',
    title: 'Second factor',
    load: async () => (await import('./pages/second-factor.tsx')).SecondFactorPage,
  },
  {
    name: 'nodes',
    title: 'Nodes',
    about: 'The health and replication lag of each node.',
    menu: { group: 'Operations', icon: 'node' },
    uses: ['cluster.status'],
    isOfCluster: true,
    load: async () => (await import('./pages/nodes.tsx')).NodesPage,
  },
  {
    name: 'seal',
    title: 'Seal and HSM',
    about: 'What protects the root key, and how nodes unseal.',
    menu: { group: 'Operations', icon: 'lock' },
    // Anybody may request the state of the seal, but only gets a few details.
    uses: ['cluster.status', 'seal.seal'],
    isOfCluster: true,
    load: async () => (await import('./pages/seal.tsx')).SealPage,
  },
  {
    name: 'key-register',
    title: 'Key register',
    about: 'Keys and CAs, with their strength, place and age.',
    menu: { group: 'Operations', icon: 'list' },
    uses: ['inventory.listKeys'],
    load: async () => (await import('./pages/key-register.tsx')).KeyRegisterPage,
  },
  {
    name: 'backups',
    title: 'Backups',
    about: 'When a backup was last restored and verified.',
    menu: { group: 'Operations', icon: 'backup' },
    uses: ['cluster.backups', 'cluster.saveSnapshot'],
    isOfCluster: true,
    load: async () => (await import('./pages/backups.tsx')).BackupsPage,
  },
  {
    name: 'leases',
    title: 'Leases',
    about: 'Credentials and logins that are valid for a limited time.',
    menu: { group: 'Access', icon: 'rotate' },
    uses: ['lease.list', 'lease.revoke', 'lease.revokePrefix'],
    load: async () => (await import('./pages/leases.tsx')).LeasesPage,
  },
  {
    name: 'doctor',
    title: 'Health check',
    about: 'Risks to security and availability, and how to fix them.',
    menu: { group: 'Operations', icon: 'approve' },
    uses: ['cluster.status', 'why.breadth'],
    load: async () => (await import('./pages/doctor.tsx')).DoctorPage,
  },
  {
    name: 'deleted',
    title: 'Deleted items',
    about: 'Engines, auth methods, namespaces and keys that can be brought back.',
    menu: { group: 'Operations', icon: 'rotate' },
    uses: ['deleted.list'],
    load: async () => (await import('./pages/deleted.tsx')).DeletedPage,
  },
  {
    name: 'audit',
    title: 'Audit log',
    about: 'Who read or changed what, and what was denied.',
    menu: { group: 'Audit log', icon: 'eye' },
    uses: ['audit.search'],
    load: async () => (await import('./pages/audit.tsx')).AuditPage,
  },
  {
    name: 'load',
    title: 'Load and limits',
    about: 'Current traffic, rate limits and lockouts.',
    menu: { group: 'Operations', icon: 'load' },
    uses: ['cluster.top'],
    isOfCluster: true,
    load: async () => (await import('./pages/load.tsx')).LoadPage,
  },
];
