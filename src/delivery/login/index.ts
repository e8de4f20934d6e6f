export { isSameToken } from '../../lib/index.ts';
export { CredentialFile } from './credential-file.ts';
export type { LoginMethod } from './login-method.ts';
export {
  type Login,
  type LoginMemory,
  LoginSession,
  wrappedText,
} from './login-session.ts';
export {
  appRole,
  certificateLogin,
  cloudLogin,
  jwtLogin,
  POD_TOKEN_PATH,
  passwordLogin,
  tokenFile,
} from './methods.ts';
