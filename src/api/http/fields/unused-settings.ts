import type { Payload } from '../../../lib/index.ts';
import { httpNames, type OperationFace } from '../../../vault/index.ts';

interface UnusedSettings {
  readonly operations: readonly string[];
  /** The settings by their declared names, each with its default. */
  readonly defaults: Readonly<Record<string, unknown>>;
  readonly why: string;
}

/**
 * Settings that are stored, so that tools can read them back, but have no effect. A setting that restricts access never
 * belongs here: obey it or refuse it.
 */
export const UNUSED_SETTINGS: readonly UnusedSettings[] = [
  {
    operations: [
      'namespace.mount',
      'namespace.enableAuth',
      'namespace.tuneMount',
      'namespace.tuneAuth',
    ],
    defaults: { passthroughRequestHeaders: [], allowedResponseHeaders: [] },
    why: 'headers are not passed to or from plug-ins',
  },
  {
    operations: ['cluster.putAutopilot'],
    defaults: {
      deadServerLastContactThresholdMs: 86_400_000,
      lastContactThresholdMs: 10_000,
      maxTrailingLogs: 1_000,
      minQuorum: 3,
      serverStabilizationTimeMs: 10_000,
    },
    why: 'no member is ever removed automatically',
  },
  {
    operations: ['pki.putRole', 'pki.patchRole'],
    defaults: { allowGlobsInIdentityTemplates: false },
    why: 'a "*" in the value of a template is always refused',
  },
  {
    operations: ['transit.putCacheSettings'],
    defaults: { size: 0 },
    why: 'the engine has no cache of its own',
  },
  {
    operations: ['jwt.putRole', 'oidc.putRole'],
    defaults: { userClaimJsonPointer: false },
    why: 'a user_claim that begins with "/" is always a JSON pointer',
  },
  {
    operations: ['aws.configureIdentity'],
    defaults: { ec2Metadata: [] },
    why: 'there are no logins of the type "ec2"',
  },
  {
    operations: ['ldap.putGroup'],
    defaults: { groups: [] },
    why: 'only users can be added to groups',
  },
];

const BY_OPERATION = new Map(
  UNUSED_SETTINGS.flatMap((row) => row.operations.map((name) => [name, row] as const)),
);

/** Warns about the unused settings to which a request gives a value; undefined if there are none. */
export function unusedWarning(
  name: string,
  payload: Payload,
  operations: ReadonlyMap<string, OperationFace>,
): string | undefined {
  const row = BY_OPERATION.get(name);
  if (row === undefined) return undefined;
  const names = Object.entries(operations.get(name)?.request ?? {})
    .filter(([field]) => field in row.defaults && isSet(payload[field], row.defaults[field]))
    .map(([field, spec]) => httpNames(field, spec)[0]);
  return names.length === 0
    ? undefined
    : `${names.join(', ')}: stored without effect, because ${row.why}`;
}

function isSet(value: unknown, usual: unknown): boolean {
  if (typeof value !== 'object' || value === null) return Boolean(value) && value !== usual;
  return 'items' in value && Array.isArray(value.items) && value.items.some((item) => item !== '');
}
