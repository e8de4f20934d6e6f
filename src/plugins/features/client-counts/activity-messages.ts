import { invalidRequest } from '../../../lib/index.ts';
import { type MessageSpec, message, revision } from '../../../vault/index.ts';

const counts = {
  entities: { type: 'uint64', about: 'Clients with an entity, each counted once' },
  tokens: { type: 'uint64', about: 'Clients without an entity' },
} as const;

const mount = message('CounterMountClients', {
  path: { type: 'string', about: 'Path of the auth method; empty: it was removed' },
  accessor: { type: 'string', about: 'Accessor of the auth method' },
  ...counts,
});
const namespace = message('CounterNamespaceClients', {
  id: { type: 'string', about: 'Its id' },
  path: { type: 'string', about: 'Path of the namespace' },
  ...counts,
  mounts: {
    type: { list: { message: mount } },
    about: 'By auth method; a client who used two counts for both',
  },
});
const namespaces = { type: { list: { message: namespace } }, about: 'By namespace' } as const;
const month = message('CounterMonthClients', {
  startAtMs: { type: 'uint64', about: 'Start of the month' },
  ...counts,
  namespaces,
  newEntities: { type: 'uint64', about: 'New clients with an entity in this month' },
  newTokens: { type: 'uint64', about: 'New clients without an entity in this month' },
  newNamespaces: { ...namespaces, about: 'New clients, by namespace' },
});

const period = {
  startAtMs: { type: 'uint64', about: 'A time in the first month; 0: as configured' },
  endAtMs: { type: 'uint64', about: 'A time in the last month; 0: the present month' },
} as const;

export const activityRequest = period satisfies MessageSpec;
export const activityResponse = {
  revision,
  startAtMs: { type: 'uint64', about: 'Start of the first month' },
  endAtMs: { type: 'uint64', about: 'End of the last month' },
  ...counts,
  namespaces,
  months: { type: { list: { message: month } }, about: 'The months, oldest first' },
} as const satisfies MessageSpec;

const client = message('CounterClient', {
  id: { type: 'string', about: 'Id of its entity, or derived from the policies of its tokens' },
  isEntity: { type: 'bool', about: 'Whether it has an entity' },
  name: { type: 'string', about: 'Name of the entity, if it still exists' },
  namespaceId: { type: 'string', about: 'Id of its namespace' },
  namespacePath: { type: 'string', about: 'Path of its namespace' },
  mountPath: { type: 'string', about: 'Path of the first auth method that it used' },
  mountAccessor: { type: 'string', about: 'Accessor of that auth method' },
  firstAtMs: { type: 'uint64', about: 'When it was first seen in this period' },
});
export const listClientsRequest = {
  ...period,
  after: { type: 'string', max: 2048, about: 'The `after` of the previous page' },
} as const satisfies MessageSpec;
export const listClientsResponse = {
  revision,
  clients: { type: { list: { message: client } }, about: 'The clients of one page' },
  next: { type: 'string', about: 'Pass it as `after` for the next page; empty: there is none' },
} as const satisfies MessageSpec;

const settings = {
  reportMonths: {
    type: 'uint32',
    httpName: 'default_report_months',
    about: 'Default length of a report, in months',
  },
  retentionMonths: { type: 'uint32', about: 'How many months the data is retained' },
} as const;
const isOn = { type: 'bool', httpName: 'enabled', about: 'Whether clients are counted' } as const;
export const getSettingsResponse = message(
  'CounterGetSettingsResponse',
  {
    revision,
    isOn: { ...isOn, toHttp: (isEnabled: boolean) => (isEnabled ? 'default-enabled' : 'disable') },
    ...settings,
  },
  () => ({ queries_available: true }),
);
export const putSettingsRequest = {
  isOn: { ...isOn, optional: true, fromHttp: switchOf },
  reportMonths: { ...settings.reportMonths, optional: true },
  retentionMonths: { ...settings.retentionMonths, optional: true },
} as const satisfies MessageSpec;

/** @throws StrongroomError `request.invalid` */
function switchOf(sent: unknown): boolean | undefined {
  if (sent === null || sent === '') return undefined;
  if (typeof sent === 'boolean') return sent;
  if (sent === 'disable') return false;
  if (sent === 'enable' || sent === 'default' || sent === 'default-enabled') return true;
  throw invalidRequest('enabled must be one of "default", "enable", "disable"');
}
