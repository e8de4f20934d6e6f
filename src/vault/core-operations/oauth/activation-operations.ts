import { invalidRequest } from '../../../lib/index.ts';
import { revision } from '../../plugin/messages/common-fields.ts';
import { message } from '../../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';

const PATH = 'sys/activation-flags';
/** Features that must be activated in Vault. Here, they are always on. */
const ACTIVE: readonly string[] = ['oauth-resource-server'];

const response = message('OauthActivationResponse', {
  revision,
  activated: { type: { list: 'string' }, about: 'Features that can be used' },
  unactivated: { type: { list: 'string' }, about: 'Features that are disabled: none' },
});

/** Operations that accept the activation of features, which clients of Vault request before they configure them. */
export function activationOperations(): readonly Operation[] {
  return [
    defineOperation({
      name: 'oauth.getActivation',
      summary: 'Lists the features that clients of Vault have to activate; all are always active',
      pathTemplate: PATH,
      capability: 'read',
      request: {},
      response,
      run: { kind: 'read', handle: () => ({ activated: ACTIVE, unactivated: [] }) },
    }),
    defineOperation({
      name: 'oauth.activate',
      summary: 'Activates a feature; has no effect, because all are active',
      pathTemplate: `${PATH}/{feature}/activate`,
      capability: 'update',
      request: { feature: { type: 'string', max: 128, about: 'The name of the feature' } },
      response,
      run: {
        kind: 'read',
        handle(_, { feature }) {
          if (!ACTIVE.includes(feature))
            throw invalidRequest(`there is no feature ${JSON.stringify(feature)} to activate`);
          return { activated: ACTIVE, unactivated: [] };
        },
      },
    }),
  ];
}
