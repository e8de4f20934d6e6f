import { relativePath } from '../../namespaces/namespace-registry.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import { capabilitiesAt } from '../../policy/capabilities-at.ts';
import { findCaller, type TokenDeps } from '../find-token.ts';
import * as messages from '../token-messages.ts';

/** Paths whose capabilities are looked up in one turn of the event loop. */
const PATHS_A_TURN = 4;
const FEW_POLICIES = 64;

export function capabilitiesOperation(deps: TokenDeps): Operation {
  return defineOperation({
    name: 'token.capabilities',
    summary: 'Shows what a token may do at each path',
    pathTemplate: 'sys/capabilities',
    policyPath({ token, accessor }) {
      if (token !== '') return 'sys/capabilities';
      return accessor === '' ? 'sys/capabilities-self' : 'sys/capabilities-accessor';
    },
    alsoAt: ({ token, accessor }) =>
      token === '' && accessor === '' ? [] : ['sys/capabilities', 'sys/capabilities-accessor'],
    capability: 'update',
    local: { by: 'caller', when: ({ token, accessor }) => token === '' && accessor === '' },
    request: messages.capabilitiesRequest,
    response: messages.capabilitiesResponse,
    run: {
      kind: 'read',
      async handle(context, request) {
        const isSelf = request.token === '' && request.accessor === '';
        const about = isSelf ? context.caller : await findCaller(deps, context, request);
        const { guests } = deps.authenticator;
        const below = relativePath(about.namespace, context.namespace);
        const paths: { readonly path: string; readonly capabilities: readonly string[] }[] = [];
        const pathsATurn = about.record.policies.length > FEW_POLICIES ? 1 : PATHS_A_TURN;
        for (const path of request.paths) {
          // Each path is checked against every policy. If a leader checked all at once, it could lose its leadership.
          if (paths.length % pathsATurn === pathsATurn - 1) {
            await new Promise((resolve) => setImmediate(resolve));
          }
          // Policies can contain paths with a leading "/".
          const bare = path.replace(/^\//, '');
          const before = below === undefined || below === '' ? '' : `${below}/`;
          const { acl } = guests.callerIn(about, guests.namespaceOf(context.namespace, bare));
          const capabilities =
            below === undefined
              ? ['deny']
              : capabilitiesAt(acl, before + bare, deps.paths.at(context, bare, before));
          paths.push({ path, capabilities });
        }
        return { paths };
      },
    },
  });
}
