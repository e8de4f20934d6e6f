import { execFile, execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { requirement } from '../requirements.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import type { Thing } from './places.ts';
import { KUBERNETES_PROGRAMS } from './real-cluster.ts';

export const CHART = 'deploy/kubernetes/chart';
const HELM = `${KUBERNETES_PROGRAMS}/helm`;
export const hasHelm = requirement('Helm', existsSync(HELM), 'install micromamba');

/** Runs Helm without a cluster. @returns its output. @throws Error with its error output. */
export function helm(args: readonly string[], values: Thing = {}): string {
  const options = { input: JSON.stringify(values), env: { KUBECONFIG: '/dev/null' } };
  return execFileSync(HELM, [...args, '--values=-'], {
    ...options,
    stdio: 'pipe',
    encoding: 'utf8',
  });
}

/** The objects of the cluster's chart, in the namespace `vault`. */
export function helmTemplate(
  values: Thing,
  { release = 'strongroom', chart = CHART } = {},
): Thing[] {
  const text = helm(['template', release, chart, '--namespace=vault'], values);
  // Kubernetes reads YAML 1.1, in which 0440 is octal.
  return parseAllDocuments(text, { version: '1.1' }).flatMap((one) => one.toJS() ?? []);
}

/** Renders a chart in the namespace `strongroom`, with lookups at an API server. */
export async function helmTemplateAt(
  server: Readonly<Record<'host' | 'ca' | 'token', string>>,
  chart: string,
  values: string,
): Promise<string> {
  const HOME = temporaryFolder();
  writeFileSync(join(HOME, 'ca.pem'), server.ca);
  const env = {
    HOME,
    HELM_KUBEAPISERVER: server.host,
    HELM_KUBECAFILE: join(HOME, 'ca.pem'),
    HELM_KUBETOKEN: server.token,
  };
  const flags = ['--namespace=strongroom', '--dry-run=server', '--disable-openapi-validation'];
  const args = ['template', 'strongroom', chart, ...flags, '--set', values];
  return (await promisify(execFile)(HELM, args, { env })).stdout;
}

/** Unpacks the chart of release 0.3.0 into a folder. */
export function unpackEarlierChart(folder: string): string {
  execFileSync('tar', ['-xC', folder], {
    input: execFileSync('git', ['archive', `480dad5ab:${CHART}`]),
  });
  return folder;
}

export function objectIn(objects: readonly Thing[], kind: string, name = 'strongroom'): Thing {
  return objects.find((one) => one.kind === kind && one.metadata.name === name);
}
