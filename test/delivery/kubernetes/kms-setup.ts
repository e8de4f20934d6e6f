import { execFile } from 'node:child_process';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { parse } from 'yaml';
import type { TestCluster } from '../../harness/cluster.ts';
import { samplesOf } from '../../harness/manual/samples.ts';
import { Strongroom } from '../../harness/strongroom-process.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

export const KMS_GUIDE = samplesOf(readFileSync('docs/guides/delivery/kubernetes-kms.md', 'utf8'));

/** Prepares a vault with the policy and commands of the guide. One folder replaces those of a control-plane node. */
export async function prepareKms(cluster: TestCluster) {
  const folder = temporaryFolder();
  const env = {
    PATH: process.env['PATH'],
    HOME: folder,
    STRONGROOM_ADDR: cluster.addresses.join(),
    STRONGROOM_CACERT: cluster.caFile,
    STRONGROOM_TOKEN: cluster.rootToken,
  };
  const shell = async (script: string) => {
    const command = `strongroom() { "$0" "${resolve('dist/cli/main.js')}" "$@"; }\n${script}`;
    const args = ['-ec', command, process.execPath];
    return (await promisify(execFile)('bash', args, { env, cwd: folder })).stdout;
  };
  const sample = (name: string) =>
    readFileSync(`deploy/kubernetes/kms/${name}`, 'utf8')
      .replace(/\/(?:etc|var\/lib)\/strongroom-kms/g, folder)
      .replace(/--address=.*/, `--address=${env.STRONGROOM_ADDR}`);
  const [policy, commands] = KMS_GUIDE;
  copyFileSync(cluster.caFile, join(folder, 'ca.pem'));
  writeFileSync(join(folder, 'kubernetes-kms.hcl'), policy?.text ?? '');
  await shell(commands?.text ?? '');
  const args: readonly string[] = parse(sample('pod.yaml')).spec.containers[0].args;
  return { folder, shell, sample, args };
}

export async function startKmsProvider(args: readonly string[]): Promise<Strongroom> {
  const provider = Strongroom.start(...args);
  await provider.said('Waiting for the API server');
  return provider;
}
