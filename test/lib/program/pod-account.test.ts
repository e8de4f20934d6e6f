import { expect, test } from 'vitest';
import { podApiServer } from '../../../src/lib/index.ts';

test('the API server of a pod is where its environment says, also on another port', () => {
  const host = { KUBERNETES_SERVICE_HOST: '10.96.0.1', KUBERNETES_SERVICE_PORT_HTTPS: '443' };
  expect(podApiServer({ ...host, KUBERNETES_SERVICE_PORT: '443' })).toBe('https://10.96.0.1:443');
  // As pods of Talos and Cilium have it, which reach the API server through a proxy of their machine.
  const local = { ...host, KUBERNETES_SERVICE_HOST: 'localhost', KUBERNETES_SERVICE_PORT: '7445' };
  expect(podApiServer(local)).toBe('https://localhost:7445');
  expect(podApiServer({ KUBERNETES_SERVICE_HOST: 'fd00::1' })).toBe('https://[fd00::1]:443');
  expect(podApiServer({})).toBeUndefined();
});
