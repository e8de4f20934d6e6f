import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { Refusal } from './object-store.ts';
import { withAdded } from './patches.ts';
import type { Thing } from './places.ts';

/**
 * Calls the webhooks for new pods.
 * @returns the changed pod, and their warnings.
 */
export async function admitted(
  pod: Thing,
  namespace: string,
  hooks: readonly Thing[],
  /** Local ports of the cluster's Services, by "namespace/name". */
  services: ReadonlyMap<string, number>,
): Promise<{ readonly pod: Thing; readonly warnings: readonly string[] }> {
  const warnings: string[] = [];
  let object = pod;
  for (const hook of hooks) {
    const { clientConfig, namespaceSelector, name } = hook;
    const isLeftOut = namespaceSelector?.matchExpressions?.some(
      ({ operator, values }: Thing) => operator === 'NotIn' && values.includes(namespace),
    );
    if (isLeftOut === true) continue;
    const asked = { uid: 'asked', operation: 'CREATE', namespace, object };
    const answer = await ask(clientConfig, services, asked).catch((error: Error) => {
      const why = `failed calling webhook "${name}": ${error.message}`;
      throw new Refusal(500, 'InternalError', `Internal error occurred: ${why}`);
    });
    const { allowed, status, patch, warnings: doubts = [] } = answer.response;
    if (!allowed) {
      const why = `admission webhook "${name}" denied the request: ${status?.message}`;
      throw new Refusal(status?.code ?? 403, 'Forbidden', why);
    }
    warnings.push(...doubts);
    if (patch !== undefined)
      object = withAdded(object, JSON.parse(Buffer.from(patch, 'base64').toString('utf8')));
  }
  return { pod: object, warnings };
}

function ask(clientConfig: Thing, services: ReadonlyMap<string, number>, asked: Thing) {
  const { service, caBundle = '' } = clientConfig;
  const port = services.get(`${service.namespace}/${service.name}`);
  if (port === undefined) throw new Refusal(500, 'InternalError', 'no endpoints available');
  const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request: asked };
  const askTrusting = (ca: string) =>
    new Promise<Thing>((resolve, reject) => {
      const options = {
        host: '127.0.0.1',
        port,
        path: `${service.path}?timeout=10s`,
        method: 'POST',
        // The certificate is for its name within the cluster.
        servername: `${service.name}.${service.namespace}.svc`,
        ca,
        agent: false,
      } as const;
      request(options, (response) => void json(response).then(resolve, reject))
        .on('error', reject)
        .end(JSON.stringify(review));
    });
  // Go tries every certificate of a bundle. OpenSSL would try only the first one with the issuer's name.
  const bundle = Buffer.from(caBundle, 'base64')
    .toString()
    .split(/(?=-----BEGIN)/);
  return Promise.any(bundle.map(askTrusting)).catch(({ errors }: AggregateError) =>
    Promise.reject(errors[0]),
  );
}
