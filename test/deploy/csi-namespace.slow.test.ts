import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { startApiServer } from '../harness/kubernetes/api-server.ts';
import { KUBERNETES_PROGRAMS } from '../harness/kubernetes/real-cluster.ts';
import { requirement } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

const helm = `${KUBERNETES_PROGRAMS}/helm`;
const hasHelm = requirement('Helm', existsSync(helm), 'install micromamba');

it.runIf(hasHelm)(
  'Helm refuses the CSI provider in a namespace that would reject its pods',
  async () => {
    await using cluster = await startApiServer();
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    cluster.put('/api/v1/namespaces/strongroom', { metadata: { labels } });
    const HOME = temporaryFolder();
    writeFileSync(join(HOME, 'ca.pem'), cluster.ca);
    const env = {
      HOME,
      HELM_KUBEAPISERVER: cluster.host,
      HELM_KUBECAFILE: join(HOME, 'ca.pem'),
      HELM_KUBETOKEN: cluster.token,
    };
    const command =
      'template deploy/kubernetes/secrets-chart -n strongroom --dry-run=server --disable-openapi-validation --set';
    const render = (values: string) =>
      promisify(execFile)(helm, [...command.split(' '), values], { env });
    await expect(render('csi.enabled=true')).rejects.toThrow(/"restricted" .* set csi.namespace/);
    const { stdout } = await render('csi.enabled=true,csi.namespace=kube-system');
    expect(stdout).toContain('namespace: kube-system');
  },
);
