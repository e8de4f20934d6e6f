import { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import type { Json } from '../harness/everything/vault-api.ts';
import { hasLoopbackNetwork, LoopbackNetwork } from '../harness/loopback-network.ts';
import { requirement } from '../harness/requirements.ts';

const FOLDER = fileURLToPath(new URL('../../node_modules/.terraform', import.meta.url));
const PROGRAM = join(FOLDER, 'bin/terraform');

export const hasTerraform =
  requirement(
    'Terraform',
    existsSync(PROGRAM),
    'get micromamba, with which `npm run test:long` installs it',
  ) && hasLoopbackNetwork();

/** The real Terraform and Vault provider, with some of the files in `configurations/`. They reach only the vault. */
export class Workspace implements AsyncDisposable {
  readonly #network: LoopbackNetwork;
  #access: NodeJS.ProcessEnv = {};
  ttl = 3600;

  private constructor(network: LoopbackNetwork) {
    this.#network = network;
  }

  static async start(names: readonly string[], servers: object = {}): Promise<Workspace> {
    const workspace = new Workspace(await LoopbackNetwork.start());
    for (const name of ['main', ...names])
      copyFileSync(
        new URL(`configurations/${name}.tf`, import.meta.url),
        workspace.#file(`${name}.tf`),
      );
    writeFileSync(workspace.#file('terraform.tfvars.json'), JSON.stringify({ servers }));
    await workspace.#run('init', `-plugin-dir=${join(FOLDER, 'plugins')}`);
    return workspace;
  }

  async connect(url: string, token: string, caFile = ''): Promise<void> {
    await this.#network.reach(url);
    this.#access = { VAULT_ADDR: url, VAULT_TOKEN: token, VAULT_CACERT: caFile };
  }

  apply(): Promise<string> {
    return this.#run('apply', '-auto-approve');
  }

  destroy(): Promise<string> {
    return this.#run('destroy', '-auto-approve');
  }

  /** Returns a line for each planned change, such as "update vault_mount.apps: description". */
  async plan(): Promise<string[]> {
    await this.#run('plan', '-out=plan');
    const planned: Json[] = JSON.parse(await this.#run('show', '-json', 'plan')).resource_changes;
    return planned.flatMap(({ address, change: { actions, before, after, replace_paths } }) => {
      if (actions[0] === 'no-op') return [];
      const changed = Object.keys(after ?? {}).filter(
        (name) => !isDeepStrictEqual(before?.[name], after[name]),
      );
      return [`${actions.join('+')} ${address}: ${(replace_paths ?? changed).sort().join(' ')}`];
    });
  }

  /** Plans as if the resources for which `idOf` returns an id had to be imported. The state stays as it is. */
  async planImport(
    idOf: (type: string, attributes: Json) => string | undefined,
  ): Promise<string[]> {
    const stateFile = this.#file('terraform.tfstate');
    const saved = readFileSync(stateFile, 'utf8');
    const state = JSON.parse(saved);
    const blocks: string[] = [];
    state.resources = state.resources.filter(({ type, name, instances }: Json) => {
      if (idOf(type, instances[0].attributes) === undefined) return true;
      for (const { index_key: key, attributes } of instances) {
        const address = `${type}.${name}${key === undefined ? '' : `["${key}"]`}`;
        blocks.push(`import {\nto = ${address}\nid = "${idOf(type, attributes)}"\n}\n`);
      }
      return false;
    });
    writeFileSync(stateFile, JSON.stringify(state));
    writeFileSync(this.#file('imports.tf'), blocks.join(''));
    try {
      return await this.plan();
    } finally {
      writeFileSync(stateFile, saved);
      rmSync(this.#file('imports.tf'));
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#network[Symbol.asyncDispose]();
  }

  async #run(command: string, ...args: readonly string[]): Promise<string> {
    const env = {
      ...this.#access,
      CHECKPOINT_DISABLE: '1',
      TF_INPUT: '0',
      TF_VAR_ttl: String(this.ttl),
    };
    const { status, stdout, stderr } = await this.#network.run(
      PROGRAM,
      [command, '-no-color', ...args],
      { env },
    );
    if (status !== 0) throw new Error(`terraform ${command} failed:\n${stderr}`);
    return stdout;
  }

  #file(name: string): string {
    return join(this.#network.home, name);
  }
}
