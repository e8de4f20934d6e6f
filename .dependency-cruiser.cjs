// Who may import whom. A folder of src/ imports only what its row allows, and enters another folder
// through its index.ts. A folder with a row of its own does not count as a part of its parent.
const mayImport = {
  lib: [],
  'lib/wire': ['lib'],
  'lib/telemetry': ['lib'],
  'lib/jobs': ['lib', 'lib/telemetry'],
  // Makes the permission to connect. Plug-ins may not import it, so they have only the one that their mount gives them.
  'outbound/reach': ['lib'],
  'outbound/egress': ['outbound/reach', 'lib'],
  'outbound/ldap': ['formats/connection-strings', 'lib'],
  'outbound/aws': ['outbound/egress', 'outbound/reach', 'lib'],
  'outbound/google': ['outbound/egress', 'outbound/reach', 'lib'],
  'outbound/azure': ['outbound/egress', 'outbound/reach', 'lib'],
  // Only for the command line and the agent, because the providers' libraries are large.
  'outbound/cloud-tools': [
    'formats/claims',
    'outbound/reach',
    'outbound/aws',
    'outbound/azure',
    'outbound/google',
    'outbound/egress',
    'lib',
  ],
  'formats/go-template': ['lib'],
  'formats/hcl': ['lib'],
  'formats/claims': ['lib'],
  'formats/ldap-names': [],
  'formats/principals': [],
  // Not in lib/, which every command loads at its start.
  'formats/base32': [],
  'formats/leak-scanner': ['lib'],
  'delivery/masking': [],
  // Also read by the console, so it uses nothing of Node.
  'formats/broker-rules': ['lib'],
  // The broker knows nothing of the vault: it is handed its access to it.
  'delivery/sandbox': ['lib'],
  'delivery/broker': [
    'outbound/reach',
    'outbound/aws',
    'formats/broker-rules',
    'formats/connection-strings',
    'outbound/egress',
    'formats/key-pairs',
    'delivery/masking',
    'formats/x509',
    'lib',
    'lib/telemetry',
  ],
  'client/own-identity': ['outbound/aws', 'outbound/azure', 'outbound/google', 'lib'],
  'client/vault-http': ['lib'],
  'client/local-proxy': ['client/vault-http', 'lib'],
  // Small and quick to load, because a function waits for it at each cold start.
  'client/functions': [
    'outbound/reach',
    'outbound/aws',
    'client/local-proxy',
    'client/own-identity',
    'client/vault-http',
    'lib',
  ],
  'raft/core': ['lib'],
  'raft/driver': ['raft/core', 'lib', 'lib/wire', 'lib/telemetry'],
  raft: ['raft/core', 'raft/driver'],
  'formats/key-pairs': ['lib'],
  'formats/png': ['formats/qr-code'],
  'formats/x509': ['formats/key-pairs', 'lib'],
  'formats/cms': ['formats/key-pairs', 'formats/x509', 'lib'],
  hsm: ['formats/key-pairs', 'lib', 'lib/telemetry'],
  barrier: ['lib'],
  'seal/kms': [
    'formats/principals',
    'outbound/reach',
    'outbound/aws',
    'outbound/azure',
    'outbound/google',
    'outbound/egress',
    'lib',
  ],
  seal: ['formats/base32', 'hsm', 'seal/kms', 'barrier', 'lib', 'lib/telemetry'],
  // The auditor's part: nothing but this is needed to check a transcript.
  'seal/ceremony/transcript': ['formats/x509', 'lib'],
  'seal/ceremony': [
    'formats/base32',
    'seal/ceremony/transcript',
    'formats/key-pairs',
    'formats/x509',
    'seal',
    'hsm',
    'lib',
    'lib/wire',
    'lib/telemetry',
  ],
  store: ['raft', 'lib', 'lib/telemetry'],
  // A door of its own, so that the vault can follow these rules without loading Raft.
  'replication/regions': ['lib'],
  replication: [
    'replication/regions',
    'store',
    'raft',
    'lib/jobs',
    'lib',
    'lib/wire',
    'lib/telemetry',
  ],
  vault: [
    'formats/connection-strings',
    'formats/claims',
    'formats/base32',
    'outbound/reach',
    'replication/regions',
    'store',
    'barrier',
    'formats/key-pairs',
    'formats/hcl',
    'formats/png',
    'formats/qr-code',
    'lib/jobs',
    'lib',
    'lib/telemetry',
  ],
  // Nothing in vault/ needs them: the core decides about requests in the same way without its features.
  'plugins/features': [
    'formats/principals',
    'formats/base32',
    'formats/key-pairs',
    'vault',
    'outbound/aws',
    'outbound/azure',
    'barrier',
    'formats/broker-rules',
    'outbound/egress',
    'formats/go-template',
    'outbound/google',
    'formats/leak-scanner',
    'lib/jobs',
    'lib',
    'lib/telemetry',
  ],
  'plugins/auth': [
    'formats/claims',
    'formats/ldap-names',
    'formats/principals',
    'vault',
    'plugins/account-rotation',
    'outbound/aws',
    'outbound/azure',
    'outbound/egress',
    'outbound/google',
    'outbound/ldap',
    'lib',
    'lib/telemetry',
  ],
  'plugins/account-rotation': [
    'vault',
    'outbound/egress',
    'formats/go-template',
    'lib',
    'lib/telemetry',
  ],
  // The host of external plug-ins needs as much of the core as features do.
  'plugins/external': ['vault', 'formats/x509', 'lib/jobs', 'lib', 'lib/wire', 'lib/telemetry'],
  'plugins/engines': [
    'formats/claims',
    'formats/ldap-names',
    'formats/principals',
    'formats/base32',
    'formats/connection-strings',
    'formats/database-setup',
    'plugins/external',
    'plugins/account-rotation',
    'plugins/features',
    'vault',
    'outbound/aws',
    'outbound/azure',
    'formats/cms',
    'formats/kmip-clients',
    'outbound/egress',
    'formats/go-template',
    'outbound/google',
    'formats/hcl',
    'formats/key-pairs',
    'outbound/ldap',
    'formats/png',
    'formats/qr-code',
    'formats/x509',
    'lib',
    'lib/telemetry',
  ],
  'plugins/audit-sinks': ['vault', 'outbound/egress', 'lib/jobs', 'lib', 'lib/telemetry'],
  // A door of its own, so that other commands start without the checks.
  'api/doctor/queries': ['lib', 'lib/wire'],
  'api/doctor': ['api/doctor/queries', 'seal', 'lib', 'lib/wire'],
  'formats/yaml': ['lib'],
  'formats/tar': ['lib'],
  api: [
    'api/doctor',
    'vault',
    'formats/setting-pages',
    'formats/yaml',
    'lib/wire',
    'lib',
    'lib/telemetry',
  ],
  client: ['client/own-identity', 'lib', 'lib/wire'],
  // These also run in browsers, so they use nothing of Node.
  'formats/secret-files': ['lib'],
  'formats/connection-strings': [],
  'formats/database-setup': ['formats/connection-strings'],
  'formats/kmip-clients': [],
  'formats/qr-code': [],
  'formats/setting-pages': [],
  'formats/line-diff': [],
  'formats/reports': [],
  // A door of its own: `strongroom run` starts without the agent.
  'delivery/run': [
    'formats/yaml',
    'outbound/reach',
    'delivery',
    'outbound/egress',
    'delivery/masking',
    'lib',
    'lib/wire',
  ],
  // What a broker may use, as the vault decides.
  'delivery/broker-access': ['formats/broker-rules', 'client', 'lib', 'lib/wire'],
  delivery: [
    'formats/claims',
    'outbound/aws',
    'outbound/cloud-tools',
    'client',
    'outbound/egress',
    'formats/go-template',
    'outbound/google',
    'formats/hcl',
    'formats/secret-files',
    'formats/yaml',
    'client/local-proxy',
    'client/vault-http',
    'lib',
    'lib/telemetry',
  ],
  'delivery/kubernetes': [
    'formats/claims',
    'delivery',
    'formats/go-template',
    'formats/x509',
    'formats/yaml',
    'client/vault-http',
    'lib',
    'lib/telemetry',
  ],
  'delivery/kubernetes/kms': [
    'delivery',
    'delivery/kubernetes',
    'client/vault-http',
    'lib',
    'lib/telemetry',
  ],
  'cli/migration': [
    'formats/connection-strings',
    'formats/principals',
    'client',
    'formats/hcl',
    'formats/tar',
    'formats/x509',
    'client/vault-http',
    'vault',
    'lib',
    'lib/wire',
  ],
  // Nodes of this machine: for `strongroom up`, and for the clusters of chaos/, test/ and bench/.
  'cli/local-cluster': ['client', 'hsm', 'server/config', 'client/vault-http', 'lib'],
  cli: [
    'api/doctor',
    'api/doctor/queries',
    'outbound/aws',
    'outbound/azure',
    'outbound/cloud-tools',
    'outbound/google',
    'delivery/broker',
    'formats/broker-rules',
    'client',
    'delivery/broker-access',
    'delivery/run',
    'formats/connection-strings',
    'formats/database-setup',
    'formats/kmip-clients',
    'delivery',
    'delivery/kubernetes',
    'delivery/kubernetes/kms',
    'cli/migration',
    'delivery/sandbox',
    'client/vault-http',
    'formats/hcl',
    'formats/leak-scanner',
    'formats/line-diff',
    'formats/reports',
    'formats/secret-files',
    'formats/x509',
    'formats/yaml',
    'seal/ceremony',
    'cli/local-cluster',
    'server/config',
    'plugins/audit-sinks',
    'vault',
    'lib/telemetry',
    'lib',
    'lib/wire',
  ],
  'server/config': ['lib'],
  'server/cluster/certificates': ['formats/x509', 'formats/key-pairs', 'lib'],
  server: [
    'outbound/reach',
    'api',
    'plugins/audit-sinks',
    'plugins/auth',
    'outbound/aws',
    'outbound/azure',
    'barrier',
    'seal/ceremony/transcript',
    'client',
    'outbound/egress',
    'plugins/engines',
    'plugins/external',
    'plugins/features',
    'outbound/google',
    'hsm',
    'lib/jobs',
    'formats/key-pairs',
    'formats/tar',
    'lib',
    'raft',
    'replication',
    'seal',
    'store',
    'lib/telemetry',
    'vault',
    'lib/wire',
    'server/config',
    'server/cluster/certificates',
  ],
};

// Single files that need one door more than their floor has.
const exceptions = [
  // `strongroom server` is a node; nothing else of the command line may pull one in.
  { from: '^src/cli/(commands/|run-)server\\.ts$', to: '^src/server/index\\.ts$' },
  // The root key is opened on the machine of whoever holds its HSM or shares, by the code of a node.
  { from: '^src/cli/commands/operator/generate-root\\.ts$', to: '^src/server/index\\.ts$' },
  { from: '^src/cli/backups/open-backup\\.ts$', to: '^src/server/index\\.ts$' },
  // The node of this machine is found by its configuration and data directory.
  { from: '^src/cli/commands/operator/(own-node|salvage)\\.ts$', to: '^src/server/index\\.ts$' },
  // A snapshot file is checked by the code that writes it.
  { from: '^src/cli/commands/operator/snapshot\\.ts$', to: '^src/server/index\\.ts$' },
  // The policy that a command needs is that of the operations, as a node declares them.
  { from: '^src/cli/show-policy/show-policy\\.ts$', to: '^src/server/index\\.ts$' },
  { from: '^src/cli/policy-tests/check-expectations\\.ts$', to: '^src/server/index\\.ts$' },
  // A configuration file has the settings that plug-ins declare.
  { from: '^src/cli/settings-file/kinds\\.ts$', to: '^src/server/index\\.ts$' },
  // Each kind of record declares whether it is exported.
  { from: '^src/cli/migration/export/left-behind\\.ts$', to: '^src/server/index\\.ts$' },
  // A ceremony reaches the HSM as a node does, by the node's own configuration.
  { from: '^src/cli/commands/ceremony/node-slots\\.ts$', to: '^src/server/index\\.ts$' },
  // A custodian finds their box in the seal's public records.
  { from: '^src/cli/commands/operator/holders\\.ts$', to: '^src/seal/index\\.ts$' },
  // A device or a machine is tried with the code of a node.
  { from: '^src/cli/commands/operator/check-(hsm|machine)\\.ts$', to: '^src/server/index\\.ts$' },
  // The HSM or key service of another vault is reached by the code of a node.
  { from: '^src/cli/commands/import-seals\\.ts$', to: '^src/server/index\\.ts$' },
  // A rehearsal makes a token that goes with it.
  { from: '^src/cli/commands/ceremony/rehearsal-environment\\.ts$', to: '^src/hsm/index\\.ts$' },
];
const exceptionPaths = exceptions.map((exception) => exception.from);

const folders = Object.keys(mayImport).sort((a, b) => b.length - a.length);
const inside = (folder) => `^src/${folder}/`;

/** The files of a folder, without those of subfolders that have rows of their own. */
function own(folder) {
  const nested = folders.filter((other) => other.startsWith(`${folder}/`));
  const names = nested.map((other) => `${other.slice(folder.length + 1)}/`);
  return names.length === 0 ? inside(folder) : `${inside(folder)}(?!${names.join('|')})`;
}

const forbidden = [
  {
    name: 'folder-without-a-row',
    severity: 'error',
    from: { path: '^src/', pathNot: folders.map(inside) },
    to: { path: '^src/' },
  },
];
for (const folder of folders) {
  const allowed = [folder, ...mayImport[folder]].map(own);
  forbidden.push({
    name: `floor-of-${folder}`,
    severity: 'error',
    from: { path: own(folder), pathNot: exceptionPaths },
    to: { path: '^src/', pathNot: allowed },
  });
  for (const exception of exceptions) {
    if (folders.find((one) => exception.from.startsWith(inside(one))) !== folder) continue;
    forbidden.push({
      name: `floor-of-${exception.from}`,
      severity: 'error',
      from: { path: exception.from },
      to: {
        path: '^src/',
        pathNot: [...allowed, exception.to],
      },
    });
  }
  forbidden.push({
    name: `door-of-${folder}`,
    comment: 'Other folders come in through index.ts.',
    severity: 'error',
    from: { pathNot: [own(folder), '^(test|chaos|bench|scripts)/'] },
    to: {
      path: own(folder),
      // The console takes types and a few pure helpers past the index, which needs Node, and members without the parsers.
      pathNot: [
        `^src/${folder}/index\\.ts$`,
        '^src/lib/wire/(generated|operations\\.ts$)',
        '^src/lib/time/duration\\.ts$',
        '^src/lib/text/(json-fault|json-scanner|named-some|saved-text)\\.ts$',
        '^src/formats/secret-files/members\\.ts$',
      ],
    },
  });
}

// The console runs in browsers. Of lib/ and lib/wire/ it takes types alone.
const consoleMayImport = [
  'formats/broker-rules',
  'formats/connection-strings',
  'formats/database-setup',
  'formats/kmip-clients',
  'formats/line-diff',
  'formats/reports',
  'formats/qr-code',
  'formats/secret-files',
  'formats/setting-pages',
  'lib',
  'lib/wire',
];
forbidden.push({
  name: 'floor-of-console',
  severity: 'error',
  from: { path: '^console/' },
  to: { path: '^(src|chaos|test|bench)/', pathNot: consoleMayImport.map(own) },
});

// `strongroom run` takes single files of delivery/, because the index would load the agent.
forbidden.find(({ name }) => name === 'door-of-delivery').from.pathNot.push(inside('delivery/run'));

// Features and the migration need more of the core than others do, so they also enter its folders, each through its index.ts.
const doorOfVault = forbidden.find(({ name }) => name === 'door-of-vault');
doorOfVault.from.pathNot.push(inside('(plugins/(features|external)|server/migration)'));
forbidden.push({
  name: 'door-of-vault-for-features',
  severity: 'error',
  from: { path: inside('(plugins/(features|external)|server/migration)') },
  to: {
    path: inside('vault'),
    pathNot: ['^src/vault/index\\.ts$', '^src/vault/[a-z-]+/index\\.ts$'],
  },
});

// Inside vault/, ground first: nothing looks back up, to a folder that stands later.
const vaultFloors = [
  'policy',
  'storage',
  // One floor, because a mount has its way out, which reads the stored profile of its tenant.
  '(records|egress)',
  'plugin',
  'contract',
  'consents',
  'identity',
  'password-policies',
  'policy-store',
  'mounts',
  'namespaces',
  'tokens',
  'leases',
  'rate-limits',
  'tenants',
  'managed-keys',
  'background-jobs',
  'going-back',
  'deleted-items',
  'core-operations',
  'request',
];
// The same inside server/. Only its index.ts imports node/, which builds a node from the others.
const serverFloors = [
  'config',
  'machine',
  'cluster/certificates',
  'cluster/records',
  'cluster/peers',
  'cluster/upgrades',
  'cluster/clock',
  'cluster/leadership',
  'cluster/lost-majority',
  'cluster/consensus',
  'cluster/integrity',
  'cluster/needs.ts',
  'cluster/scrub',
  'members',
  'keys',
  'migration',
  'regions',
  'backups',
  'salvage',
  'audit',
  'monitoring',
  'plugins.ts',
  'serving',
  'workers',
  'node',
];
for (const [parent, floors] of Object.entries({ vault: vaultFloors, server: serverFloors })) {
  const paths = floors.map((floor) => `^src/${parent}/${floor}(/|$)`);
  floors.forEach((floor, at) => {
    forbidden.push({
      name: `floor-of-${parent}-${floor}`,
      severity: 'error',
      from: { path: paths[at] },
      to: { path: inside(parent), pathNot: paths.slice(0, at + 1) },
    });
  });
}

// A feature of the KV engine reaches secrets through guarded/. Only these parts open the stored records: the plain
// operations, whose own path the vault checks and records, the vault's own jobs, and what guarded/ is built of.
const kv = '^src/plugins/engines/kv/';
const opensSecrets = [
  '(guarded|links|rotation|import)/',
  'operations/(get|put|patch|delete|undelete|destroy|list|scan)(-(config|metadata|subkeys|versions))?\\.ts$',
  'move-copy/(move-copy-secret|move-copy-value|staging)\\.ts$',
  '(secret|write-version|change-metadata|change-versions|damaged-secret|kv-engine)\\.ts$',
  '((delivered|inventoried|missing|synced)-secrets|recognised-values|searched-fields)\\.ts$',
]
  .map((path) => kv + path)
  .concat(inside('plugins/engines/kv1'));
forbidden.push({
  name: 'secrets-through-the-guard',
  severity: 'error',
  from: {
    path: '^src/',
    pathNot: [
      ...opensSecrets,
      '^src/plugins/engines/(index|exported-engines|acme/(destination|renewal))\\.ts$',
    ],
  },
  to: {
    path: opensSecrets,
    // These two files of links/ open no records themselves.
    pathNot: `${kv}(guarded/index|links/(declaration|resolve))\\.ts$`,
  },
});

// The faces of the API know nothing of each other: what they share is in api/calls/.
for (const [face, other] of [
  ['grpc', 'http'],
  ['http', 'grpc'],
]) {
  forbidden.push({
    name: `${face}-without-${other}`,
    severity: 'error',
    from: { path: `^src/api/${face}/` },
    to: { path: `^src/api/${other}/` },
  });
}

// chaos/ is a product beside the vault, built apart: its folders in the same manner. The older
// simulation/, trace/ and mutants/ look into src/ wherever they must.
const chaosMayImport = {
  scenario: [],
  heal: [],
  history: [],
  environments: ['scenario', 'heal'],
  evidence: ['environments', 'scenario'],
  faults: ['evidence', 'environments', 'scenario'],
  checkers: ['environments', 'history'],
  workloads: ['environments', 'history', 'scenario', 'checkers'],
  runner: [
    'evidence',
    'environments',
    'faults',
    'workloads',
    'checkers',
    'history',
    'heal',
    'scenario',
  ],
  operators: [
    'runner',
    'environments',
    'faults',
    'workloads',
    'checkers',
    'history',
    'heal',
    'scenario',
    'seeded',
  ],
  report: ['day', 'runner', 'checkers', 'history', 'environments', 'scenario'],
};
const insideChaos = (folder) => `^chaos/${folder}/`;
for (const [folder, others] of Object.entries(chaosMayImport)) {
  forbidden.push({
    name: `floor-of-chaos-${folder}`,
    severity: 'error',
    from: { path: insideChaos(folder) },
    to: {
      path: '^chaos/',
      // The simulation's environment is made of the simulation.
      pathNot: [folder, ...others, ...(folder === 'environments' ? ['simulation'] : [])].map(
        insideChaos,
      ),
    },
  });
}
forbidden.push(
  {
    name: 'door-of-chaos',
    comment: 'What tests and benchmarks need of chaos/ is named in its package.json.',
    severity: 'error',
    from: { path: '^(test|bench|scripts)/' },
    to: { path: '^chaos/', pathNot: '^chaos/(simulation/)?index\\.ts$' },
  },
  {
    name: 'no-chaos-in-a-node',
    comment: 'A release of a node is built from src/ alone; the command line has one lazy door.',
    severity: 'error',
    from: { path: '^src/' },
    to: { path: '^(chaos|console|dist-chaos|test|bench)/' },
  },
  {
    name: 'no-tests-in-chaos',
    severity: 'error',
    from: { path: '^chaos/', pathNot: '^chaos/test/' },
    to: { path: '^(test|bench)/' },
  },
);

module.exports = {
  forbidden,
  options: {
    tsPreCompilationDeps: true,
    // scripts/check-imports.mjs finds cycles in one pass. The cruiser would search the graph again for each import.
    skipAnalysisNotInRules: true,
    parser: 'swc',
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '^src/lib/wire/generated' },
    enhancedResolveOptions: { extensions: ['.ts', '.tsx', '.js', '.mjs'] },
  },
};
