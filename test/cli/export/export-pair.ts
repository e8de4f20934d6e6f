import { runCli } from '../../../src/cli/index.ts';
import { processIo } from '../../../src/cli/process-io.ts';
import { VaultHttp } from '../../../src/client/vault-http/index.ts';
import { type Json, VaultApi } from '../../harness/everything/vault-api.ts';
import {
  type HashicorpVaultOptions,
  startHashicorpVault,
} from '../../harness/servers/hashicorp-vault.ts';
import { startNode } from './export-node.ts';

export type ExportPair = Awaited<ReturnType<typeof startExportPair>>;

/** A node as the source, and HashiCorp Vault as the target. */
export async function startExportPair(options: HashicorpVaultOptions) {
  const [node, vault] = await Promise.all([startNode(runInProcess), startHashicorpVault(options)]);
  const http = new VaultHttp({ addresses: [vault.url], token: vault.token, retriesMax: 0 });
  const target = new VaultApi(http);
  let tenants = 0;
  /** @returns the exit status, and the faults and warnings with one on each line. */
  async function run(rest: string) {
    const token = rest.includes('--to-token') ? '' : ' --to-token env:OTHER';
    const line = `export to-vault ${vault.url}${token} --format json ${rest}`.trim();
    const { status, out, err } = await (rest.includes('--with-keys')
      ? node.runAgreed(line)
      : node.run(line));
    const remarks: Json[] = out === '' ? [] : (JSON.parse(out).remarks ?? []);
    const lines = (kind: string) =>
      remarks
        .filter((one) => one[kind])
        .map(({ path, why }) => `${path}: ${why}`)
        .join('\n');
    return { status, faults: lines('isFault') + err, warnings: lines('isWarning') };
  }
  return {
    node,
    vault,
    target,
    run,
    /** Empties the target, and creates a namespace as the source. */
    async fresh() {
      const name = `tenant-${++tenants}`;
      await Promise.all([empty(target), node.api.write(`sys/namespaces/${name}`)]);
      return {
        source: node.api.in(name),
        target,
        run: (rest = '', path = '') => run(`${name}${path} ${rest}`),
      };
    },
    async [Symbol.asyncDispose]() {
      http[Symbol.dispose]();
      await Promise.all([node, vault].map((one) => one[Symbol.asyncDispose]()));
    },
  };
}

export async function namesIn(vault: VaultApi, path: string): Promise<string[]> {
  return ((await vault.send(`LIST ${path}`)).body as Json).data?.keys ?? [];
}

export async function mountVersioned(vault: VaultApi, at: string): Promise<void> {
  await vault.write(`sys/mounts/${at}`, { type: 'kv', options: { version: '2' } });
  // Vault rejects requests while it prepares the mount.
  while ((await vault.send(`GET ${at}/config`)).status === 400);
}

export async function addAlias(vault: VaultApi, entity: string, method: string, name: string) {
  await vault.write('identity/entity-alias', {
    name,
    canonical_id: (await vault.read(`identity/entity/name/${entity}`)).id,
    mount_accessor: (await vault.read('sys/auth'))[`${method}/`].accessor,
  });
}

/** Runs a command with real connections but without a process, because these tests export a hundred times. */
async function runInProcess(env: Readonly<Record<string, string>>, ...args: readonly string[]) {
  const printed = { out: '', err: '' };
  const status = await runCli(args, {
    ...processIo(new AbortController().signal),
    env,
    homeDir: env['HOME'],
    isTerminal: false,
    out: (text) => {
      printed.out += text;
    },
    err: (text) => {
      printed.err += text;
    },
  });
  return { status, ...printed };
}

/** Deletes everything. Vault refuses that for its built-in items. */
async function empty(vault: VaultApi): Promise<void> {
  const lists =
    'identity/mfa/login-enforcement identity/group/name identity/entity/name sys/policies/acl auth/token/roles sys/quotas/rate-limit';
  for (const list of lists.split(' '))
    for (const name of await namesIn(vault, list)) await vault.send(`DELETE ${list}/${name}`);
  for (const table of ['sys/auth', 'sys/mounts'])
    for (const path of Object.keys(await vault.read(table)))
      await vault.send(`DELETE ${table}/${path}`);
  const own = (await vault.read('auth/token/lookup-self')).accessor;
  for (const accessor of await namesIn(vault, 'auth/token/accessors'))
    if (accessor !== own) await vault.write('auth/token/revoke-accessor', { accessor });
}
