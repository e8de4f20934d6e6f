import { hasCode, type Payload } from '../../../lib/index.ts';
import {
  anyMethods,
  decodeMessage,
  encodeMessage,
  type messages,
} from '../../../lib/wire/index.ts';
import { CallScope } from '../../calls/call-scope.ts';
import type { Source } from '../../doctor/index.ts';
import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { bodyOf, isSessionInvalid, jsonResponse, reportingErrors } from './calls.ts';

/** Runs the checks of `strongroom doctor`. The vault authorises and records each of their requests as the session's. */
export async function reportChecks(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const isQuick = bodyOf(call)['isQuick'] === true;
    const source = sourceOf(call);
    // Without a session, one request must not cause dozens. A valid token may be forbidden to look itself up.
    await source.call('token.lookupSelf', {}).catch((error: unknown) => {
      if (isSessionInvalid(error) || !hasCode(error, 'auth.permission-denied')) throw error;
    });
    const { checks, runChecks } = await import('../../doctor/index.ts');
    const results = await runChecks(source, ({ isSlow }) => !(isQuick && isSlow));
    // The first page has to load fast, and shows only these titles.
    if (isQuick) {
      const open = results.filter(({ result }) => result === 'trouble' || result === 'unknown');
      return jsonResponse(200, { checks: open.map(({ result, title }) => ({ result, title })) });
    }
    return jsonResponse(200, {
      checks: results.map(({ troubles, ...result }) => ({
        ...result,
        troubles: troubles.map((trouble) => ({ ...trouble })),
        toInclude: checks.find(({ id }) => id === result.id)?.toInclude,
      })),
    });
  });
}

function sourceOf({ parts, signal }: HttpCall): Source {
  const { runner } = parts;
  const { bounds, clock } = runner.parts;
  // Nothing is wrapped here, so a policy that requires wrapping must refuse.
  const caller = { ...parts.caller, requestId: undefined, wrapMs: undefined };
  const { namespace } = caller;
  let ownNode: unknown;
  const run = async (operation: string, request: Payload, at?: messages.ClusterMember) => {
    signal.throwIfAborted();
    using scope = new CallScope(runner.deadlines, bounds.callMsDefault);
    if (at !== undefined && at.node !== ownNode)
      return await runner.invokeAt(at.node, operation, request, caller, scope);
    const payload = await runner.invoke(operation, request, caller, scope);
    if (operation === 'cluster.status') ownNode = payload['node'];
    // Decoding fills in the default values, which handlers may omit.
    const type = anyMethods.get(operation)?.response;
    return type === undefined ? payload : decodeMessage(type, encodeMessage(type, payload));
  };
  return {
    namespace,
    flags: namespace === '' ? [] : ['--namespace', namespace],
    call: run as Source['call'],
    callAt: run as Source['callAt'],
    wallMs: () => clock.wallMs(),
  };
}
