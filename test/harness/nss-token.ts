import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TokenAddress } from '../../src/hsm/index.ts';
import { requirement } from './requirements.ts';
import { PIN } from './softhsm.ts';
import { libraryEnvironment, systemFile } from './system-files.ts';

const MODULE = systemFile('/usr/lib/x86_64-linux-gnu/libsoftokn3.so');

/** Outside of FIPS mode, NSS's software token allows keys to be exported. */
export const nssInstalled = requirement('a token of NSS', existsSync(MODULE), 'install libnss3');

const SET_PIN = `
  const { PKCS11, CKF_SERIAL_SESSION, CKF_RW_SESSION, CKU_SO, CKF_OS_LOCKING_OK } =
    require(process.argv[1]);
  const module = new PKCS11();
  module.load(process.argv[2]);
  module.C_Initialize({ flags: CKF_OS_LOCKING_OK, libraryParameters: process.argv[3] + ' ' });
  const slot = module.C_GetSlotList(true)[1];
  const session = module.C_OpenSession(slot, CKF_SERIAL_SESSION | CKF_RW_SESSION);
  module.C_Login(session, CKU_SO, '');
  module.C_InitPIN(session, process.argv[4]);
`;

/** A new NSS database with a PIN, which is deleted at the end of its scope. */
export class NssToken implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), 'strongroom-nss-'));
  readonly address: TokenAddress;

  constructor() {
    const libraryParameters = `configdir='sql:${this.directory}' certPrefix='' keyPrefix='' secmod='' flags=`;
    this.address = {
      module: MODULE,
      label: 'NSS Certificate DB',
      libraryParameters,
      environment: libraryEnvironment,
    };
    const binding = createRequire(import.meta.url).resolve('pkcs11js');
    execFileSync(process.execPath, ['-e', SET_PIN, binding, MODULE, libraryParameters, PIN], {
      stdio: ['ignore', 'ignore', 'inherit'],
      env: { ...process.env, ...libraryEnvironment },
    });
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
