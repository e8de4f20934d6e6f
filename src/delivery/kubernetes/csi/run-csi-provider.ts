import { once } from 'node:events';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { dirname } from 'node:path';
import { pipeline } from 'node:stream';
import { status as codes, Server, ServerCredentials } from '@grpc/grpc-js';
import { programVersion, StrongroomError } from '../../../lib/index.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import type { KubernetesObject } from '../api/kubernetes-object.ts';
import { ObjectWatch } from '../api/object-watch.ts';
import { readMountRequest, writeMountResponse, writeVersionResponse } from './messages.ts';
import { PodVolumes, type PodVolumesOptions } from './pod-volumes.ts';
import { withValidAuthority } from './valid-authority.ts';

export interface CsiProviderOptions extends PodVolumesOptions {
  readonly api: KubernetesApi;
  /** Path at which the driver expects the socket. The file name is that of the provider in SecretProviderClasses. */
  readonly socket: string;
  /** Name of this machine in the cluster. */
  readonly node: string;
}

/** The largest response that the driver accepts. */
const RESPONSE_BYTES_MAX = 4 * 1024 * 1024;

/** Provides the files of volumes to the Secrets Store CSI driver until the signal fires. */
export async function runCsiProvider(
  options: CsiProviderOptions,
  signal: AbortSignal,
): Promise<void> {
  const { socket, node, log } = options;
  await using volumes = new PodVolumes(options);
  const pods = new ObjectWatch<KubernetesObject>(
    { path: '/api/v1/pods', fieldSelector: `spec.nodeName=${node}` },
    { ...options, onFailure: ({ message }) => log.warn({ error: message }, 'The watch has ended') },
    ({ metadata: { uid = '' } }, isGone) => {
      if (isGone) volumes.forget(uid);
    },
  );
  const server = providerServer(volumes, options);
  // gRPC gets a socket of its own, because Node's HTTP/2 can crash if it is closed over a stream in JavaScript.
  const folder = await mkdtemp(`${dirname(socket)}/.`);
  const [inner, outer] = [`${folder}/a`, `${folder}/b`];
  await new Promise<void>((resolve, reject) =>
    server.bindAsync(`unix:${inner}`, ServerCredentials.createInsecure(), (error) =>
      error === null ? resolve() : reject(error),
    ),
  );
  // After a failure, both connections are closed, and the driver connects again.
  const listener = createServer((driver) =>
    pipeline(driver, withValidAuthority, connect(inner), driver, () => driver.destroy()),
  );
  // Node removes the path that it has bound when it stops. By then, the socket may be that of the next provider.
  await once(listener.listen(outer), 'listening');
  await rename(outer, socket);
  log.info({ socket }, 'Waiting for the driver');
  await pods.run(signal);
  listener.close();
  await new Promise<void>((resolve) => server.tryShutdown(() => resolve()));
  await rm(folder, { recursive: true, force: true });
}

function providerServer(volumes: PodVolumes, { log }: CsiProviderOptions): Server {
  const server = new Server({ 'grpc.max_receive_message_length': RESPONSE_BYTES_MAX });
  const bytes = {
    requestStream: false,
    responseStream: false,
    requestSerialize: (value: Buffer) => value,
    requestDeserialize: (value: Buffer) => value,
    responseSerialize: (value: Uint8Array) => Buffer.from(value),
    responseDeserialize: (value: Buffer) => value,
  } as const;
  type Answer = (error: object | null, value?: Uint8Array) => void;
  type Call = { readonly request: Buffer };
  const path = '/v1alpha1.CSIDriverProvider/';
  server.addService(
    {
      version: { path: `${path}Version`, ...bytes },
      mount: { path: `${path}Mount`, ...bytes },
    },
    {
      version: (_: Call, answer: Answer) => answer(null, writeVersionResponse(programVersion())),
      mount: (request: Call, answer: Answer) => {
        mounted(volumes, request.request).then(
          (response) => answer(null, response),
          (error: Error) => {
            const isKnown = error instanceof StrongroomError;
            log.warn({ error: isKnown ? error.message : String(error) }, 'Cannot mount a volume');
            // The kubelet shows this message in the events of the pod.
            const details = isKnown
              ? error.message
              : 'Cannot mount the secrets: see the log of the provider';
            answer({ code: codes.FAILED_PRECONDITION, details });
          },
        );
      },
    },
  );
  return server;
}

async function mounted(volumes: PodVolumes, request: Buffer): Promise<Uint8Array> {
  const response = writeMountResponse(await volumes.mount(readMountRequest(request)));
  if (response.length <= RESPONSE_BYTES_MAX) return response;
  throw new StrongroomError('request.too-large', 'The files of one volume exceed 4 MiB');
}
