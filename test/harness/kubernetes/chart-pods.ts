/**
 * Runs the chart's pods as processes, with their own commands, variables and files. Folders stand for their volumes, and
 * loopback addresses for their names. The test does what Kubernetes' controllers would.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'vitest';
import { freePorts } from '../../../src/cli/local-cluster/index.ts';
import { writeAtomically } from '../../../src/lib/index.ts';
import { Strongroom } from '../strongroom-process.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { helmTemplate, objectIn } from './helm.ts';
import type { Thing } from './places.ts';

const eventually = <T>(look: () => T) => expect.poll(look, { interval: 500 });

const POD_ADDRESS = /([a-z-]+)-(\d+|\*)\.[a-z]+-internal\.vault\.svc:820(\d)/g;

export class ChartPods {
  readonly folder = temporaryFolder();
  /** A slot that all pods can use. */
  readonly slot = { name: 'dev', kind: 'dev', path: join(this.folder, 'dev.key') };
  readonly #ports: readonly number[];
  /** The newest revision of each StatefulSet. */
  readonly #sets = new Map<string, { readonly release: string; readonly template: Thing }>();
  readonly #networks: string[] = [];
  readonly #pods = new Map<string, { readonly container: Thing; node: Strongroom }>();
  #created = 0;

  private constructor(ports: readonly number[]) {
    this.#ports = ports;
    const command = `#!/bin/sh\nexec '${process.execPath}' '${resolve('dist/cli/main.js')}' "$@"\n`;
    for (const folder of ['bin', 'join', 'files']) mkdirSync(join(this.folder, folder));
    writeFileSync(join(this.folder, 'bin', 'strongroom'), command, { mode: 0o755 });
    writeFileSync(join(this.folder, 'join', 'join-key'), 'k'.repeat(64));
  }

  static async open(): Promise<ChartPods> {
    return new ChartPods(await freePorts(3));
  }

  /** Changes a release's ConfigMap and StatefulSets, but no pod. */
  async apply(values: Thing, release = 'strongroom'): Promise<void> {
    const objects = helmTemplate(values, { release });
    for (const { metadata, spec } of objects.filter(({ kind }) => kind === 'StatefulSet'))
      this.#sets.set(metadata.name, { release, template: spec.template });
    mkdirSync(join(this.folder, release), { recursive: true });
    const { data } = objectIn(objects, 'ConfigMap', release);
    for (const [name, text] of Object.entries<string>(data)) {
      const local = this.#localised(text, name.replace(/\.\w+$/, ''), release);
      await writeAtomically(join(this.folder, release, name), local, 0o600);
    }
  }

  /** Creates pods of the newest revision. */
  async create(...pods: readonly string[]): Promise<void> {
    for (const pod of pods) {
      const { metadata, spec } = this.#setOf(pod).template;
      for (const volume of ['template', 'etc', 'data'])
        mkdirSync(join(this.folder, pod, volume), { recursive: true });
      const config = this.#localised(metadata.annotations['strongroom/config'], pod);
      writeFileSync(join(this.folder, pod, 'template', 'node.yaml'), config);
      const fields: Thing = { 'metadata.name': pod, 'metadata.uid': String(this.#created++) };
      const [main] = spec.containers;
      const env = main.env.map(
        ({ name, value, valueFrom }: Thing) =>
          `${name}=${value ?? fields[valueFrom.fieldRef.fieldPath]}`,
      );
      const container = { ...main, env };
      const init = await this.#run(pod, container, spec.initContainers[0].command).ended();
      if (init.status !== 0 || init.err !== '')
        throw new Error(`Cannot create ${pod}: ${init.err}`);
      this.#pods.set(pod, { container, node: this.#start(pod, container) });
      // A container ends the loops that its hook leaves in the background. Here they end with the pod's folder.
      const hook = main.lifecycle?.postStart.exec.command.map((word: string) =>
        word.replaceAll(/\bsleep \d/g, `[ -d '${join(this.folder, pod)}' ] || exit; $&`),
      );
      if (hook !== undefined) await this.#run(pod, container, hook).ended();
    }
  }

  /** Starts a pod's container again after it has ended. */
  restart(pod: string): void {
    const found = this.#pod(pod);
    found.node = this.#start(pod, found.container);
  }

  node(pod: string): Strongroom {
    return this.#pod(pod).node;
  }

  async loseVolumes(...pods: readonly string[]): Promise<void> {
    await Promise.all(pods.map((pod) => this.node(pod).kill()));
    for (const pod of pods) rmSync(join(this.folder, pod), { recursive: true });
  }

  /** Waits until the first pod has initialised the cluster. Later commands have its root token. */
  async initialised(pod = 'strongroom-0'): Promise<void> {
    const read = () =>
      JSON.parse(readFileSync(join(this.folder, pod, 'data', 'init.json'), 'utf8'));
    await eventually(read).toHaveProperty('rootToken');

    writeFileSync(join(this.folder, 'token'), read().rootToken);
  }

  /** Like `kubectl exec POD -- sh -c SCRIPT`. @returns its output. @throws Error if it fails. */
  async exec(pod: string, script: string): Promise<string> {
    const command = ['sh', '-ec', `export STRONGROOM_TOKEN=$(cat ${this.folder}/token); ${script}`];
    const { status, out, err } = await this.#run(pod, this.#pod(pod).container, command).ended();
    if (status !== 0) throw new Error(out + err);
    return out;
  }

  /** Waits until exactly these pods are members, and all are healthy. */
  async expectMembers(...pods: readonly string[]): Promise<void> {
    const list = async () => {
      const text = await this.exec(pods[0] ?? '', 'strongroom operator members list --format json');
      return JSON.parse(text).members.map(({ name, healthy, role }: Thing) =>
        healthy && role !== 'learner' ? name : `${name} (not healthy)`,
      );
    };
    await eventually(async () => new Set(await list())).toEqual(new Set(pods));
  }

  #start(pod: string, container: Thing): Strongroom {
    return this.#run(pod, container, ['strongroom', ...container.args]);
  }

  #run(pod: string, { env }: Thing, command: readonly string[]): Strongroom {
    const words = [...env, ...command].map((word) => this.#localised(word, pod));
    return Strongroom.startBy('env', [`PATH=${this.folder}/bin:${process.env['PATH']}`, ...words]);
  }

  #localised(text: string, pod: string, release = this.#setOf(pod).release): string {
    const own = join(this.folder, pod);
    return text
      .replaceAll(/(?:@POD@|\$POD|\$\(POD\))(?=\.\w+-internal)/g, pod)
      .replaceAll(/"advertise":"([^"]+)","listen":"[^"]+"/g, '"listen":"$1"')
      .replaceAll(
        POD_ADDRESS,
        (_, set, at, port) => `127.${this.#networkOf(set)}.${at}.1:${this.#ports[port]}`,
      )
      .replaceAll('/proc/1/fd/2', `${own}/hook.log`)
      .replaceAll('/template/', `${own}/template/`)
      .replaceAll('/etc/strongroom', `${own}/etc`)
      .replaceAll('/var/lib/strongroom', `${own}/data`)
      .replaceAll('/join/', `${this.folder}/join/`)
      .replaceAll('/strongroom/files', `${this.folder}/files`)
      .replaceAll('/strongroom/newest', join(this.folder, release));
  }

  #networkOf(set: string): number {
    if (!this.#networks.includes(set)) this.#networks.push(set);
    return 81 + this.#networks.indexOf(set);
  }

  #setOf(pod: string) {
    return this.#sets.get(pod.replace(/-\d+$/, '')) ?? expect.unreachable(`${pod} has no set`);
  }

  #pod(pod: string) {
    return this.#pods.get(pod) ?? expect.unreachable(`${pod} was not created`);
  }
}
