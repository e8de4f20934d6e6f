import { programVersion, StrongroomError } from '../../../lib/index.ts';
import type { KubernetesApi } from '../api/kubernetes-api.ts';
import type { KubernetesObject } from '../api/kubernetes-object.ts';
import { ObjectWatch } from '../api/object-watch.ts';
import { MESSAGE_BYTES_MAX, serveGrpc } from '../serve-grpc.ts';
import { readMountRequest, writeMountResponse, writeVersionResponse } from './messages.ts';
import { PodVolumes, type PodVolumesOptions } from './pod-volumes.ts';

export interface CsiProviderOptions extends PodVolumesOptions {
  readonly api: KubernetesApi;
  /** Path at which the driver expects the socket. The file name is that of the provider in SecretProviderClasses. */
  readonly socket: string;
  /** Name of this machine in the cluster. */
  readonly node: string;
}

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
  await using _ = await serveGrpc(socket, 'v1alpha1.CSIDriverProvider', {
    Version: async () => writeVersionResponse(programVersion()),
    Mount: (request) =>
      mounted(volumes, request).catch((error: unknown) => {
        const isKnown = error instanceof StrongroomError;
        log.warn({ error: isKnown ? error.message : String(error) }, 'Cannot mount a volume');
        // The kubelet shows this message in the events of the pod.
        throw isKnown ? error : new Error('Cannot mount the secrets: see the log of the provider');
      }),
  });
  log.info({ socket }, 'Waiting for the driver');
  await pods.run(signal);
}

async function mounted(volumes: PodVolumes, request: Buffer): Promise<Uint8Array> {
  const response = writeMountResponse(await volumes.mount(readMountRequest(request)));
  // The driver accepts no larger response.
  if (response.length <= MESSAGE_BYTES_MAX) return response;
  throw new StrongroomError('request.too-large', 'The files of one volume exceed 4 MiB');
}
