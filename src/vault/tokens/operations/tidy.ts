import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { TokenDeps } from '../find-token.ts';
import { changeResponse, selfRequest } from '../token-messages.ts';

export function tidyOperation({ revoked }: TokenDeps): Operation {
  return defineOperation({
    name: 'token.tidy',
    summary: 'Removes expired tokens now; this also happens automatically',
    pathTemplate: 'auth/token/tidy',
    capability: 'update',
    onlyRemoves: true,
    http: { responseForm: 'begun' },
    request: selfRequest,
    response: changeResponse,
    run: {
      kind: 'write',
      handle(c) {
        c.afterCommit(revoked);
        return {};
      },
    },
  });
}
