import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createWriteStream, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { eventually } from '../../../src/cli/local-cluster/index.ts';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';

const FILES = {
  'shop.hcl': `path "secret/data/shop/db" { capabilities = ["create", "read", "update"] }
    path "transit/encrypt/cards" { capabilities = ["update"] }
    path "transit/decrypt/cards" { capabilities = ["update"] }`,
  'engines.hcl': `# standby
    path "secret/data/*" { capabilities = ["create", "read", "update", "patch"] }
    path "secret/metadata/*" { capabilities = ["delete"] }
    path "transit/*" { capabilities = ["create", "read", "update", "delete", "list"] }
    path "pki/*" { capabilities = ["create", "read", "update", "list"] }`,
  'agent.hcl': `auto_auth {
      method "approle" {
        config {
          role_id_file_path = "role-id"
          secret_id_file_path = "secret-id"
          remove_secret_id_file_after_reading = false
        }
      }
    }
    template {
      destination = "password"
      contents = "{{ with secret \\"secret/shop/db\\" }}{{ .Data.data.password }}{{ end }}"
    }`,
};

/** Two programs that are started once and never again: one with the client library, and an agent in the second region. */
export class Programs implements AsyncDisposable {
  /** Every password that the shop has stored. */
  readonly passwords: string[] = [];
  readonly #cluster: ProductionCluster;
  readonly #shop: ChildProcessWithoutNullStreams;
  readonly #agent: ChildProcessWithoutNullStreams;
  readonly #results: AsyncIterator<string>;

  private constructor(cluster: ProductionCluster) {
    this.#cluster = cluster;
    const start = (name: string, args: string[], variables = {}) => {
      const env = { ...cluster.clientEnvironment, ...variables };
      const child = spawn(process.execPath, args, { cwd: cluster.folder, env });
      child.stderr.pipe(createWriteStream(join(cluster.folder, `${name}.log`)));
      return child;
    };
    this.#shop = start('shop', [resolve('test/system/three-years/shop.mjs')]);
    this.#agent = start('agent', [resolve('dist/cli/main.js'), 'agent', '--config', 'agent.hcl'], {
      STRONGROOM_ADDR: `${cluster.hostOf('vault-4')}:8200`,
    });
    this.#agent.stdout.resume();
    this.#results = createInterface(this.#shop.stdout)[Symbol.asyncIterator]();
  }

  static async start(cluster: ProductionCluster): Promise<Programs> {
    for (const [name, text] of Object.entries(FILES))
      writeFileSync(join(cluster.folder, name), text);
    await cluster.type(`strongroom policy write shop shop.hcl
      strongroom policy write engines engines.hcl
      strongroom write auth/userpass/users/ana token_policies=administrator,engines`);
    await cluster.logIn();
    await cluster.type(`strongroom secrets enable transit
      strongroom write transit/keys/cards type=aes256-gcm96
      strongroom kv put secret/shop/db password=first
      strongroom kv metadata patch secret/shop/db --custom-metadata owner=shop
      strongroom write auth/approle/role/shop token_policies=shop token_ttl=1h token_max_ttl=24h
      strongroom read --field role_id auth/approle/role/shop/role-id > role-id
      strongroom write --field secret_id auth/approle/role/shop/secret-id > secret-id`);
    return new Programs(cluster);
  }

  /** The shop checks its data and stores a new password, at its first try. The agent then delivers that. */
  async work(): Promise<void> {
    const password = `password-${this.passwords.length}`;
    this.#shop.stdin.write(`${password}\n`);
    const { value } = await this.#results.next();
    if (value !== 'ok') throw new Error(`The shop has failed: ${value}`);
    this.passwords.push(password);
    await eventually(
      async () => readFileSync(join(this.#cluster.folder, 'password'), 'utf8') === password,
      'the agent delivers the new password',
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const child of [this.#shop, this.#agent])
      if (child.kill('SIGKILL')) await once(child, 'exit');
  }
}
