import { identityKind } from '../../../vault/identity/index.ts';
import { type Plugin, systemKind, type VaultCore } from '../../../vault/index.ts';

import { mountedKind } from '../../../vault/records/index.ts';
import { DELIVERIES } from '../drift/stored-deliveries.ts';
import { DUE_WORK } from '../indexing/due-records.ts';

import { syncKinds } from '../secret-sync/sync-records.ts';

const everywhere = { ...mountedKind, deliveries: DELIVERIES };
const own = {
  ...identityKind,
  identityTokenRole: identityKind.tokenRole,
  ...systemKind,
  ...syncKinds,

  dueWork: DUE_WORK,
};

/** What `RecordKind.exportedTo` says of a plug-in's kinds. */
const EXPORTED_EVERYWHERE: readonly (keyof typeof everywhere)[] = [
  'deliveries',
  'receipt',
  'guessedNames',
  'awayServer',
  'importNote',
  'deletedKey',
  'savedSetting',
  'settingHistory',
];
const EXPORTED_OWN: Readonly<Record<'all' | 'archive', readonly (keyof typeof own)[]>> = {
  all: [
    'namespace',
    'namespaceId',
    'deletion',
    'deletedItem',
    'deletedSetting',
    'deletedGroupAlias',
    'accessor',
    'child',
    'policy',
    'mount',
    'ownMount',
    'single',
    'tokenRole',
    'tokenAtPath',
    'tokenOfRole',
    'ofToken',
    'leftTokens',
    'openedAnswer',
    'exportConsent',
    'arrival',
    'movedNamespace',
    'entity',
    'entityName',
    'alias',
    'aliasName',
    'group',
    'groupName',
    'groupAlias',
    'groupAliasName',
    'member',
    'factorRules',
    'identityTokenRole',
    'scope',
    'applicationId',
    'client',
    'inventory',
    'ruleUses',
    'managedKeyId',
    'agentName',
    'oauthIssuer',
    'waitingLogin',
    'loginCode',
    'dueWork',
    'foreignNamespace',
  ],
  archive: ['application', 'assignment', 'provider'],
};

/** The names of the kinds that an export covers. @param plugins those of a mount; undefined for a namespace's own records. */
export function exportedKinds(
  plugins: readonly Plugin[] | undefined,
  to: 'archive' | 'vault',
): readonly string[] {
  if (plugins === undefined)
    return [
      ...EXPORTED_EVERYWHERE,
      ...EXPORTED_OWN.all,
      ...(to === 'archive' ? EXPORTED_OWN.archive : []),
    ];
  const declared = plugins
    .flatMap(({ records = {} }) => Object.entries(records))
    .filter(([, { exportedTo }]) => exportedTo === 'all' || exportedTo === to);
  return [...EXPORTED_EVERYWHERE, ...declared.map(([name]) => name)];
}

/** The name of a kind of records, for people. @param type of the mount; undefined for a namespace's own records. */
export function kindName({ engines }: VaultCore, type: string | undefined, kind: number): string {
  const declared = engines
    .flatMap((plugin) => (plugin.type === type ? Object.entries(plugin.records ?? {}) : []))
    .map(([name, { number }]) => [name, number] as const);
  const names = [
    ...(type === undefined ? Object.entries(own) : declared),
    ...Object.entries(everywhere),
  ];
  return names.find(([, number]) => number === kind)?.[0] ?? `kind ${kind}`;
}
