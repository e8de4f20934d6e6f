import { invalidRequest, StrongroomError, withTimeout } from '../../../lib/index.ts';
import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { callOperation, messageIn, operationOf, reportingErrors } from './calls.ts';

/** How long a long poll is held. It is below a minute, because proxies end idle requests then. */
const HELD_MS = 45_000;

/**
 * Long polling for pages that already have a response: the next one is sent when it may have changed, or after
 * a while. So pages show the changes of others at once, with few requests. The vault authorises and records
 * each of them.
 */
export class NextResponses {
  #held = 0;

  readonly answer = async (call: HttpCall): Promise<HttpResponse> =>
    await reportingErrors(async () => {
      const { bounds, vault } = call.parts.runner.parts;
      const operation = operationOf(call);
      const payload = messageIn(call, operation);
      const [after = ''] = call.parts.request.headers.get('x-strongroom-after') ?? [];
      if (operation.effect !== 'read' || !/^\d{1,15}$/.test(after))
        throw invalidRequest(
          'This requires a read operation, and the revision of its last response in x-strongroom-after',
        );
      // A client without a valid token is refused without a wait.
      if (vault.knows(call.token ?? '')) {
        if (this.#held >= bounds.followingPagesMax)
          throw new StrongroomError(
            'request.overloaded',
            `This node already sends changes to ${this.#held} pages`,
          );
        using limit = withTimeout(call.signal, HELD_MS);
        this.#held++;
        try {
          const { namespace } = call.parts.caller;
          const known = { operation: operation.name, namespace, payload, revision: Number(after) };
          await vault.untilChanged({ ...known, token: call.token, signal: limit });
        } finally {
          this.#held--;
        }
      }
      return await callOperation(call);
    });
}
