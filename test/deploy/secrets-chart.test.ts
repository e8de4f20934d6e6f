import { describe, expect, it } from 'vitest';
import {
  chartNamespace,
  renderedChart,
  chartValues as values,
} from '../harness/kubernetes/chart.ts';
import { builtInKinds, type Thing } from '../harness/kubernetes/places.ts';

const ca = '-----BEGIN CERTIFICATE-----\nMII=\n-----END CERTIFICATE-----\n';
const all = renderedChart({
  ...values,
  vault: { ...values.vault, ca },
  csi: { ...values.csi, enabled: true },
});
const of = (kind: string, name: string) =>
  all.find((one) => one.kind === kind && one.metadata.name === name);

describe('the chart that brings secrets to pods', () => {
  it('has everything that its parts name', () => {
    const workloads = all.filter(({ kind }) => kind === 'Deployment' || kind === 'DaemonSet');
    expect(workloads).toHaveLength(3);
    for (const { spec } of workloads) {
      const pod = spec.template.spec;
      expect(of('ServiceAccount', pod.serviceAccountName)).toBeDefined();
      expect(of('ClusterRoleBinding', pod.serviceAccountName)).toBeDefined();
      const given = pod.volumes.flatMap(({ configMap }: Thing) => configMap ?? []);
      for (const { name } of given) expect(of('ConfigMap', name)?.data).toEqual({ 'ca.pem': ca });
      const volumes = pod.volumes.map(({ name }: Thing) => name);
      for (const { name } of pod.containers[0].volumeMounts) expect(volumes).toContain(name);
    }
  });

  it('puts all namespaced objects into the namespace of the release', () => {
    const wrong = all.filter(({ kind, metadata }) => {
      const isNamespaced = builtInKinds.find((one) => one.kind === kind)?.isNamespaced === true;
      return metadata.namespace !== (isNamespaced ? chartNamespace : undefined);
    });
    expect(wrong).toEqual([]);
  });

  it('leaves out what is switched off', () => {
    const off = { enabled: false };
    const least = renderedChart({ ...values, controller: off, injector: off, csi: off });
    const names = new Set(least.map(({ metadata }) => metadata.name));
    expect([...names]).toEqual(['strongroom-secrets', 'strongroom-reviewer']);
  });

  it('blocks no pod that the injector itself needs', () => {
    const [hook] = of('MutatingWebhookConfiguration', 'strongroom-injector').webhooks;
    expect(hook.failurePolicy).toBe('Fail');
    const [rule] = hook.namespaceSelector.matchExpressions;
    expect(rule).toMatchObject({
      operator: 'NotIn',
      values: expect.arrayContaining([chartNamespace]),
    });
  });
});
