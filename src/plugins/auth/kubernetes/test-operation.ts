import { changeOf, defineOperation, type Operation, revision } from '../../../vault/index.ts';
import { noServerAt, wrongSetting } from '../outside/wrong-setting.ts';
import { fields, kubernetesConfig, validConfig } from './config.ts';

const RESPONSE_MS_MAX = 10_000;
/** A made-up token for the test, which belongs to no account. */
const NO_TOKEN = 'strongroom-tests-its-settings';

/** `kubernetes.test`: a form can try its settings before it saves them. Nothing is stored. */
export function testOperation(): Operation {
  return defineOperation({
    name: 'kubernetes.test',
    summary: 'Calls the API server of a cluster with settings that are not saved yet',
    pathTemplate: 'sys/auth-test/kubernetes',
    capability: 'update',
    needsSudo: () => true,
    request: changeOf(fields),
    response: {
      revision,
      reviews: { type: 'bool', about: 'Whether the API server checks tokens for the vault itself' },
    },
    run: {
      kind: 'procedure',
      async handle(c, request) {
        const config = validConfig(kubernetesConfig.draft(request), c, request);
        const { kubernetesHost: host } = config;
        if (host === '') return { reviews: false };
        // Imported on demand, so a node starts without this library.
        const { requestReview } = await import('./service-account.ts');
        const signal = AbortSignal.timeout(RESPONSE_MS_MAX);
        const review = requestReview(config, NO_TOKEN, [], { signal, egress: c.egress });
        const { answer, isOwnReviewer } = await review.catch((error: unknown) => {
          throw noServerAt('kubernetesHost', host, error);
        });
        const { status } = answer;
        // Without an account of its own, the vault sends the token of each pod.
        if (isOwnReviewer && (status === 401 || status === 403)) return { reviews: false };
        if (status === 401)
          throw wrongSetting('tokenReviewerJwt', 'The API server does not accept this token');
        if (status === 403)
          throw wrongSetting(
            'tokenReviewerJwt',
            'This account may not review tokens: grant it the role system:auth-delegator',
          );
        if (status !== 200 && status !== 201)
          throw wrongSetting(
            'kubernetesHost',
            `This is not an API server: it responded with status ${status}`,
          );
        return { reviews: true };
      },
    },
  });
}
