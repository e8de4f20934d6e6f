import type { Payload } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { required } from './failures.ts';
import type { VaultCall } from './form.ts';
import { goText } from './printer.ts';

type Mount = http.Mount & Payload & { readonly config?: Payload };
type Columns = Readonly<Record<string, (mount: Mount) => unknown>>;

const BRIEF: Columns = {
  Type: ({ type }) => type,
  Accessor: ({ accessor }) => accessor,
  Description: ({ description }) => description,
};
const REPLICATION: Columns = {
  Replication: ({ local, inert_flags }) =>
    local && !inert_flags?.includes('local') ? 'local' : 'replicated',
};
const VERSION: Columns = { Version: (mount) => mount['plugin_version'] };

export async function listEngines(c: VaultCall<'detailed'>): Promise<void> {
  const columns = c.options.flag('detailed') ? details('Force No Cache', 'force_no_cache') : BRIEF;
  await printMounts(c, await mountsAt(c, 'sys/mounts'), columns);
}

export async function listAuthMethods(c: VaultCall<'detailed'>): Promise<void> {
  const brief = { ...BRIEF, ...VERSION };
  const columns = c.options.flag('detailed') ? details('Token Type', 'token_type') : brief;
  await printMounts(c, await mountsAt(c, 'sys/auth'), columns);
}

export async function listAuditDevices(c: VaultCall<'detailed'>): Promise<void> {
  const { Accessor: _, ...brief } = BRIEF;
  const Options = ({ options }: Mount) =>
    Object.entries(options ?? {})
      .map((pair) => pair.join('='))
      .join(' ');
  const columns = c.options.flag('detailed') ? { ...brief, ...REPLICATION, Options } : brief;
  await printMounts(c, await mountsAt(c, 'sys/audit'), columns);
}

/** Engines and auth methods differ in one column. */
function details(title: string, setting: string): Columns {
  const ttl = (name: string) => (mount: Mount) =>
    ['system', 'cubbyhole'].includes(mount.type) ? '' : mount.config?.[name] || 'system';
  return {
    Plugin: ({ type }) => type,
    Accessor: ({ accessor }) => accessor,
    'Default TTL': ttl('default_lease_ttl'),
    'Max TTL': ttl('max_lease_ttl'),
    [title]: ({ config }) => config?.[setting],
    ...REPLICATION,
    'Seal Wrap': ({ seal_wrap, inert_flags }) => seal_wrap && !inert_flags?.includes('seal_wrap'),
    'External Entropy Access': (mount) => mount['external_entropy_access'],
    Options: ({ options }) => options ?? {},
    Description: ({ description }) => description,
    UUID: ({ uuid }) => uuid,
    ...VERSION,
    'Running Version': (mount) => mount['running_plugin_version'],
    'Running SHA256': (mount) => mount['running_sha256'],
    'Deprecation Status': (mount) => mount['deprecation_status'],
  };
}

async function mountsAt({ api }: VaultCall, path: string): Promise<Record<string, Mount>> {
  return required((await api.fetch<http.Envelope<Record<string, Mount>>>('GET', path)).data);
}

function printMounts(c: VaultCall, mounts: Record<string, Mount>, columns: Columns): Promise<void> {
  const cells = (mount: Mount) => Object.values(columns).map((cell) => goText(cell(mount) ?? ''));
  const rows = Object.entries(mounts)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, mount]) => [path, ...cells(mount)]);
  return c.out.rows(mounts, ['Path', ...Object.keys(columns)], rows);
}
