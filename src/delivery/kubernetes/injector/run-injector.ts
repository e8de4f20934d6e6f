import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import {
  type Clock,
  type Payload,
  type Random,
  readBody,
  StrongroomError,
  sleep,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import { type InjectorSettings, type Pod, podPatch } from './pod-patch.ts';
import { type WebhookService, webhookIdentity } from './webhook-certificate.ts';

export interface InjectorOptions {
  readonly api: KubernetesApi;
  readonly settings: InjectorSettings;
  readonly service: WebhookService;
  readonly listen: { readonly host: string; readonly port: number };
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Called with the port on which it listens. */
  readonly onListening?: (port: number) => void;
}

/** Limit for an admission request, above the maximum size of an object in a cluster. */
const BODY_BYTES_MAX = 8 * 1024 * 1024;
/** Pods with our annotations can't start while the registration is missing. */
const LOOK_MS = 5_000;

/** Adds an agent to new pods until the signal fires. */
export async function runInjector(options: InjectorOptions, signal: AbortSignal): Promise<void> {
  const { service, listen, log } = options;
  const { certificate: cert, privateKey: key } = await webhookIdentity(service, options);
  const server = createServer({ cert, key, minVersion: 'TLSv1.2' }, (request, response) => {
    answer(request, response, options).catch((error: unknown) => {
      log.error({ error: String(error) }, 'Cannot respond to the API server');
      response.destroy();
    });
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(listen.port, listen.host, resolve);
  });
  const address = server.address();
  if (typeof address === 'object' && address !== null) options.onListening?.(address.port);
  log.info({}, 'Waiting for pods');
  await keepTrusted(server, cert, options, signal);
  server.closeAllConnections();
  await new Promise((resolve) => server.close(resolve));
}

/** Renews the certificate in time, and registers it again if somebody has replaced the webhook's configuration. */
async function keepTrusted(
  server: Server,
  first: string,
  options: InjectorOptions,
  signal: AbortSignal,
): Promise<void> {
  const { service, clock, log } = options;
  let served = first;
  let registered = first;
  let failure = '';
  for (;;) {
    await sleep(clock, LOOK_MS, signal);
    if (signal.aborted) return;
    try {
      const { certificate: cert, privateKey: key } = await webhookIdentity(service, options);
      // A new certificate is served one look later, when every API server has loaded its registration.
      if (cert !== served && cert === registered) {
        server.setSecureContext({ cert, key, minVersion: 'TLSv1.2' });
        served = cert;
      }
      registered = cert;
      failure = '';
    } catch (error) {
      if (!(error instanceof StrongroomError)) throw error;
      if (error.message !== failure)
        log.warn(
          { error: error.message },
          'Cannot renew or register the certificate of the webhook',
        );
      failure = error.message;
    }
  }
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  { settings, log }: InjectorOptions,
): Promise<void> {
  if (request.method === 'GET') {
    response.writeHead(200).end('ok');
    return;
  }
  const review = await reviewIn(request);
  if (review === undefined) {
    response.writeHead(400).end('The body must be an AdmissionReview');
    return;
  }
  response.writeHead(200, { 'content-type': 'application/json' });
  response.end(
    JSON.stringify({
      apiVersion: 'admission.k8s.io/v1',
      kind: 'AdmissionReview',
      response: { uid: review.uid, ...verdictOn(review.object, settings, log) },
    }),
  );
}

/** Rejects a pod whose settings can't be applied, because it would run without its secrets. */
function verdictOn(pod: Pod, settings: InjectorSettings, log: Logger): Payload {
  try {
    const found = podPatch(pod, settings);
    if (found === undefined) return { allowed: true };
    return {
      allowed: true,
      patchType: 'JSONPatch',
      patch: Buffer.from(JSON.stringify(found.patch)).toString('base64'),
      ...(found.warnings.length === 0 ? {} : { warnings: found.warnings }),
    };
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    log.warn({ error: error.message }, 'Rejected a pod');
    return { allowed: false, status: { code: 400, message: error.message } };
  }
}

async function reviewIn(
  request: IncomingMessage,
): Promise<{ readonly uid: string; readonly object: Pod } | undefined> {
  const body = await readBody(request, BODY_BYTES_MAX, { drainsRest: true });
  if (body === undefined) return undefined;
  try {
    const { request: admission } = JSON.parse(body.toString('utf8'));
    return typeof admission?.uid === 'string' && typeof admission.object === 'object'
      ? admission
      : undefined;
  } catch {
    return undefined;
  }
}
