import {
  encodeFields,
  errorMessage,
  ProtoFields,
  Semaphore,
  StrongroomError,
} from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { type GrpcMethod, serveGrpc } from '../index.ts';
import { KmsKey } from './kms-key.ts';
import { type TransitOptions, TransitSession } from './transit-session.ts';

/** Fewer than the session has sockets, so that Status and renewals never queue behind a starting API server. */
const CALLS_AT_ONCE = 16;
const CALLS_WAITING_MAX = 10_000;

/** Serves Kubernetes' KMS v2 protocol until the signal fires. It starts even if the vault is unreachable. */
export async function runKmsProvider(
  options: TransitOptions & { readonly socket: string },
  signal: AbortSignal,
): Promise<void> {
  const { socket, log } = options;
  await using transit = new TransitSession(options);
  const key = new KmsKey(transit, `${socket}.key-id`, log);
  await using _ = await serveGrpc(socket, 'v2.KeyManagementService', methodsOf(key, log));
  log.info({ socket }, 'Waiting for the API server');
  await transit.run(signal);
}

/** The numbers of the fields are those of `apis/v2/api.proto` in k8s.io/kms. */
function methodsOf(key: KmsKey, log: Logger): Record<string, GrpcMethod> {
  const slots = new Semaphore(CALLS_AT_ONCE, undefined, {
    waitingMax: CALLS_WAITING_MAX,
    full: () =>
      new StrongroomError('request.overloaded', 'Too many calls are waiting for the vault'),
  });
  const queued =
    (method: (request: Buffer) => Promise<Buffer>): GrpcMethod =>
    (request, signal) =>
      slots
        .use(signal, () => method(request))
        .catch((error: unknown) => {
          // The API server logs the same uid.
          const uid = fieldOf(request, 2).toString('utf8', 0, 64);
          log.warn({ uid, error: errorMessage(error) }, 'A call of the API server failed');
          throw error;
        });
  return {
    async Status() {
      try {
        return messageOf('v2', 'ok', await key.check());
      } catch (error) {
        log.error({ error: errorMessage(error) }, 'The key is not usable');
        // The response has no id, because the API server would continue to write with it.
        return messageOf('v2', errorMessage(error));
      }
    },
    Encrypt: queued(async (request) => {
      const { ciphertext, id } = await key.encrypt(fieldOf(request, 1));
      return messageOf(ciphertext, id);
    }),
    Decrypt: queued(async (request) => {
      const ciphertext = fieldOf(request, 1).toString();
      const id = fieldOf(request, 3).toString();
      return messageOf(await key.decrypt(id, ciphertext));
    }),
  };
}

function fieldOf(message: Buffer, number: number): Buffer {
  return new ProtoFields(message).bytes(number);
}

/** Encodes fields that are numbered from 1. */
function messageOf(...values: readonly (string | Buffer)[]): Buffer {
  return encodeFields(values.map((value, index) => [index + 1, value]));
}
