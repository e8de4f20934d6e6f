import { expect, it } from 'vitest';
import { startApiServer } from '../harness/kubernetes/api-server.ts';
import { hasHelm, helmTemplateAt } from '../harness/kubernetes/helm.ts';

it.runIf(hasHelm)(
  'Helm refuses the CSI provider in a namespace that would reject its pods',
  async () => {
    await using cluster = await startApiServer();
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    cluster.put('/api/v1/namespaces/strongroom', { metadata: { labels } });
    const render = (values: string) =>
      helmTemplateAt(cluster, 'deploy/kubernetes/secrets-chart', values);
    await expect(render('csi.enabled=true')).rejects.toThrow(/"restricted" .* set csi.namespace/);
    const objects = await render('csi.enabled=true,csi.namespace=kube-system');
    expect(objects).toContain('namespace: kube-system');
  },
);
