import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { bodyOf, jsonResponse, reportingErrors } from './calls.ts';
import { SessionRights } from './session-rights.ts';

/** Maximum number of operations in one check of rights. The console has fewer pages than that. */
const OPERATIONS_MAX = 64;

/**
 * Returns which of the operations in the body the session may use here, so that the menu has no page that
 * would refuse the user. An operation of an engine or auth method counts if they can use any mount of that type.
 */
export async function reportRights(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const { operations: requested } = bodyOf(call);
    const names = (Array.isArray(requested) ? requested.slice(0, OPERATIONS_MAX) : []).map(String);
    const all = call.parts.runner.parts.vault.plugins.flatMap(({ operations }) => operations);
    const known = names.flatMap((name) => all.find((one) => one.name === name) ?? []);
    const { secrets = [], auth = [] } = await call.invoke('namespace.reachableMounts');
    const types = [...secrets, ...auth].map(({ type }) => type);
    const rights = new SessionRights(call);
    const isAllowed = await Promise.all(
      known.map(async (one) =>
        one.engine ? types.includes(one.engine) : await rights.may(one, {}),
      ),
    );
    return jsonResponse(200, {
      allowed: known.filter((_, at) => isAllowed[at]).map(({ name }) => name),
    });
  });
}
