export { noticeIn, outageAgeMs } from '../../lib/index.ts';
export {
  apiPath,
  bodyHeaders,
  callerHeaders,
  openRequest,
  RESPONSE_BYTES_MAX,
} from './open-request.ts';
export { errorsIn, isRefusal, rejectsToken, requireResponse } from './require-response.ts';
export {
  sniOptions,
  tlsOptions,
  VaultHttp,
  type VaultHttpOptions,
  type VaultHttpRequest,
  type VaultResponse,
} from './vault-http.ts';
