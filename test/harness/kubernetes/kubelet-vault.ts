import { deepEqual } from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Thing } from './places.ts';
import type { RealCluster } from './real-cluster.ts';

export const WAIT = '--timeout=600s';
const WRITES_BETWEEN_STEPS = 20;

/** Each look starts a process, and the cluster needs the processor. */
export const eventually = <T>(look: () => Promise<T>) =>
  expect.poll(look, { interval: 2_000, timeout: 600_000 });

/** The release `strongroom` in the namespace `vault` of a real cluster, and a client that keeps writing to it. */
export class KubeletVault {
  rootToken = '';
  readonly #cluster: RealCluster;

  private constructor(cluster: RealCluster) {
    this.#cluster = cluster;
  }

  static async open(cluster: RealCluster): Promise<KubeletVault> {
    await cluster.shell(
      'kubectl create namespace vault; kubectl config set-context --current --namespace vault',
    );
    return new KubeletVault(cluster);
  }

  /** Runs a script in a pod, as root of the vault. */
  inPod(script: string, pod = 'strongroom-0'): Promise<string> {
    return this.#cluster.shell(
      `kubectl exec -i ${pod} -c strongroom -- sh -e`,
      `export STRONGROOM_TOKEN=${this.rootToken}; ${script}`,
    );
  }

  async members(): Promise<readonly Thing[]> {
    return JSON.parse(await this.inPod('strongroom operator members list --format json')).members;
  }

  /** Waits until exactly these many pods exist, are ready and are healthy members, and no other member is left. */
  async settled(voters: number, replicas = 0): Promise<void> {
    const numbered = (set: string, length: number) =>
      Array.from({ length }, (_, at) => `${set}-${at}`);
    const names = [...numbered('strongroom', voters), ...numbered('strongroom-replica', replicas)];
    const ready = `'{range .items[*]}{.metadata.name} {.status.containerStatuses[0].ready}{.metadata.deletionTimestamp}{"\\n"}{end}'`;
    await eventually(() =>
      this.#cluster.shell(`kubectl get pods -l app=strongroom -o jsonpath=${ready}`),
    ).toBe(names.map((name) => `${name} true\n`).join(''));
    const stateOf = ({ name, healthy, role }: Thing): string =>
      healthy && role !== 'learner' ? name : `${name} (not healthy)`;
    await eventually(async () => (await this.members()).map(stateOf).sort()).toEqual(names);
  }

  /** The pods get no time to wait for their turn, as after a failure. */
  async loseVolumes(...pods: readonly string[]): Promise<void> {
    await this.#cluster.shell(`kubectl delete pvc --wait=false ${pods.map((pod) => `data-${pod}`).join(' ')}
      kubectl delete pod --grace-period=1 --ignore-not-found ${pods.join(' ')}`);
  }

  /** Needs the cluster's CA in `ca.pem`. */
  async startWriter(): Promise<void> {
    const script = `
      cat > header
      service=strongroom.vault.svc:8200
      curl --silent --cacert ca.pem --rate 5/s --max-time 10 --header @header \
        --resolve $service:$(kubectl get service strongroom -o jsonpath='{.spec.clusterIP}') \
        --json '{"data":{"a":"1"}}' --write-out '%{stderr}%{http_code} %{url}\\n' \
        "https://$service/v1/secret/data/log/[1-100000]" > /dev/null 2> writes &
      echo $! > writer; touch writes`;
    await this.#cluster.shell(script, `X-Vault-Token: ${this.rootToken}`);
  }

  async stopWriter(): Promise<void> {
    await this.#cluster.shell('kill $(cat writer)');
  }

  async expectNoLostWrite(pod?: string): Promise<void> {
    const written = this.#acknowledged();
    const stored = new Set((await this.inPod('strongroom kv list secret/log', pod)).split(/\s+/));
    deepEqual(
      written.filter((number) => !stored.has(number)),
      [],
    );
  }

  async expectMoreWrites(pod?: string): Promise<void> {
    const enough = this.#acknowledged().length + WRITES_BETWEEN_STEPS;
    await eventually(async () => this.#acknowledged().length).toBeGreaterThan(enough);
    await this.expectNoLostWrite(pod);
  }

  async printState(releases = 'strongroom'): Promise<void> {
    const state = `kubectl get pods -A -o wide; kubectl events -A --types=Warning | tail -n 20
      kubectl logs -l 'app in (${releases})' --prefix --tail=30 --ignore-errors`;
    process.stderr.write(await this.#cluster.shell(state).catch(String));
  }

  /** The numbers of the writes that the vault has acknowledged to the writer. */
  #acknowledged(): readonly string[] {
    const log = readFileSync(join(this.#cluster.folder, 'writes'), 'utf8');
    return log.match(/(?<=^200 \S+\/)\d+(?=\n)/gm) ?? [];
  }
}
