import { join } from 'node:path';
import { expect } from 'vitest';
import type { TestCluster } from './cluster.ts';
import { strongroom } from './command.ts';

interface Doctor {
  readonly checks: readonly { id: string; troubles: readonly { found: string; mend: string }[] }[];
}

/** An operator who saves and restores snapshots, and an application that holds ciphertexts. */
export async function restoringOperator(cluster: TestCluster) {
  const client = await cluster.client();
  const run = (line: string, token = cluster.rootToken) =>
    strongroom(cluster, line.replace(/^strongroom /, '').split(' '), { STRONGROOM_TOKEN: token });
  const ok = async (line: string, token?: string) => {
    const { status, out, err } = await run(line, token);
    expect(status, `${line}\n${out}${err}`).toBe(0);
    return err + out;
  };
  let files = 0;
  return {
    client,
    run,
    ok,
    /** @returns the command that restores the present state. */
    save: async () => {
      const file = join(cluster.folder, `${files++}.snapshot`);
      await ok(`operator snapshot save ${file}`);
      return `operator snapshot restore ${file}`;
    },
    /** Encrypts under a new key or version. @returns a function that says whether the ciphertext decrypts. */
    encrypt: async (name: string, mount = 'transit', namespace = '') => {
      await client.call('transit.createKey', { mount, name }, { namespace });
      await client.call('transit.rotateKey', { mount, name }, { namespace });
      const write = `write${namespace && ` --namespace ${namespace}`} ${mount}`;
      const sealed = await ok(`${write}/encrypt/${name} plaintext=Y2FyZA== --field ciphertext`);
      return async () =>
        (await run(`${write}/decrypt/${name} ciphertext=${sealed.trim()}`)).out.includes(
          'Y2FyZA==',
        );
    },
    doctor: async () => {
      const { checks } = JSON.parse((await run('doctor --format json')).out) as Doctor;
      return checks.find(({ id }) => id === 'replaced-states')?.troubles ?? [];
    },
    states: async () =>
      (await client.call('cluster.replacedStates', {})).states.map(({ id }) => id),
  };
}

export const succeeds = (request: Promise<unknown>) =>
  request.then(
    () => true,
    () => false,
  );

/** The command in an output that begins with these words. */
export function advised(output: string, words: string): string {
  expect(output).toContain(`strongroom ${words}`);
  return output.slice(output.indexOf(`strongroom ${words}`)).split('\n')[0] ?? '';
}
