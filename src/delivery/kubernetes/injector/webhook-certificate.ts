import { X509Certificate } from 'node:crypto';
import { createServiceCertificate } from '../../../formats/x509/index.ts';
import { type Clock, hasCode, type Payload, type Random } from '../../../lib/index.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';

export interface WebhookService {
  readonly namespace: string;
  /** Name of the Service, of the Secret with its certificate, and of the MutatingWebhookConfiguration. */
  readonly name: string;
}

export interface WebhookIdentity {
  readonly certificate: string;
  readonly privateKey: string;
  /** The certificate that this one replaced, which another replica may still serve; empty if there is none. */
  readonly previous: string;
}

interface StoredIdentity extends WebhookIdentity {
  readonly isGood: boolean;
  readonly version: string;
}

interface CertificatePorts {
  readonly api: Pick<KubernetesApi, 'request'>;
  readonly clock: Clock;
  readonly random: Random;
}

const DAYS = 365;
/** The certificate is replaced when less time is left. */
const LEFT_MS = 120 * 86_400_000;
const PREVIOUS = 'previous.crt';
const WEBHOOK = 'pods.secrets.strongroom';

/**
 * The certificate by which the API server recognizes the webhook. It is created here, shared by all replicas, replaced
 * long before it expires, and registered with the API server.
 */
export async function webhookIdentity(
  service: WebhookService,
  ports: CertificatePorts,
): Promise<WebhookIdentity> {
  const stored = await storedIdentity(service, ports);
  const identity = stored?.isGood === true ? stored : await renewed(service, ports, stored);
  const caBundle = base64(`${identity.certificate}\n${identity.previous}`);
  // The API server stores nothing if this changes nothing.
  await ports.api.request('Cannot register the certificate with the API server', {
    method: 'PATCH',
    patch: 'apply',
    path: `/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations/${service.name}`,
    query: { fieldManager: 'strongroom', force: 'true' },
    body: {
      apiVersion: 'admissionregistration.k8s.io/v1',
      kind: 'MutatingWebhookConfiguration',
      metadata: { name: service.name },
      webhooks: [{ name: WEBHOOK, clientConfig: { caBundle } }],
    },
  });
  return identity;
}

async function storedIdentity(
  { namespace, name }: WebhookService,
  { api, clock }: CertificatePorts,
): Promise<StoredIdentity | undefined> {
  const path = `/api/v1/namespaces/${namespace}/secrets/${name}`;
  try {
    const found = await api.request('Cannot read the certificate', { method: 'GET', path });
    const data = found['data'] as Readonly<Record<string, string>>;
    const text = (key: string) => Buffer.from(data[key] ?? '', 'base64').toString('utf8');
    const [certificate, privateKey] = [text('tls.crt'), text('tls.key')];
    const endsAtMs = Date.parse(new X509Certificate(certificate).validTo);
    const { resourceVersion = '' } = found['metadata'] as { readonly resourceVersion?: string };
    const isGood = endsAtMs - clock.wallMs() > LEFT_MS;
    return { certificate, privateKey, previous: text(PREVIOUS), isGood, version: resourceVersion };
  } catch (error) {
    if (hasCode(error, 'kubeapi.refused') && error.details['status'] === 404) return undefined;
    throw error;
  }
}

/** Creates a new certificate. If several replicas do so at the same time, all use the first. */
async function renewed(
  service: WebhookService,
  ports: CertificatePorts,
  stored: StoredIdentity | undefined,
): Promise<WebhookIdentity> {
  const { version: resourceVersion, certificate: previous = '' } = stored ?? {};
  const { namespace, name } = service;
  const names = [`${name}.${namespace}.svc`, `${name}.${namespace}.svc.cluster.local`];
  const made = await createServiceCertificate({ names, days: DAYS, ...ports });
  const list = `/api/v1/namespaces/${namespace}/secrets`;
  const body: Payload = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name, namespace, ...(resourceVersion === undefined ? {} : { resourceVersion }) },
    type: 'kubernetes.io/tls',
    data: {
      'tls.crt': base64(made.certificatePem),
      'tls.key': base64(made.privateKeyPem),
      [PREVIOUS]: base64(previous),
    },
  };
  try {
    await ports.api.request('Cannot store the certificate', {
      method: resourceVersion === undefined ? 'POST' : 'PUT',
      path: resourceVersion === undefined ? list : `${list}/${name}`,
      body,
    });
  } catch (error) {
    if (!hasCode(error, 'kubeapi.conflict')) throw error;
    const others = await storedIdentity(service, ports);
    if (others !== undefined) return others;
    throw error;
  }
  return { certificate: made.certificatePem, privateKey: made.privateKeyPem, previous };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
