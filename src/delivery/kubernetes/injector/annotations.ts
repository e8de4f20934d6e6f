import {
  booleanIn,
  type Consistency,
  editDistance,
  errorMessage,
  parseConsistency,
  StrongroomError,
} from '../../../lib/index.ts';

/** The prefix of Vault's injector, which people already use on their pods. */
const PREFIX = 'vault.hashicorp.com/';
/** The annotation that marks pods which have been processed. */
export const STATUS = `${PREFIX}agent-inject-status`;

export interface WantedFile {
  readonly name: string;
  readonly path: string;
  readonly template: string | undefined;
  /** A file with a template, in the image of the agent or in a volume. */
  readonly templateFile: string | undefined;
  readonly file: string;
  readonly folder: string | undefined;
  readonly permissions: string | undefined;
  readonly command: string | undefined;
  readonly isStrict: boolean | undefined;
  /** Delimiters of the template, instead of `{{` and `}}`. */
  readonly left: string | undefined;
  readonly right: string | undefined;
}

/** The settings in the annotations of a pod. */
export interface PodSettings {
  readonly role: string;
  readonly authPath: string;
  readonly namespace: string | undefined;
  readonly address: string | undefined;
  readonly consistency: Consistency | undefined;
  readonly serverName: string | undefined;
  readonly caCert: string | undefined;
  readonly tlsSecret: string | undefined;
  readonly skipsVerification: boolean;
  readonly audience: string | undefined;
  readonly files: readonly WantedFile[];
  readonly folder: string;
  /** Containers that get the files; by default, all. */
  readonly containers: readonly string[];
  readonly isFirst: boolean;
  /** Whether the secrets are written only once, before the pod starts. */
  readonly isOnce: boolean;
  readonly injectsToken: boolean;
  readonly resources: {
    readonly limits: Readonly<Record<string, string>>;
    readonly requests: Readonly<Record<string, string>>;
  };
  readonly runAs: { readonly user: number | undefined; readonly group: number | undefined };
  readonly logLevel: string | undefined;
  /** The port on which the agent serves its metrics. */
  readonly metricsPort: number | undefined;
  /** Whether the agent revokes its token when the pod ends. */
  readonly revokesToken: boolean;
  /** The format of files without a template. */
  readonly usualForm: 'map' | 'json';
  /** Warnings about annotations that have no effect here. */
  readonly warnings: readonly string[];
}

const FOLDER = '/vault/secrets';
/** Settings of other injectors that have no effect here, and why. */
const IDLE: Readonly<Record<string, string>> = {
  'agent-image': 'the image of the injector is used',
  'agent-cache-enable': 'each secret is read once anyway',
  'agent-cache-use-auto-auth-token': 'use a proxy of your own for that',
  'agent-copy-volume-mounts': 'the agent needs none of them',
  'agent-disable-idle-connections': 'unused connections are closed',
  'agent-disable-keep-alives': 'unused connections are closed',
  'agent-set-security-context': 'the agent always runs unprivileged',
  'agent-share-process-namespace': 'set shareProcessNamespace in the pod',
  'agent-json-patch': 'the agent container cannot be changed',
  'agent-init-json-patch': 'the agent container cannot be changed',
  'agent-revoke-grace': 'the agent exits after the other containers',
  'agent-auto-auth-exit-on-err': 'it retries until the login succeeds',
  'agent-enable-quit': 'the container exits with the pod',
  'agent-telemetry': 'set agent-metrics-port',
  'template-config-exit-on-retry-failure': 'it retries until the secret exists',
  'template-max-connections-per-host': 'the agent has an upper bound of its own',
  'template-static-secret-render-interval': 'changes are reported immediately',
  'client-max-retries': 'it retries until the secret exists',
  'client-timeout': 'it retries until the secret exists',
  'log-format': 'the log is JSON',
  'proxy-address': 'set it for the injector',
  'auth-min-backoff': 'the backoff grows automatically',
  'auth-max-backoff': 'the backoff grows automatically',
  'agent-pre-populate': 'no pod starts without its secrets',
};
/** Unsupported annotations that are rejected, because the pod would get other secrets than its author expects. */
const UNMET: Readonly<Record<string, string>> = {
  'agent-configmap':
    'custom configurations are not supported: use annotations, or run an agent as a container of the pod',
};
/** Settings of one file, whose name follows after a hyphen. */
const OF_FILE = [
  'agent-inject-secret',
  'agent-inject-template',
  'agent-inject-template-file',
  'agent-inject-file',
  'agent-inject-command',
  'agent-inject-perms',
  'agent-template-left-delim',
  'agent-template-right-delim',
  'secret-volume-path',
  'error-on-missing-key',
  'preserve-secret-case',
];
const KNOWN = new Set([
  'agent-inject',
  'agent-inject-status',
  'agent-inject-containers',
  'agent-inject-default-template',
  'agent-inject-token',
  'agent-init-first',
  'agent-pre-populate-only',
  'agent-limits-cpu',
  'agent-limits-mem',
  'agent-limits-ephemeral',
  'agent-metrics-port',
  'agent-revoke-on-shutdown',
  'agent-template-left-delim',
  'agent-template-right-delim',
  'agent-requests-cpu',
  'agent-requests-mem',
  'agent-requests-ephemeral',
  'agent-run-as-user',
  'agent-run-as-group',
  'agent-run-as-same-user',
  'agent-service-account-token-volume-name',
  'auth-path',
  'auth-type',
  'auth-config-audience',
  'ca-cert',
  'consistency',
  'log-level',
  'namespace',
  'preserve-secret-case',
  'role',
  'secret-volume-path',
  'service',
  'tls-secret',
  'tls-server-name',
  'tls-skip-verify',
]);

/**
 * @returns undefined if the pod requests nothing, or was already processed.
 * @throws StrongroomError `config.invalid`, with a message for its author.
 */
export function readPodSettings(
  annotations: Readonly<Record<string, string>>,
): PodSettings | undefined {
  const annotated = new Map(
    Object.entries(annotations).flatMap(([name, value]) =>
      name.startsWith(PREFIX) ? [[name.slice(PREFIX.length), value.trim()] as const] : [],
    ),
  );
  const flag = (name: string) => isTrue(name, annotated.get(name));
  if (!flag('agent-inject') || annotations[STATUS] === 'injected') return undefined;
  const text = (name: string) => annotated.get(name) || undefined;
  for (const [name, why] of Object.entries(UNMET))
    if (text(name) !== undefined) throw annotationInvalid(name, why);
  for (const name of annotated.keys()) refuseNearMiss(name);
  const usualForm = text('agent-inject-default-template') ?? 'map';
  if (usualForm !== 'map' && usualForm !== 'json')
    throw annotationInvalid('agent-inject-default-template', 'write "map" or "json"');
  const role = text('role');
  const type = text('auth-type') ?? 'kubernetes';
  if (type !== 'kubernetes')
    throw annotationInvalid(
      'auth-type',
      'only "kubernetes" is supported: run your own agent for other methods',
    );
  if (role === undefined)
    throw annotationInvalid('role', 'it is required: set it to a role of the auth method');
  const number = (name: string) => numberOf(name, text(name));
  const amounts = (kind: string) =>
    Object.fromEntries(
      [
        ['cpu', 'cpu'],
        ['mem', 'memory'],
        ['ephemeral', 'ephemeral-storage'],
      ].flatMap(([short, long]) => {
        const amount = text(`agent-${kind}-${short}`);
        return amount === undefined ? [] : [[long, amount]];
      }),
    );
  return {
    role,
    authPath: text('auth-path') ?? 'auth/kubernetes',
    namespace: text('namespace'),
    address: text('service'),
    consistency: consistencyOf(text('consistency')),
    serverName: text('tls-server-name'),
    caCert: text('ca-cert'),
    tlsSecret: text('tls-secret'),
    skipsVerification: flag('tls-skip-verify'),
    audience: text('auth-config-audience'),
    files: filesIn(annotated),
    folder: text('secret-volume-path') ?? FOLDER,
    containers: (text('agent-inject-containers') ?? '')
      .split(',')
      .flatMap((item) => item.trim() || []),
    isFirst: flag('agent-init-first'),
    isOnce: flag('agent-pre-populate-only'),
    injectsToken: flag('agent-inject-token'),
    resources: { limits: amounts('limits'), requests: amounts('requests') },
    runAs: {
      user: number('agent-run-as-user'),
      group: number('agent-run-as-group'),
    },
    logLevel: text('log-level'),
    metricsPort: portOf('agent-metrics-port', text('agent-metrics-port')),
    revokesToken: flag('agent-revoke-on-shutdown'),
    usualForm,
    warnings: warningsIn(annotated),
  };
}

function filesIn(annotated: ReadonlyMap<string, string>): readonly WantedFile[] {
  const names = [...annotated.keys()].flatMap(
    (name) => /^agent-inject-(?:secret|template-file|template)-(.+)$/.exec(name)?.[1] ?? [],
  );
  for (const [name, value] of annotated) if (value !== '') refuseWithoutFile(name, names);
  return [...new Set(names)].map((name) => {
    const of = (what: string) => annotated.get(`${what}-${name}`) || undefined;
    const keepsCase = isTrue(
      'preserve-secret-case',
      of('preserve-secret-case') ?? annotated.get('preserve-secret-case'),
    );
    return {
      name,
      path: of('agent-inject-secret') ?? '',
      template: of('agent-inject-template'),
      templateFile: of('agent-inject-template-file'),
      file: of('agent-inject-file') ?? (keepsCase ? name : name.toLowerCase()),
      folder: of('secret-volume-path'),
      permissions: of('agent-inject-perms'),
      command: of('agent-inject-command'),
      isStrict: of('error-on-missing-key')
        ? isTrue('error-on-missing-key', of('error-on-missing-key'))
        : undefined,
      left: of('agent-template-left-delim') ?? annotated.get('agent-template-left-delim'),
      right: of('agent-template-right-delim') ?? annotated.get('agent-template-right-delim'),
    };
  });
}

/** Refuses a setting of a file that no annotation requests, because the intended file would lack its mode or folder. */
function refuseWithoutFile(name: string, files: readonly string[]): void {
  const setting = OF_FILE.findLast((one) => name.startsWith(`${one}-`));
  if (setting === undefined) return;
  const file = name.slice(setting.length + 1);
  if (!files.includes(file))
    throw annotationInvalid(name, `no secret or template has the name "${file}"`);
}

function isKnown(name: string): boolean {
  return KNOWN.has(name) || OF_FILE.some((setting) => name.startsWith(`${setting}-`));
}

/**
 * Refuses a name that is one slip away from a known one. Nobody sees a warning about the pod of a Deployment, and without
 * `agent-inject-containers`, for example, every container gets the secrets.
 */
function refuseNearMiss(name: string): void {
  if (isKnown(name) || name in IDLE) return;
  const words = name.split('-');
  const beginnings = words.map((_, at) => words.slice(0, at).join('-'));
  const meant =
    [...KNOWN].find((known) => editDistance(name, known) === 1) ??
    OF_FILE.find((setting) => beginnings.some((start) => editDistance(start, setting) === 1));
  if (meant !== undefined) throw annotationInvalid(name, `it is unknown. Did you mean ${meant}?`);
}

function warningsIn(annotated: ReadonlyMap<string, string>): readonly string[] {
  return [...annotated.keys()]
    .filter((name) => !isKnown(name))
    .map((name) => `${PREFIX}${name} has no effect: ${IDLE[name] ?? 'unknown setting'}`);
}

function isTrue(name: string, value: string | undefined): boolean {
  if (value === undefined || value === '') return false;
  const flag = /^update$/i.test(value) ? false : booleanIn(value);
  if (flag !== undefined) return flag;
  throw annotationInvalid(name, 'write "true" or "false"');
}

function numberOf(name: string, value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  if (/^\d{1,10}$/.test(value)) return Number(value);
  throw annotationInvalid(name, 'it must be a number');
}

function portOf(name: string, value: string | undefined): number | undefined {
  const port = numberOf(name, value);
  if (port === undefined || (port >= 1_024 && port <= 65_535)) return port;
  throw annotationInvalid(name, 'it must be from 1024 to 65535');
}

export const annotationNamed = (name: string): string => `Annotation ${PREFIX}${name}`;

export function annotationInvalid(name: string, why: string): StrongroomError {
  return new StrongroomError('config.invalid', `${annotationNamed(name)}: ${why}`);
}

function consistencyOf(text: string | undefined): Consistency | undefined {
  try {
    return text === undefined ? undefined : parseConsistency(text);
  } catch (error) {
    throw annotationInvalid('consistency', errorMessage(error));
  }
}
