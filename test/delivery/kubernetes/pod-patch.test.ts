import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readAgentConfig } from '../../../src/delivery/index.ts';
import { type Pod, podPatch } from '../../../src/delivery/kubernetes/index.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';

const settings = {
  image: 'strongroom:1',
  addresses: ['https://vault-1:8200', 'https://vault-2:8200'],
  ca: 'PEM',
};
const P = 'vault.hashicorp.com/';
const pod = (annotations: Record<string, string>, more: object = {}): Pod => ({
  metadata: { annotations },
  spec: { containers: [{ name: 'app' }, { name: 'log' }], ...more },
});
const wanting = {
  [`${P}agent-inject`]: 'true',
  [`${P}role`]: 'shop',
  [`${P}agent-inject-secret-DB`]: 'secret/data/shop/db',
};
interface Patched {
  readonly annotations: Record<string, string>;
  readonly spec: Record<string, ReturnType<typeof JSON.parse>>;
}
function patched(from: Pod): Patched {
  const result: Record<string, unknown> = {};
  for (const { path, value } of podPatch(from, settings)?.patch ?? [])
    result[String(path).split('/').at(-1) ?? ''] = value;
  return { annotations: result['annotations'] as Record<string, string>, spec: result };
}
const configOf = ({ annotations }: Patched) =>
  JSON.parse(annotations['secrets.strongroom/agent-config'] ?? '');

it('pods that request nothing or already have an agent are left alone', () => {
  expect(podPatch(pod({}), settings)).toBeUndefined();
  expect(podPatch(pod({ [`${P}agent-inject`]: 'false' }), settings)).toBeUndefined();
  const done = { ...wanting, [`${P}agent-inject-status`]: 'injected' };
  expect(podPatch(pod(done), settings)).toBeUndefined();
});

it("a pod's annotation chooses the consistency of its agent", () => {
  const chosen = (level: string) => patched(pod({ ...wanting, [`${P}consistency`]: level }));
  expect(configOf(chosen('bounded:5000')).vault.consistency).toBe('bounded:5000');
  expect(configOf(patched(pod(wanting))).vault).not.toHaveProperty('consistency');
  expect(() => chosen('soon')).toThrow('Invalid consistency');
});

it('a pod gets one agent, which starts before the other containers and keeps running', () => {
  const { spec, annotations } = patched(pod(wanting, { initContainers: [{ name: 'migrate' }] }));
  expect(spec['initContainers'].map(({ name }: { name: string }) => name)).toEqual([
    'migrate',
    'strongroom-agent',
  ]);
  const [, agent] = spec['initContainers'];
  expect(agent).toMatchObject({ restartPolicy: 'Always', image: 'strongroom:1' });
  expect(agent.startupProbe.exec.command[0]).toBe('test');
  for (const { volumeMounts } of spec['containers'])
    expect(volumeMounts).toEqual([
      { name: 'strongroom-agent-secrets-0', mountPath: '/vault/secrets' },
    ]);
  const names = new Set(spec['volumes'].map(({ name }: { name: string }) => name));
  for (const { name } of agent.volumeMounts) expect(names).toContain(name);
  expect(annotations[`${P}agent-inject-status`]).toBe('injected');
});

it("the agent's configuration follows the annotations", () => {
  const config = configOf(
    patched(
      pod({
        ...wanting,
        [`${P}auth-path`]: 'auth/other',
        [`${P}agent-inject-template-DB`]: '{{ with secret "a" }}x{{ end }}',
        [`${P}agent-inject-command-DB`]: 'kill -HUP 1',
        [`${P}agent-inject-perms-DB`]: '0400',
        [`${P}agent-run-as-user`]: '1000',
        [`${P}agent-inject-secret-plain.txt`]: 'kv/plain',
        [`${P}secret-volume-path-plain.txt`]: '/etc/plain',
      }),
    ),
  );
  expect(config.vault).toEqual({
    address: 'https://vault-1:8200,https://vault-2:8200',
    ca_cert: '/strongroom/config/ca.pem',
  });
  expect(config.auth ?? config.auto_auth.method).toMatchObject({
    mount_path: 'auth/other',
    config: { role: 'shop' },
  });
  expect(config.template).toMatchObject([
    { destination: '/vault/secrets/db', perms: '0400', command: 'kill -HUP 1' },
    { destination: '/etc/plain/plain.txt', perms: '0644' },
  ]);
});

it('files without a template are written as JSON if the pod requests that', () => {
  const json = { ...wanting, [`${P}agent-inject-default-template`]: 'json' };
  expect(configOf(patched(pod(json))).template[0].contents).toContain('.Data | toJSON');
});

it.each([
  ['agent-inject-default-template', 'yaml', 'write "map" or "json"'],
  ['agent-inject-perms-DB', 'rw', 'write a file mode'],
  ['agent-metrics-port', '80', 'from 1024 to 65535'],
  ['agent-configmap', 'my-config', 'custom configurations are not supported'],
  ['agent-inject-template-DB', '{{ with secret "a" }}x', 'agent-inject-template-DB: '],
  ['agent-inject-template-DB', '{{ nothing "a" }}', 'nothing'],
])('a pod with %s: %s is refused, because it would lack its secrets', (name, value, why) => {
  expect(() => podPatch(pod({ ...wanting, [`${P}${name}`]: value }), settings)).toThrow(why);
});

it('a job that needs its secrets once gets an agent that exits', () => {
  const { spec } = patched(pod({ ...wanting, [`${P}agent-pre-populate-only`]: 'true' }));
  const [agent] = spec['initContainers'];
  expect(agent.restartPolicy).toBeUndefined();
  expect(agent.startupProbe).toBeUndefined();
});

it('the agent gets the named resource amounts, and no defaults that might conflict', () => {
  const resourcesWith = (annotations: Record<string, string>) =>
    patched(pod({ ...wanting, ...annotations })).spec['initContainers'][0].resources;
  expect(resourcesWith({ [`${P}agent-requests-mem`]: '256Mi' })).toEqual({
    limits: {},
    requests: { cpu: '10m', memory: '256Mi' },
  });
  expect(resourcesWith({ [`${P}agent-limits-cpu`]: '5m' })).toEqual({
    limits: { cpu: '5m', memory: '128Mi' },
    requests: { memory: '64Mi' },
  });
});

it('a pod that mounts something else at the path of the secrets is refused', () => {
  const volumeMounts = [{ name: 'own', mountPath: '/vault/secrets' }];
  const taken = pod(wanting, { containers: [{ name: 'app', volumeMounts }] });
  expect(() => podPatch(taken, settings)).toThrow('"app" already has a volume');
  expect(patched(pod({ ...wanting, [`${P}secret-volume-path`]: '/x' })).spec).toBeDefined();
});

it('settings without an effect give a warning, and unsupported ones are refused', () => {
  const { warnings } = podPatch(pod({ ...wanting, [`${P}agent-imagine`]: 'x' }), settings) ?? {};
  expect(warnings).toEqual([expect.stringContaining('agent-imagine has no effect')]);
  expect(() => podPatch(pod({ [`${P}agent-inject`]: 'true' }), settings)).toThrow('role');
  expect(() => podPatch(pod({ [`${P}agent-inject`]: 'perhaps' }), settings)).toThrow('"true"');
});

it.each([
  ['agent-inject-container', 'agent-inject-containers'],
  ['agent-inject-perm-DB', 'agent-inject-perms'],
  ['agent-inject-secrets-other', 'agent-inject-secret'],
  ['namepsace', 'namespace'],
])('the misspelt annotation %s is refused', (name, meant) => {
  const misspelt = pod({ ...wanting, [`${P}${name}`]: 'app' });
  expect(() => podPatch(misspelt, settings)).toThrow(`Did you mean ${meant}?`);
});

it.each(['agent-inject-perms-db', 'agent-inject-command-other', 'secret-volume-path-other'])(
  'the annotation %s is refused, because no such file is requested',
  (name) => {
    const stray = pod({ ...wanting, [`${P}${name}`]: '0400' });
    expect(() => podPatch(stray, settings)).toThrow('no secret or template has the name');
  },
);

it.each(['0400', '0440'])('a pod with the mode %s and an unknown user gets a warning', (mode) => {
  const annotations = { ...wanting, [`${P}agent-inject-perms-DB`]: mode };
  expect(podPatch(pod(annotations), settings)?.warnings).toEqual([
    expect.stringContaining('set securityContext.runAsUser'),
  ]);
  const known = pod(annotations, { securityContext: { runAsUser: 1000 } });
  expect(podPatch(known, settings)?.warnings).toEqual([]);
});

it('a private file belongs to a container that gets it, or the pod is refused', () => {
  const ownerOf = (mode: string, more: object, annotations: object = {}) => {
    const from = pod({ ...wanting, [`${P}agent-inject-perms-DB`]: mode, ...annotations }, more);
    return patched(from).spec['initContainers'][0].securityContext.runAsUser;
  };
  const as = (name: string, runAsUser: number) => ({ name, securityContext: { runAsUser } });
  const containers = [as('proxy', 1337), as('app', 1000)];
  expect(ownerOf('0400', { securityContext: { runAsUser: 1000 } })).toBe(1000);
  expect(ownerOf('0400', { containers }, { [`${P}agent-inject-containers`]: 'app' })).toBe(1000);
  expect(ownerOf('0440', { securityContext: { fsGroup: 2000 } })).toBeUndefined();
  expect(ownerOf('0444', {})).toBeUndefined();
  const other = { [`${P}agent-run-as-user`]: '100' };
  expect(ownerOf('0400', { containers: [as('app', 0)] }, other)).toBe(100);
  expect(() => ownerOf('0400', { containers }, other)).toThrow('the agent runs as another user');
});

it('the agent serves its metrics, and nothing else, on the port that the pod names', () => {
  const result = patched(pod({ ...wanting, [`${P}agent-metrics-port`]: '9102' }));
  const file = join(temporaryFolder(), 'agent.json');
  writeFileSync(file, JSON.stringify({ ...configOf(result), vault: {} }));
  const { config, faults } = readAgentConfig([file], {}, {});
  expect(faults).toEqual([]);
  expect(config.listeners).toMatchObject([{ address: '0.0.0.0:9102', isMetricsOnly: true }]);
  expect(result.spec['initContainers'][0].ports).toMatchObject([{ containerPort: 9102 }]);
});
