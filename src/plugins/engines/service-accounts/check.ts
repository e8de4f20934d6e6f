import { invalidRequest } from '../../../lib/index.ts';
import { ofPod } from '../../../outbound/egress/index.ts';
import { defineOperation, type Operation, revision } from '../../../vault/index.ts';
import { mountField } from '../common-fields.ts';

const HOST = 'KUBERNETES_SERVICE_HOST';
const FILES = ['token', 'ca.crt'] as const;

/**
 * Lets clients check whether they need a configuration. The leader connects to clusters, so it is the node that has to
 * run in a pod.
 */
export function checkEnvironment(): Operation {
  return defineOperation({
    name: 'serviceaccount.check',
    summary: "Checks that the vault runs in a pod, and can use the pod's own account",
    pathTemplate: '{mount}/check',
    capability: 'read',
    engine: 'serviceaccount',
    request: { mount: mountField },
    response: { revision },
    run: {
      kind: 'procedure',
      async handle({ mount }) {
        mount.egress.requireIdentity('kubernetes', { instead: 'service_account_jwt' });
        const fault = await faultOfPod(process.env);
        if (fault !== undefined) throw invalidRequest(fault);
        return {};
      },
    },
  });
}

/**
 * Returns why the node can't use its pod's service account, if it can't.
 * @param folder the files of that service account; default: where Kubernetes mounts them.
 */
export async function faultOfPod(
  env: Readonly<Record<string, string | undefined>>,
  folder?: string,
): Promise<string | undefined> {
  // The message has Vault's wording, because its clients look for it.
  if (!env[HOST]) return `Missing environment variables: ${HOST}`;
  const found = await Promise.all(FILES.map((file) => ofPod(file, folder)));
  const missing = FILES.filter((_, at) => !found[at]);
  if (missing.length === 0) return undefined;
  return `Missing files of the pod's service account: ${missing.join(', ')}`;
}
