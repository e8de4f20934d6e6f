/**
 * The pods of the Helm chart, reached with the operator's `kubectl`. A NetworkPolicy would neither cut open connections
 * nor expire, so each pod gets an ephemeral container that may change its firewall. That container sees neither the
 * node's processes nor its volumes.
 */
import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { errorMessage, StrongroomError, sleep } from '../../../../src/lib/index.ts';
import { machineClock } from '../../machine-clock.ts';
import type { KubernetesSettings, Target } from '../target.ts';
import { closePorts } from './firewall.ts';
import type { Leases } from './leases.ts';
import type { Check, Ending, Platform } from './platform.ts';
import { forwardPort } from './port-forward.ts';
import type { Action, RemoteShell, Scope } from './remote-action.ts';
import { runScript, runTool } from './run-tool.ts';

const CONTAINER = 'strongroom';
const API_PORT = 8200;
const PEER_PORT = 8201;
const METRICS_PORT = 8202;
const FOLDER = '/tmp/strongroom-chaos';
const NAME_BYTES = 4;
const POLL_MS = 1_000;
/** The kubelet delays the restart of a container by up to five minutes. */
const RESTART_MS = 360_000;
const CHANGE_MS = 90_000;
/** The ephemeral container waits for its first guard, and exits after the last one. */
const WHILE_GUARDED = `trap exit TERM
for try in $(seq 120); do [ -d ${FOLDER} ] && break; sleep 1; done
while sleep 2; ls ${FOLDER}/*.sh > /dev/null 2>&1; do :; done`;
const GONE =
  'container not found|pods "[^"]*" not found|is not valid for pod|not found in pod|CONTAINER_EXITED|container is not created or running';
const END_SCRIPTS: Readonly<Record<Ending, string>> = {
  // Process 1 ignores a SIGKILL from its own container, but not the kernel's for an exceeded limit.
  kill: 'prlimit --pid 1 --cpu=0',
  // After SIGTERM, a voter would wait until the others are a majority without it.
  stop: 'kill -INT 1',
};

interface ContainerStatus {
  readonly name: string;
  readonly containerID?: string;
  readonly state: { readonly running?: object };
}

interface Pod {
  readonly spec: {
    readonly containers: readonly { readonly name: string; readonly image: string }[];
    readonly ephemeralContainers?: readonly object[];
  };
  readonly metadata: object;
  readonly status: {
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly ephemeralContainerStatuses?: readonly ContainerStatus[];
  };
}

export class KubernetesPlatform implements Platform {
  readonly cgroup = '.';
  readonly #target: Target;
  readonly #settings: KubernetesSettings;
  readonly #kubectl: readonly [string, ...string[]];
  readonly #ephemeral = `chaos-${randomBytes(NAME_BYTES).toString('hex')}`;
  readonly #closed = new AbortController();

  constructor(target: Target, settings: KubernetesSettings) {
    this.#target = target;
    this.#settings = settings;
    this.#kubectl = kubectlOf(settings);
    setMaxListeners(0, this.#closed.signal);
  }

  shell(node: string, scope: Scope): RemoteShell {
    const container = scope === 'process' ? CONTAINER : this.#ephemeral;
    return {
      command: [...this.#kubectl, 'exec', '-i', `pod/${node}`, '-c', container, '--', 'sh', '-es'],
      folder: FOLDER,
      detach: 'busybox setsid sh "$guard" > /dev/null 2>&1 &',
      gone: GONE,
    };
  }

  async tunnels(): Promise<ReadonlyMap<string, string>> {
    const tunnels = new Map<string, string>();
    for (const { name } of this.#target.nodes) {
      try {
        tunnels.set(name, await forwardPort(this.#kubectl, name, API_PORT, this.#closed.signal));
      } catch (error) {
        const why = `cannot forward a port to the pod ${name}: ${errorMessage(error)}`;
        throw new StrongroomError('cli.usage', `Nothing was done: ${why}`);
      }
    }
    return tunnels;
  }

  checks(node: string, firewall: string | undefined): readonly Check[] {
    const inPod = (script: string) => () => runScript(this.shell(node, 'process'), script);
    const exec = {
      what: 'run commands in the pod',
      run: inPod('command -v prlimit; busybox true'),
    };
    if (firewall === undefined) return [exec];
    const hasNft =
      "nft --version || { echo 'set kubernetes.image to the image of this release' >&2; exit 1; }";
    return [
      exec,
      ...(this.#settings.image === undefined
        ? [{ what: 'find nft in its image', run: inPod(hasNft) }]
        : []),
      {
        what: 'add an ephemeral container with NET_ADMIN',
        run: () => this.#addContainer(node, '?dryRun=All'),
      },
    ];
  }

  async prepare(node: string, leases: Leases): Promise<void> {
    await this.#addContainer(node, '');
    await this.#until(node, this.#ephemeral, 'start', CHANGE_MS, isRunning);
    const what = `run the container ${this.#ephemeral}`;
    await leases.hold(what, node, { what, scope: 'network', inject: ':', undo: ':' });
  }

  readonly container = {
    script: (ending: Ending) => END_SCRIPTS[ending],
    end: async (node: string, ending: Ending) => {
      const before = await this.#status(node, CONTAINER);
      if (!isRunning(before)) return;
      // In the background, because the container's end would also fail this command.
      const script = `(sleep 0.2; ${END_SCRIPTS[ending]}) > /dev/null 2>&1 &`;
      await runScript(this.shell(node, 'process'), script).catch((error: unknown) => {
        if (!errorMessage(error).includes('exit code 137')) throw error;
      });
      const hasEnded = (now?: ContainerStatus) =>
        !isRunning(now) || now?.containerID !== before?.containerID;
      await this.#until(node, CONTAINER, 'end', CHANGE_MS, hasEnded);
    },
    untilRunning: (node: string) => this.#until(node, CONTAINER, 'start', RESTART_MS, isRunning),
  };

  /** Nothing keeps the kubelet from restarting a container, so the new process is kept out of reach. */
  down(ending: Ending): Action {
    // Monitoring must see a crash. The startup probe tolerates a closed port for ten minutes.
    const metrics = ending === 'kill' ? [METRICS_PORT] : [];
    return closePorts("close the node's ports", [API_PORT, PEER_PORT, ...metrics]);
  }

  [Symbol.dispose](): void {
    this.#closed.abort();
  }

  /** `kubectl debug` does the same, but has no dry run. */
  async #addContainer(node: string, query: string): Promise<void> {
    const pod = await this.#pod(node);
    const { namespace, image } = this.#settings;
    const container = {
      name: this.#ephemeral,
      image: image ?? pod.spec.containers.find(({ name }) => name === CONTAINER)?.image,
      command: ['sh', '-c', WHILE_GUARDED],
      securityContext: {
        runAsUser: 0,
        runAsNonRoot: false,
        allowPrivilegeEscalation: false,
        capabilities: { drop: ['ALL'], add: ['NET_ADMIN'] },
      },
    };
    const ephemeralContainers = [...(pod.spec.ephemeralContainers ?? []), container];
    // Without the version, a change of the pod's status causes no conflict.
    const metadata = { ...pod.metadata, resourceVersion: undefined };
    const path = `/api/v1/namespaces/${namespace}/pods/${node}/ephemeralcontainers${query}`;
    const body = JSON.stringify({ ...pod, metadata, spec: { ...pod.spec, ephemeralContainers } });
    await runTool([...this.#kubectl, 'replace', '--raw', path, '-f', '-'], body);
  }

  async #pod(node: string): Promise<Pod> {
    return JSON.parse(await runTool([...this.#kubectl, 'get', `pod/${node}`, '-o', 'json'])) as Pod;
  }

  async #status(node: string, container: string): Promise<ContainerStatus | undefined> {
    const { containerStatuses = [], ephemeralContainerStatuses = [] } = (await this.#pod(node))
      .status;
    return [...containerStatuses, ...ephemeralContainerStatuses].find(
      ({ name }) => name === container,
    );
  }

  async #until(
    node: string,
    container: string,
    change: string,
    timeoutMs: number,
    holds: (status?: ContainerStatus) => boolean,
  ): Promise<void> {
    const deadlineMs = machineClock.monotonicMs() + timeoutMs;
    for (;;) {
      const status = await this.#status(node, container);
      if (holds(status)) return;
      if (machineClock.monotonicMs() > deadlineMs)
        throw new Error(
          `The container ${container} of ${node} does not ${change}: ${JSON.stringify(status?.state)}`,
        );
      await sleep(machineClock, POLL_MS);
    }
  }
}

/** Returns a command that runs `strongroom` in a pod. It needs no forwarded port, so it works after the runner's death. */
export function commandInPod(
  { nodes, tokenFile }: Target,
  settings: KubernetesSettings,
  args: readonly string[],
): readonly [string, ...string[]] {
  const exec = [
    ...kubectlOf(settings),
    'exec',
    '-i',
    `pod/${nodes[0]?.name}`,
    '-c',
    CONTAINER,
    '--',
  ];
  // A token has only these characters, whichever encoding its file has.
  const withToken = `STRONGROOM_TOKEN=$(tr -cd '!-~') exec strongroom "$@" --format json`;
  return ['sh', '-c', 'exec "$@" < "$0"', tokenFile, ...exec, 'sh', '-c', withToken, 'sh', ...args];
}

const kubectlOf = ({ context, namespace }: KubernetesSettings) =>
  [
    'kubectl',
    ...(context === undefined ? [] : [`--context=${context}`]),
    `--namespace=${namespace}`,
  ] as const;

const isRunning = (status?: ContainerStatus) => status?.state.running !== undefined;
