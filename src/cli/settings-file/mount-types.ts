import { invalidRequest, isPayload, type Payload } from '../../lib/index.ts';
import { fileType, type SettingKind } from '../../vault/index.ts';
import { AUTH, type Entry, isMount, type Mounts, nameOf, plugins } from './kinds.ts';

/** The types of the built-in plug-ins, by their names in a file. */
export function mountTypes(kind: SettingKind): ReadonlyMap<string, string> {
  const wanted = kind === AUTH ? 'auth' : 'secrets';
  const builtIn = plugins.filter((plugin) => plugin.kind === wanted && !plugin.hostsExternal);
  return new Map(builtIn.map((plugin) => [fileType(plugin), plugin.type]));
}

export function typeOf({ kind, values }: Pick<Entry, 'kind' | 'values'>): string {
  const name = String(values['type']);
  return mountTypes(kind).get(name) ?? name;
}

export function hasExternalType({ kind, values }: Entry): boolean {
  return isMount(kind) && !mountTypes(kind).has(String(values['type']));
}

export function mountsIn(entries: Iterable<Omit<Entry, 'key'>>): Mounts {
  const mounts = [...entries].filter(({ kind }) => isMount(kind));
  return new Map(
    mounts.map((one) => [(one.kind === AUTH ? 'auth/' : '') + nameOf(one), typeOf(one)]),
  );
}

/** The values of a mount in the cluster, with the type that a file has. */
export function liveMount(kind: SettingKind, values: Payload, response: Payload): Payload {
  const [name] = [...mountTypes(kind)].find(([, type]) => type === response['type']) ?? [];
  return withType(values, name ?? (response['pluginName'] || response['type']));
}

/** The values of a mount in a file, with the version of KV in the type. @throws StrongroomError */
export function writtenMount(values: Payload): Payload {
  const { type, options } = values;
  if (!type) throw invalidRequest('a mount needs a type');
  if (type !== 'kv') return withType(values, type);
  const version = isPayload(options) ? options['version'] : undefined;
  if (typeof version === 'string') return withType(values, `kv-v${version}`);
  throw invalidRequest('the type "kv" is ambiguous: write kv-v2, or kv-v1 for no versions');
}

function withType(values: Payload, type: unknown): Payload {
  const isKv = /^kv-v[12]$/.test(String(type));
  if (!isKv || !isPayload(values['options'])) return { ...values, type };
  const { version: _, ...options } = values['options'];
  return { ...values, type, options };
}
