// These commands print other JSON than the server sends, as Vault's do.
import type { Payload } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { usageError } from '../errors/usage.ts';
import { renderTable, safeForTerminal, textOf } from '../output/table.ts';
import { required } from './failures.ts';
import type { VaultCall } from './form.ts';
import { documentOf, keyValues, withoutHead } from './printer.ts';

const AUTOPILOT = 'sys/storage/raft/autopilot';

export async function keyStatus(c: VaultCall): Promise<void> {
  await printKeyStatus(c, await c.api.fetch('GET', 'sys/key-status'));
}

export async function rotateKey(c: VaultCall): Promise<void> {
  await c.api.send('PUT', 'sys/rotate');
  c.out.done('Success! Rotated key');
  c.out.done('');
  // The rotation has succeeded, even if the token may not read the status.
  const body = await c.api.get('sys/key-status').catch(() => undefined);
  if (body !== undefined) await printKeyStatus(c, body);
}

function printKeyStatus(c: VaultCall, body: http.Envelope): Promise<void> {
  const data = required(body.data);
  const { term, install_time, encryptions } = data;
  const time = new Date(textOf(install_time)).toUTCString();
  const rows = {
    'Key Term': term,
    'Install Time': time.replace(/^\w+, (\d+ \w+ )\d\d(\d\d \d+:\d+).*/, '$1$2 UTC'),
    'Encryption Count': encryptions,
  };
  return c.out.data(data, () => withoutHead(keyValues(rows)));
}

export async function autopilotConfig(c: VaultCall): Promise<void> {
  const body = await c.api.fetch('GET', `${AUTOPILOT}/configuration`);
  const data = { disable_upgrade_migration: false, ...body.data };
  const rows = labelled(data, [
    'Cleanup Dead Servers',
    'Last Contact Threshold',
    'Dead Server Last Contact Threshold',
    'Server Stabilization Time',
    'Min Quorum',
    'Max Trailing Logs',
    'Disable Upgrade Migration',
  ]);
  await c.out.data(data, () => keyValues(rows));
}

type State = Payload & {
  readonly voters?: readonly string[];
  readonly non_voters?: readonly string[] | null;
  readonly servers?: Readonly<Record<string, Payload>>;
};

// biome-ignore format: one row of labels
const OF_SERVER = ['Name', 'Address', 'Status', 'Node Status', 'Healthy', 'Last Contact', 'Last Term', 'Last Index', 'Version'];

export async function autopilotState(c: VaultCall): Promise<void> {
  const body = await c.api.fetch<http.Envelope<State>>('GET', `${AUTOPILOT}/state`);
  const state = required(body.data);
  if (await c.out.field(state)) return;
  const servers = Object.entries(state.servers ?? {});
  const pairs = (data: Payload, labels: readonly string[], indent = '') =>
    Object.entries(labelled(data, labels)).map(
      ([label, value]) => `${indent}${`${label}:`.padEnd(21)}${textOf(value)}`,
    );
  const list = (title: string, names?: readonly string[] | null) =>
    names?.length ? [title, ...names.map((name) => `   ${name}`)] : [];
  const lines = [
    ...pairs(state, ['Healthy', 'Failure Tolerance', 'Leader']),
    ...list('Voters:', state.voters),
    ...list('Non Voters:', state.non_voters),
    'Servers:',
    ...servers.flatMap(([id, server]) => [`   ${id}`, ...pairs(server, OF_SERVER, '      ')]),
  ];
  const Servers = Object.fromEntries(servers.map(([id, server]) => [id, withGoNames(server)]));
  const document = { ...withGoNames(state), Servers };
  await c.out.print(document, () => safeForTerminal(`${lines.join('\n')}\n`));
}

type Activity = {
  readonly start_time: string;
  readonly end_time: string;
  readonly total?: Payload;
  readonly by_namespace?: readonly { readonly namespace_path: string; readonly counts: Payload }[];
};

const COUNTS = {
  'Entity Clients': 'entity_clients',
  'Non-Entity clients': 'non_entity_clients',
  'Secret syncs': 'secret_syncs',
  'ACME clients': 'acme_clients',
  'Active clients': 'clients',
};

export async function usage(c: VaultCall<'start-time' | 'end-time'>): Promise<void> {
  const query = new URLSearchParams();
  for (const end of ['start', 'end'] as const) {
    const typed = c.options.text(`${end}-time`);
    if (typed === undefined) continue;
    const time = new Date(/^\d+$/.test(typed) ? Number(typed) * 1000 : typed);
    if (Number.isNaN(time.getTime()))
      throw usageError(`Cannot use ${JSON.stringify(typed)} for -${end}-time: use YYYY-MM`);
    query.set(`${end}_time`, time.toISOString());
  }
  const path = `sys/internal/counters/activity?${query.toString()}`;
  const body = await c.api.fetch<http.Envelope<Activity>>('GET', path);
  const { start_time, end_time, total = {}, by_namespace = [] } = required(body.data);
  const cells = (counts: Payload) => Object.values(COUNTS).map((name) => textOf(counts[name] ?? 0));
  const rows = by_namespace
    .toSorted((a, b) => (a.namespace_path < b.namespace_path ? -1 : 1))
    .map(({ namespace_path, counts }) => [namespace_path || '[root]', ...cells(counts)]);
  const head = ['Namespace path', ...Object.keys(COUNTS)];
  const table = renderTable(head, [...rows, [], ['Total', ...cells(total)]]);
  await c.out.print(
    documentOf(body),
    () => `Period start: ${start_time}\nPeriod end: ${end_time}\n\n${table}`,
  );
}

/** Picks fields by their labels: "Last Term" is `last_term`. */
function labelled(data: Payload, labels: readonly string[]): Payload {
  return Object.fromEntries(
    labels.map((label) => [label, data[label.toLowerCase().replaceAll(' ', '_')]]),
  );
}

function withGoNames(data: Payload): Payload {
  const goName = (name: string) =>
    name.replace(/^id$|^.|_./g, (start) => start.replace('_', '').toUpperCase());
  return Object.fromEntries(Object.entries(data).map(([name, value]) => [goName(name), value]));
}
