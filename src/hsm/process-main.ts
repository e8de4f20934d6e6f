/**
 * The HSM process. It has one PKCS#11 module, one token and one parent. A call into the module may block for any
 * time, and the parent kills the process when that is too long. The process reads only its parent's messages, and ends
 * when the parent is gone.
 */
import { errorMessage, loadNative, StrongroomError } from '../lib/index.ts';
import { BINDING_REMEDY } from './binding.ts';
import type { HsmReply, HsmRequest } from './process/protocol.ts';
import type { TokenService } from './process/token-service.ts';

/** The call that `scripts/pkcs11-main.cc` adds to the binding. */
interface ParentWatch {
  endWithParent(parentPid: number): void;
}

// The parent handles signals that are sent to the whole process group, such as Ctrl-C.
process.on('SIGINT', () => {});
process.on('SIGTERM', () => {});
process.on('SIGHUP', () => {});
// At this signal, Node would open its debugger, which gives everybody on this machine access to the PIN and the root
// key.
process.on('SIGUSR1', () => {});

// A failure to load the binding gives each call an error response, and does not end this process.
const loading = load();

async function load(): Promise<TokenService | StrongroomError> {
  try {
    // A module that never answers would block the main thread forever, and with it a session of the HSM. So a native
    // thread watches the parent. A worker of Node would take 8 MB.
    (loadNative('pkcs11') as ParentWatch).endWithParent(process.ppid);
    const loaded = await import('./process/token-service.ts');
    return new loaded.TokenService();
  } catch (error) {
    const [why = ''] = errorMessage(error).split('\n');
    return new StrongroomError(
      'hsm.module-missing',
      `Cannot load the PKCS#11 binding: ${why}; ${BINDING_REMEDY}`,
    );
  }
}

async function answer(request: HsmRequest): Promise<HsmReply> {
  const { id, method, args } = request;
  try {
    const service = await loading;
    if (service instanceof StrongroomError) throw service;
    // The parent is the same program, and `HsmCalls` gives its calls their types.
    const call = service[method].bind(service) as (...values: readonly unknown[]) => unknown;
    return { id, result: await call(...args) };
  } catch (error) {
    const failure =
      error instanceof StrongroomError
        ? error
        : new StrongroomError('hsm.misuse', `The HSM process failed in ${method}`);
    return {
      id,
      failure: { code: failure.code, message: failure.message, details: failure.details },
    };
  }
}

/** The responses of one turn of the event loop, which are sent in one message. */
let replies: HsmReply[] = [];

function send(): void {
  process.send?.(replies);
  replies = [];
}

process.on('message', (requests) => {
  for (const request of requests as readonly HsmRequest[]) {
    void answer(request).then((reply) => {
      if (replies.length === 0) setImmediate(send);
      replies.push(reply);
    });
  }
});
process.on('disconnect', () => process.exit(0));
process.title = 'strongroom hsm agent';
