export { assumeRole } from './assume-role.ts';
export { AwsError } from './aws-error.ts';
export { type AwsCallOptions, callJsonService, callQueryService } from './aws-services.ts';
export {
  awsCredentials,
  CREDENTIAL_SOURCES,
  type CredentialSource,
  hasOwnRole,
  nodeCredentials,
} from './credentials.ts';
export { type QueryResponse, readQueryResponse } from './query-response.ts';
export {
  type AwsEndpoint,
  endpointOf,
  everyStsOf,
  GLOBAL_STS,
  hostOf,
  iamOf,
  isStsHost,
  partitionOf,
  stsOf,
  stsOrDefault,
} from './regions.ts';
export { sendRequest } from './send-request.ts';
export {
  ALGORITHM,
  type AwsScope,
  authorization,
  hmac,
  type SigningKey,
  scopeIn,
  sha256,
  signingKey,
} from './signature.ts';
export { signedIdentity } from './signed-identity.ts';
export { type AwsCredentials, queryRequest, signedHeaders } from './signed-request.ts';
export { assumeWithToken } from './web-identity.ts';
export { xmlTexts } from './xml-texts.ts';
