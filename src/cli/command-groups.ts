/** The headings of the help, with the commands below each. Everyday commands come first. */
const groups: Readonly<Record<string, readonly string[]>> = {
  'Every day:': ['login', 'kv', 'run', 'search', 'status'],
  'Try it on this machine:': ['up', 'down'],
  'Logins, keys and certificates:': ['database', 'pki', 'ssh', 'transit', 'rotation'],
  'Any path of the API:': ['read', 'write', 'patch', 'list', 'delete', 'unwrap'],
  'Secrets for programs:': [
    'agent',
    'broker',
    'mcp',
    'kubernetes',
    'lambda-layer',
    'watch',
    'drift',
  ],
  'Owners and leaks:': ['inventory', 'scan', 'leaked', 'leaver'],
  'Permissions:': [
    'policy',
    'why',
    'who-can',
    'token',
    'lease',
    'auth',
    'entity',
    'group',
    'approval',
    'emergency',
  ],
  'The cluster:': [
    'operator',
    'doctor',
    'top',
    'audit',
    'secrets',
    'namespace',
    'import',
    'server',
    'ceremony',
    'chaos',
  ],
  'This program:': ['print', 'vault', 'completion', 'version'],
};
const order = Object.values(groups).flat();

/** Sorts commands in the order of the help. */
export function inHelpOrder<Row>(rows: readonly [name: string, Row][]): [name: string, Row][] {
  const rank = (name: string) => order.indexOf(name.split(' ')[0] ?? '');
  return [...rows].sort(([one], [other]) => rank(one) - rank(other));
}

/** Returns the heading above a command. Commands inside a group have none. */
export function headingOf(name: string): string | undefined {
  return Object.keys(groups).find((heading) => groups[heading]?.includes(name));
}
