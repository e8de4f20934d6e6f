import { caText, type Payload, StrongroomError } from '../../../lib/index.ts';
import { agentConfig, agentPaths, type InjectorDefaults, READY } from './agent-config.ts';
import { type PodSettings, readPodSettings, STATUS } from './annotations.ts';
import { checkFileModes, type PodSecurity } from './file-owner.ts';

/** The fields of a pod that matter here. */
export interface Pod {
  readonly metadata?: { readonly annotations?: Readonly<Record<string, string>> };
  readonly spec?: {
    readonly containers?: readonly Container[];
    readonly initContainers?: readonly Container[];
    readonly volumes?: readonly Payload[];
    readonly securityContext?: PodSecurity;
  };
}

interface Container {
  readonly name: string;
  readonly volumeMounts?: readonly Payload[];
  readonly securityContext?: { readonly runAsUser?: number };
}

export interface InjectorSettings extends InjectorDefaults {
  /** Image of the agent, which is the same as that of the injector. */
  readonly image: string;
}

export interface PodPatch {
  readonly patch: readonly Payload[];
  readonly warnings: readonly string[];
}

const CONFIG = 'secrets.strongroom/agent-config';
const CA = 'secrets.strongroom/agent-ca';
const AGENT = 'strongroom-agent';
const RESOURCES = {
  cpu: { requests: { cpu: '10m' }, limits: {} },
  memory: { requests: { memory: '64Mi' }, limits: { memory: '128Mi' } },
};
const TOKEN_SECONDS = 7_200;

/**
 * The patch that adds an agent to a pod. This is a single container, which starts before the others, writes all
 * secrets, and keeps them up to date (a sidecar as in Kubernetes 1.29).
 *
 * @returns undefined if the pod requests nothing.
 * @throws StrongroomError `config.invalid`, with a message for the author of the pod.
 */
export function podPatch(pod: Pod, settings: InjectorSettings): PodPatch | undefined {
  const { containers = [], initContainers = [], volumes = [], securityContext } = pod.spec ?? {};
  const annotations = pod.metadata?.annotations ?? {};
  const annotated = readPodSettings(annotations);
  if (annotated === undefined) return undefined;
  const isWanted = ({ name }: Container) =>
    annotated.containers.length === 0 || annotated.containers.includes(name);
  const readers = [...containers, ...initContainers].filter(isWanted);
  const users = readers.map((one) => one.securityContext?.runAsUser ?? securityContext?.runAsUser);
  const runAs = { ...annotated.runAs, user: annotated.runAs.user ?? users[0] };
  const podSettings = { ...annotated, runAs };
  const modeWarnings = checkFileModes(podSettings, users, securityContext);
  const folders = foldersOf(podSettings);
  const shared = folders.map((mountPath, at) => ({ name: `${AGENT}-secrets-${at}`, mountPath }));
  refuseTaken(readers, folders);
  const withMounts = (container: Container) =>
    isWanted(container)
      ? { ...container, volumeMounts: [...(container.volumeMounts ?? []), ...shared] }
      : container;
  const agent = agentContainer(podSettings, settings, shared);
  const others = initContainers.map(withMounts);
  const spec = {
    initContainers: podSettings.isFirst ? [agent, ...others] : [...others, agent],
    containers: containers.map(withMounts),
    volumes: [...volumes, ...volumesOf(podSettings, settings, shared)],
  };
  const added = {
    [STATUS]: 'injected',
    [CONFIG]: JSON.stringify(agentConfig(podSettings, settings)),
    ...(settings.ca === undefined ? {} : { [CA]: caText(settings.ca) }),
  };
  return {
    patch: [
      { op: 'add', path: '/metadata/annotations', value: { ...annotations, ...added } },
      ...Object.entries(spec).map(([name, value]) => ({ op: 'add', path: `/spec/${name}`, value })),
    ],
    warnings: [...podSettings.warnings, ...modeWarnings],
  };
}

/** Rejects a volume path that the pod already uses, because Kubernetes would reject the pod. */
function refuseTaken(containers: readonly Container[], folders: readonly string[]): void {
  for (const { name, volumeMounts = [] } of containers)
    for (const { mountPath } of volumeMounts)
      if (typeof mountPath === 'string' && folders.includes(mountPath))
        throw new StrongroomError(
          'config.invalid',
          `Container "${name}" already has a volume at ${mountPath}: choose another folder in the annotation vault.hashicorp.com/secret-volume-path`,
        );
}

function foldersOf({ folder, files }: PodSettings): readonly string[] {
  return [...new Set([folder, ...files.flatMap((file) => file.folder ?? [])])];
}

function agentContainer(
  podSettings: PodSettings,
  { image }: InjectorSettings,
  shared: readonly Payload[],
): Payload & { readonly name: string } {
  const { isOnce, runAs, resources, tlsSecret, metricsPort } = podSettings;
  const { user, group } = runAs;
  return {
    name: AGENT,
    image,
    args: ['agent', `-config=${agentPaths.config}/agent.json`],
    // An agent that writes only once ends before the others start.
    ...(isOnce
      ? {}
      : {
          restartPolicy: 'Always',
          // The other containers start when this file exists.
          startupProbe: {
            exec: { command: ['test', '-e', READY] },
            periodSeconds: 1,
            failureThreshold: 3_600,
          },
        }),
    ...(metricsPort === undefined
      ? {}
      : { ports: [{ name: 'agent-metrics', containerPort: metricsPort }] }),
    resources: amountsOf(resources),
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
      runAsNonRoot: user !== 0,
      // Namespaces for restricted pods require this in each container, unless the pod sets it for all.
      seccompProfile: { type: 'RuntimeDefault' },
      ...(user === undefined ? {} : { runAsUser: user }),
      ...(group === undefined ? {} : { runAsGroup: group }),
    },
    volumeMounts: [
      ...shared,
      { name: `${AGENT}-config`, mountPath: agentPaths.config, readOnly: true },
      { name: `${AGENT}-identity`, mountPath: agentPaths.token, readOnly: true },
      { name: `${AGENT}-ready`, mountPath: `${agentPaths.token}-ready` },
      ...(tlsSecret === undefined
        ? []
        : [{ name: `${AGENT}-tls`, mountPath: agentPaths.tls, readOnly: true }]),
    ],
  };
}

/**
 * If an annotation sets the request or the limit of a resource, both defaults are left out, because a request must not
 * exceed its limit.
 */
function amountsOf({ limits, requests }: PodSettings['resources']): Payload {
  const isNamed = (what: string) => limits[what] !== undefined || requests[what] !== undefined;
  const own = Object.entries(RESOURCES).flatMap(([what, own]) => (isNamed(what) ? [] : [own]));
  return {
    limits: Object.assign({}, ...own.map((one) => one.limits), limits),
    requests: Object.assign({}, ...own.map((one) => one.requests), requests),
  };
}

function volumesOf(
  { audience, tlsSecret }: PodSettings,
  { ca }: InjectorSettings,
  shared: readonly Payload[],
): readonly Payload[] {
  const fromAnnotation = (path: string, name: string) => ({
    path,
    fieldRef: { fieldPath: `metadata.annotations['${name}']` },
  });
  const serviceAccountToken = {
    path: 'token',
    expirationSeconds: TOKEN_SECONDS,
    ...(audience === undefined ? {} : { audience }),
  };
  return [
    // The shared volumes are in memory, and deleted with the pod.
    ...shared.map(({ name }) => ({ name, emptyDir: { medium: 'Memory' } })),
    {
      name: `${AGENT}-config`,
      downwardAPI: {
        items: [
          fromAnnotation('agent.json', CONFIG),
          ...(ca === undefined ? [] : [fromAnnotation('ca.pem', CA)]),
        ],
      },
    },
    { name: `${AGENT}-identity`, projected: { sources: [{ serviceAccountToken }] } },
    { name: `${AGENT}-ready`, emptyDir: { medium: 'Memory' } },
    ...(tlsSecret === undefined
      ? []
      : [{ name: `${AGENT}-tls`, secret: { secretName: tlsSecret } }]),
  ];
}
