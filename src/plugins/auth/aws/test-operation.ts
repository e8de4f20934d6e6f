import { hasCode, StrongroomError } from '../../../lib/index.ts';
import { GLOBAL_STS, queryRequest } from '../../../outbound/aws/index.ts';
import { changeOf, defineOperation, type Operation, revision } from '../../../vault/index.ts';
import { wrongSetting } from '../outside/wrong-setting.ts';
import { type AwsCallOptions, callAws } from './call-aws.ts';
import { callerOf } from './caller.ts';
import { clientConfig, clientFields, reachOf, validConfig } from './client-config.ts';

const RESPONSE_MS_MAX = 10_000;
const FIELDS = { Action: 'GetCallerIdentity', Version: '2011-06-15' };

/** `aws.test`: a form can try its settings before it saves them. Nothing is stored. */
export function testOperation(): Operation {
  return defineOperation({
    name: 'aws.test',
    summary: 'Calls STS with settings that are not saved yet',
    pathTemplate: 'sys/auth-test/aws',
    capability: 'update',
    needsSudo: () => true,
    request: changeOf(clientFields),
    response: {
      revision,
      arn: { type: 'string', about: 'ARN of the owner of the vault\'s key; "": it has no key' },
    },
    run: {
      kind: 'procedure',
      async handle(c, input) {
        const config = validConfig(clientConfig.draft(input), c);
        if (config.stsEndpoint === '')
          throw wrongSetting('stsEndpoint', 'Specify the STS endpoint to test');
        // No default STS is used here, so the test only contacts a server that the request names.
        const sts = { url: config.stsEndpoint, region: config.stsRegion || GLOBAL_STS.region };
        const signal = AbortSignal.timeout(RESPONSE_MS_MAX);
        const callOptions: AwsCallOptions = {
          signal,
          log: c.log,
          retries: 0,
          reach: reachOf(c.egress, config),
        };
        const body = new URLSearchParams(FIELDS).toString();
        try {
          if (config.accessKey === '') {
            const headers = { 'content-type': 'application/x-www-form-urlencoded' };
            const { refusal } = await callAws(sts.url, { headers, body }, callOptions);
            // This refusal of an unsigned request shows that the server is an STS.
            if (refusal === 'MissingAuthenticationToken') return { arn: '' };
            throw wrongSetting('stsEndpoint', "This server's response is not from STS");
          }
          const scope = { region: sts.region, service: 'sts' };
          const request = queryRequest(sts.url, scope, FIELDS, config, c);
          const { arn } = await callerOf({ ...request, sts }, callOptions);
          return { arn };
        } catch (error) {
          if (hasCode(error, 'auth.wrong-credentials'))
            throw wrongSetting('secretKey', 'STS does not accept this key');
          if (error instanceof StrongroomError && error.traits.http === 503)
            throw wrongSetting('stsEndpoint', `STS is unreachable at ${sts.url}`);
          throw error;
        }
      },
    },
  });
}
