import { nativeFault } from '../lib/index.ts';

/** The advice for users who need an HSM, and whose build lacks the binding. */
export const BINDING_REMEDY =
  'install a release for this system, or install g++ and run "npm run build" in a checkout';

/** Whether the PKCS#11 binding can be loaded. A build without a compiler has everything except HSMs. */
export function isBindingCompiled(): boolean {
  return nativeFault('pkcs11') === undefined;
}
