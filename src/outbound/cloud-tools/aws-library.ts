import { fromIni } from '@aws-sdk/credential-provider-ini';
import { parseKnownFiles } from '@smithy/core/config';
import { StrongroomError } from '../../lib/index.ts';
import { type AwsCredentials, GLOBAL_STS } from '../aws/index.ts';
import { sendOutside } from '../egress/index.ts';
import { anywhere } from '../reach/index.ts';
import { callLibrary, REQUEST_MS_MAX } from './call-library.ts';
import type { Environment } from './tool-files.ts';

/** A request as AWS's library describes it. */
interface LibraryRequest {
  readonly method: 'GET' | 'POST';
  readonly protocol: string;
  readonly hostname: string;
  readonly port?: number;
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
}

/**
 * Resolves a profile with AWS's library: single sign-on, `credential_process`, a role, or a stored key. The metadata
 * service is only called for a profile that names it in `credential_source`.
 *
 * @throws StrongroomError
 */
export async function profileCredentials(
  profile: string,
  files: { readonly configFilepath: string; readonly filepath: string },
  environment: Environment,
  askCode: ((device: string) => Promise<string>) | undefined,
): Promise<AwsCredentials> {
  // An agent runs for months, and people change the files meanwhile.
  const settings = { profile, ...files, ignoreCache: true };
  const profiles = await parseKnownFiles(settings);
  if (profiles[profile] === undefined)
    throw new StrongroomError(
      'cli.usage',
      `Cannot log in with AWS: there are no credentials, and no profile "${profile}". Set profile=NAME or AWS_PROFILE, or on an EC2 instance credential_source=Ec2InstanceMetadata`,
    );
  // The library ignores this variable for profiles.
  if (
    environment['AWS_EC2_METADATA_DISABLED']?.toLowerCase() === 'true' &&
    usesInstance(profiles, profile)
  )
    throw new StrongroomError(
      'cli.usage',
      `Cannot use the AWS profile "${profile}": it needs the role of this instance, and AWS_EC2_METADATA_DISABLED is set`,
    );
  const region =
    environment['AWS_REGION'] ||
    environment['AWS_DEFAULT_REGION'] ||
    profiles[profile]['region'] ||
    GLOBAL_STS.region;
  const clientConfig = { requestHandler: { handle } };
  const provider = fromIni({
    ...settings,
    clientConfig,
    ...(askCode === undefined ? {} : { mfaCodeProvider: askCode }),
  });
  // Without a region, the library would ask the metadata service for one.
  const callerClientConfig = { ...clientConfig, profile, region: async () => region };
  const failure = {
    what: `Cannot get credentials for the AWS profile "${profile}"`,
    advice:
      'if it uses single sign-on, run `aws sso login`. `aws sts get-caller-identity` shows other reasons',
  };
  const { accessKeyId, secretAccessKey, sessionToken } = await inStandardMode(() =>
    callLibrary(failure, () => provider({ callerClientConfig })),
  );
  return { accessKey: accessKeyId, secretKey: secretAccessKey, sessionToken };
}

/** Whether a profile, or one that it gets its credentials from, names the metadata service. */
function usesInstance(
  profiles: Awaited<ReturnType<typeof parseKnownFiles>>,
  name: string,
): boolean {
  // The loop also visits names that are added meanwhile, each of them once.
  const chain = new Set([name]);
  for (const link of chain) chain.add(profiles[link]?.['source_profile'] ?? link);
  return [...chain].some((link) => profiles[link]?.['credential_source'] === 'Ec2InstanceMetadata');
}

/**
 * Overrides `defaults_mode = auto`, with which the library asks the metadata service where it runs. Only the variable
 * reaches all of the library's clients.
 */
async function inStandardMode<Result>(call: () => Promise<Result>): Promise<Result> {
  const before = process.env['AWS_DEFAULTS_MODE'];
  process.env['AWS_DEFAULTS_MODE'] = 'standard';
  try {
    return await call();
  } finally {
    if (before === undefined) delete process.env['AWS_DEFAULTS_MODE'];
    else process.env['AWS_DEFAULTS_MODE'] = before;
  }
}

/** Sends a request of the library, whose own client ignores `HTTPS_PROXY` and has no deadline. */
async function handle({
  method,
  protocol,
  hostname,
  port,
  path,
  query,
  headers,
  body,
}: LibraryRequest) {
  const url = new URL(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}${path}`);
  url.search = new URLSearchParams(query).toString();
  const signal = AbortSignal.timeout(REQUEST_MS_MAX);
  const response = await sendOutside(url, {
    method,
    headers,
    ...(body ? { body } : {}),
    reach: anywhere,
    signal,
  });
  return {
    response: { statusCode: response.status, headers: response.headers, body: response.bytes },
  };
}
