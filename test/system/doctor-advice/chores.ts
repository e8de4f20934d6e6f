/** What an operator does by hand on the production cluster. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NodeProcess } from '../../../chaos/index.ts';
import type { NodeConfigInput } from '../../../src/server/config/index.ts';
import type { ProductionCluster } from '../../harness/production/production-cluster.ts';

export const DAY_MS = 86_400_000;
export const VOTERS = ['vault-1', 'vault-2', 'vault-3'];
export const REPLICA = 'vault-4';
/** The placeholder of a ceremony. */
export const CONFIG = '/etc/strongroom/node.yaml';

type Start = NonNullable<ConstructorParameters<typeof NodeProcess>[3]> & {
  readonly environment?: Readonly<Record<string, string>>;
};

/** Restarts a node with other settings. @returns a function that restarts it with the previous ones. */
export async function restart(
  c: ProductionCluster,
  name: string,
  settings: Partial<NodeConfigInput> = {},
  { environment = c.clockEnvironment, ...start }: Start = {},
): Promise<() => Promise<void>> {
  const previous = c.node(name);
  const replace = async (node: NodeProcess) => {
    await c.node(name).stop();
    node.configure(node.config);
    c.nodes.set(name, node);
    await node.start();
  };
  const config = { ...previous.config, ...settings };
  await replace(new NodeProcess(c.etcOf(name), config, environment, start));
  return () => replace(previous);
}

/** Lets days pass, and logs in again. */
export async function passDays(c: ProductionCluster, days: number): Promise<void> {
  await c.pass(days * DAY_MS);
  await c.logIn();
}

/** Takes a file or folder away. @returns a function that puts it back. */
export function hide(path: string): () => void {
  renameSync(path, `${path}.away`);
  return () => renameSync(`${path}.away`, path);
}

/** Ana logs in with further policies. */
export async function logInWith(c: ProductionCluster, ...policies: readonly string[]) {
  const all = ['administrator', ...policies].join();
  await c.type(`strongroom write auth/userpass/users/ana token_policies=${all}`);
  await c.logIn();
}

/** Writes a policy that allows everything below a path. */
async function allow(c: ProductionCluster, policy: string, path: string): Promise<void> {
  const capabilities = '["create", "read", "update", "patch", "delete", "list", "sudo"]';
  // Otherwise the administrators' rule for metadata would decide, because it is more specific.
  const rules = ['*', 'metadata/*'].map(
    (rest) => `path "${path}${rest}" { capabilities = ${capabilities} }\n`,
  );
  writeFileSync(join(c.folder, 'own.hcl'), rules.join(''));
  await c.type(`strongroom policy write ${policy} own.hcl`);
}

/** Ana has all rights in a mount for as long as a task takes. */
export async function withRightsIn(
  c: ProductionCluster,
  mount: string,
  task: () => Promise<unknown>,
) {
  await allow(c, 'writer', `${mount}/`);
  await logInWith(c, 'writer');
  await task();
  await logInWith(c);
  await c.type('strongroom policy delete writer');
}

/** Disables a mount, and purges it with the custodians' consent. */
export async function removeMount(c: ProductionCluster, mount: string): Promise<void> {
  await c.type(`strongroom secrets disable ${mount} --yes`);
  await c.type(`strongroom deleted purge ${mount} --yes`);
}
