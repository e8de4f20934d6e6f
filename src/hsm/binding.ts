import { createRequire } from 'node:module';

/** The advice for users who need an HSM but have no compiled binding. */
export const BINDING_REMEDY =
  'install python3, make and g++, then run "npm run build" in a checkout, or "npm install" where Strongroom is a package, which compiles it';

/** Whether the PKCS#11 binding is compiled. Without a compiler, everything except HSMs works. */
export function isBindingCompiled(): boolean {
  try {
    createRequire(import.meta.url).resolve('pkcs11js/build/Release/pkcs11.node');
    return true;
  } catch {
    return false;
  }
}
