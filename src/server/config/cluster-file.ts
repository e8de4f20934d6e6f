/**
 * A cluster file has the fields of a node's configuration, for all members at once. A region or a member may override
 * them. Only the node's schema decides what is valid, because each member's result is checked against it.
 */
import { isIP, isIPv6 } from 'node:net';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { explain, invalidConfig, type PositionOf, parseWith, parseYaml } from './config-text.ts';
import { name } from './fields.ts';
import { LIST_ITEMS_MAX, type NodeConfig, nodeConfigSchema, unique } from './schema.ts';

const PORTS = { api: 8200, peer: 8201, metrics: 8202 };
/** These follow from a member's position in the file. */
const OWN_FIELDS = ['name', 'region', 'kind'];

const nodeFields = Object.fromEntries(
  Object.keys(nodeConfigSchema.shape)
    .filter((field) => !OWN_FIELDS.includes(field))
    .map((field) => [field, z.unknown().optional()]),
);

const host = z.union([z.hostname(), z.ipv6()], 'must be a host name or an address, without a port');

const members = z
  .array(
    z.preprocess(
      (member) => (typeof member === 'string' ? { host: member } : member),
      z.strictObject({ host, name: name.optional(), ...nodeFields }),
    ),
  )
  .default([]);

const region = z.strictObject({
  name,
  voters: members,
  replicas: members,
  slots: z.array(name).min(1).optional(),
  ...nodeFields,
});

/** `docs/reference/cluster-file.md` explains every field. `config apply` checks the settings. */
export const clusterFileSchema = z.strictObject({
  regions: z
    .array(region)
    .refine(unique, 'has two regions with the same name')
    .refine((all) => all.some(({ voters }) => voters.length > 0), 'needs at least one voter'),
  settings: z.record(z.string(), z.unknown()).optional(),
  ...nodeFields,
});

type Fields = Readonly<Record<string, unknown>>;

export interface ClusterMember {
  readonly host: string;
  /** Its configuration as a file would have it, without the node's defaults. */
  readonly written: Fields;
  /** Its paths are as the cluster file has them. */
  readonly config: NodeConfig;
}

export function describesCluster(text: string): boolean {
  return parseDocument(text).has('regions');
}

/**
 * Returns the members of a cluster file, the voters first.
 *
 * @param source its name in errors.
 * @throws StrongroomError `config.invalid`
 */
export function parseMembers(text: string, source: string): readonly ClusterMember[] {
  const { regions, settings: _, ...shared } = parseWith(clusterFileSchema, text, source);
  const { locationOf } = parseYaml(text, source);
  const listed = (['voters', 'replicas'] as const).flatMap((list) =>
    regions.flatMap((one, at) => membersIn(one, list, ['regions', at], shared)),
  );
  const addresses = listed.slice(0, LIST_ITEMS_MAX).map(({ address }) => address);
  const problems = new Set<string>();
  const parsed = listed.flatMap(({ host, fields, slots, paths }, at) => {
    const written = merged({ bootstrap: at === 0, join: { addresses } }, fields);
    const result = nodeConfigSchema.safeParse(written);
    if (result.success) return [{ host, written, config: result.data, slots }];
    const innermost: PositionOf = (path, what) =>
      paths.map((layer) => locationOf([...layer, ...path], what)).find(Boolean) ?? '';
    for (const issue of result.error.issues)
      for (const problem of explain(nodeConfigSchema, issue, written, innermost))
        problems.add(problem);
    return [];
  });
  for (const problem of conflictsOf(parsed)) problems.add(problem);
  if (problems.size > 0) throw invalidConfig(source, text, [...problems]);
  return parsed.map(({ slots, ...member }) => (slots ? withSlots(member, slots) : member));
}

function membersIn(
  {
    name: region,
    voters,
    replicas,
    slots,
    ...ofRegion
  }: z.output<typeof clusterFileSchema>['regions'][number],
  list: 'voters' | 'replicas',
  path: readonly PropertyKey[],
  shared: Fields,
) {
  const kind = list === 'voters' ? 'voter' : 'replica';
  return { voters, replicas }[list].map(({ host, name = nameFor(host), ...own }, at) => {
    const stated = [shared, ofRegion, own].reduce(overridden);
    const listeners = listenersAt(host, stated);
    const defaults = { name, region, kind, dataDir: '/var/lib/strongroom', ...listeners };
    const fields = overridden(defaults, stated);
    const address = fieldsIn(fields['api'])['advertise'];
    return { host, fields, address, slots, paths: [[...path, list, at], path, []] };
  });
}

/** The first label of a host name, which is also what a machine or a pod calls itself. */
function nameFor(host: string): string {
  const label = isIP(host) ? host.replaceAll(':', '-') : (host.split('.')[0] ?? '');
  return label.toLowerCase();
}

/** A member advertises its host, with the port at which it listens. */
function listenersAt(host: string, stated: Fields): Fields {
  const [any, own] = isIPv6(host) ? ['[::]', `[${host}]`] : ['0.0.0.0', host];
  const listeners = Object.entries(PORTS).map(([part, usual]) => {
    const port = /:(\d+)$/.exec(String(fieldsIn(stated[part])['listen']))?.[1] ?? usual;
    return [part, { listen: `${any}:${port}`, advertise: `${own}:${port}` }];
  });
  return Object.fromEntries(listeners);
}

const isMap = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

const fieldsIn = (value: unknown): Fields => (isMap(value) ? value : {});

/** Maps are merged field by field. Any other value replaces the outer one. */
function overridden(outer: Fields, inner: Fields): Fields {
  const changed = Object.entries(inner).map(([field, value]) => [
    field,
    isMap(value) ? overridden(fieldsIn(outer[field]), value) : value,
  ]);
  return { ...outer, ...Object.fromEntries(changed) };
}

/** Like `overridden`, and `null` removes a field. */
function merged(defaults: Fields, stated: Fields): Fields {
  const withoutNulls = (fields: Fields): Fields =>
    Object.fromEntries(
      Object.entries(fields)
        .filter(([, value]) => value !== null)
        .map(([field, value]) => [field, isMap(value) ? withoutNulls(value) : value]),
    );
  return withoutNulls(overridden(defaults, stated));
}

function* conflictsOf(
  all: readonly { readonly config: NodeConfig; readonly slots: readonly string[] | undefined }[],
): Iterable<string> {
  const taken = new Set<string>();
  for (const { config, slots = [] } of all) {
    const addresses = [config.api, config.peer].map(({ advertise }) => `the address ${advertise}`);
    for (const own of [`the name "${config.name}"`, ...addresses]) {
      if (taken.has(own)) yield `${own} is used twice`;
      taken.add(own);
    }
    for (const slot of slots)
      if (!config.seal.slots.some(({ name }) => name === slot))
        yield `region "${config.region}" names the slot "${slot}", which is not in seal.slots`;
  }
  if (all.filter(({ config }) => config.bootstrap).length > 1)
    yield '"bootstrap" is true for several members, which would found several clusters';
}

function withSlots(
  { host, written, config }: ClusterMember,
  names: readonly string[],
): ClusterMember {
  const isReached = config.seal.slots.map(({ name }) => names.includes(name));
  const reached = <Slot>(slots: readonly Slot[]) => ({
    slots: slots.filter((_, at) => isReached[at]),
  });
  const stated = fieldsIn(written['seal'])['slots'];
  return {
    host,
    written: { ...written, seal: reached(Array.isArray(stated) ? stated : []) },
    config: { ...config, seal: reached(config.seal.slots) },
  };
}
