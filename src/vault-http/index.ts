export { isRefusal, requireAnswer } from './require-answer.ts';
export {
  type VaultAnswer,
  VaultHttp,
  type VaultHttpOptions,
  type VaultQuestion,
} from './vault-http.ts';
