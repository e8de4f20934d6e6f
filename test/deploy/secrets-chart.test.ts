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

  it('names a CA file only if there is a CA, because an empty file is refused', () => {
    const without = renderedChart({
      ...values,
      vault: { ...values.vault, ca: '' },
      csi: { ...values.csi, enabled: true },
    });
    expect(JSON.stringify(without)).not.toContain('STRONGROOM_CACERT');
    expect(JSON.stringify(all).match(/STRONGROOM_CACERT/g)).toHaveLength(3);
  });

  it('puts all namespaced objects into the namespace of the release', () => {
    const wrong = all.filter(({ kind, metadata }) => {
      const isNamespaced = builtInKinds.find((one) => one.kind === kind)?.isNamespaced === true;
      return metadata.namespace !== (isNamespaced ? chartNamespace : undefined);
    });
    expect(wrong).toEqual([]);
  });

  it('changes a workload for every value, so that each takes effect on an upgrade', () => {
    const before = { ...values, csi: { ...values.csi, enabled: true } };
    const workloadsOf = (from: Thing) => renderedChart(from).filter(({ spec }) => spec?.template);
    const workloads = workloadsOf(before);
    for (const [name, changed] of variantsOf(before))
      expect([name, workloadsOf(changed)]).not.toEqual([name, workloads]);
    // All three programs read these at their start.
    const imagePullSecrets = [{ name: 'registry' }];
    for (const change of [{ vault: { ...values.vault, ca } }, { imagePullSecrets }])
      for (const [at, { spec }] of workloadsOf({ ...before, ...change }).entries())
        expect(spec.template).not.toEqual(workloads[at].spec.template);
  });

  it('lets a drain evict one controller and one injector at a time', () => {
    for (const name of ['strongroom-controller', 'strongroom-injector']) {
      const { selector } = of('Deployment', name).spec;
      expect(of('PodDisruptionBudget', name).spec).toMatchObject({ maxUnavailable: 1, selector });
    }
  });

  it('puts the CSI provider with all that it needs into a namespace of its own', () => {
    const csi = { ...values.csi, enabled: true, namespace: 'kube-system' };
    const objects = renderedChart({ ...values, csi });
    const moved = objects.filter(({ metadata }) => metadata.namespace === csi.namespace);
    expect(moved.map(({ kind }) => kind)).toEqual(['ConfigMap', 'ServiceAccount', 'DaemonSet']);
    expect(objects.flatMap(({ subjects }) => subjects ?? [])).toContainEqual({
      kind: 'ServiceAccount',
      name: 'strongroom-csi-provider',
      namespace: csi.namespace,
    });
  });

  it('accepts the values of version 0.1, as `helm upgrade --reuse-values` passes them', () => {
    const { imagePullSecrets: _, ...old } = values;
    const { socket, pods } = values.csi;
    const vault = { ...values.vault, ca };
    expect(renderedChart({ ...old, vault, csi: { enabled: true, socket, pods } })).toEqual(all);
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

/** The values with one of them changed, for each of them. */
function variantsOf(value: Thing): readonly (readonly [name: string, changed: Thing])[] {
  if (typeof value === 'boolean') return [['', !value]];
  if (typeof value === 'number') return [['', value + 1]];
  if (typeof value === 'string') return [['', `${value}x`]];
  if (Array.isArray(value)) return [['', [...value, { name: 'x' }]]];
  return Object.keys(value).flatMap((key) =>
    variantsOf(value[key]).map(
      ([name, inner]) => [`.${key}${name}`, { ...value, [key]: inner }] as const,
    ),
  );
}
