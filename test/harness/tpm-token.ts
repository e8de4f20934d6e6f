import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TokenAddress } from '../../src/hsm/index.ts';
import { requirement } from './requirements.ts';
import { PIN, pkcs11ToolInstalled, SO_PIN } from './softhsm.ts';
import { libraryEnvironment, systemFile } from './system-files.ts';

const MODULE = systemFile('/usr/lib/x86_64-linux-gnu/pkcs11/libtpm2_pkcs11.so');
const TPM = systemFile('/usr/bin/swtpm');
const MANAGER = systemFile('/usr/sbin/tpm2-abrmd');
const BUS = systemFile('/usr/bin/dbus-daemon');
const LABEL = 'strongroom-tpm';
const TOOL_MS = 20_000;

export const tpmInstalled = requirement(
  'a TPM in software',
  pkcs11ToolInstalled && [MODULE, TPM, MANAGER, BUS].every(existsSync),
  'install opensc, swtpm, tpm2-abrmd, libtss2-tcti-tabrmd0, libtpm2-pkcs11-1 and dbus-daemon',
);

/** A software TPM, with the manager that the kernel is to a real one, because a TPM only has room for three keys. */
export class TpmToken implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), 'strongroom-tpm-'));
  readonly #running: ChildProcess[] = [];
  readonly address: TokenAddress;

  constructor() {
    const at = (name: string) => join(this.#directory, name);
    mkdirSync(at('state'));
    mkdirSync(at('store'));
    writeFileSync(
      at('bus.conf'),
      `<busconfig><listen>unix:path=${at('bus')}</listen><auth>EXTERNAL</auth>
        <policy context="default"><allow send_destination="*" eavesdrop="true"/>
        <allow eavesdrop="true"/><allow own="*"/></policy></busconfig>`,
    );
    const environment = {
      ...libraryEnvironment,
      DBUS_SESSION_BUS_ADDRESS: `unix:path=${at('bus')}`,
      TPM2_PKCS11_TCTI: 'tabrmd:bus_type=session',
      TPM2_PKCS11_STORE: at('store'),
      TSS2_LOG: 'all+none',
    };
    this.address = { module: MODULE, label: LABEL, environment };
    const server = ['--server', `type=unixio,path=${at('tpm')}`];
    const control = ['--ctrl', `type=unixio,path=${at('tpm.ctrl')}`];
    const state = ['--tpmstate', `dir=${at('state')}`, '--flags', 'not-need-init,startup-clear'];
    this.#start(TPM, ['socket', '--tpm2', ...server, ...control, ...state]);
    this.#start(BUS, [`--config-file=${at('bus.conf')}`, '--nofork']);
    this.#start('/bin/sh', [
      '-c',
      `until [ -S "${at('tpm')}" ] && [ -S "${at('bus')}" ]; do sleep 0.05; done
       exec "${MANAGER}" --session --allow-root --tcti=swtpm:path=${at('tpm')}`,
    ]);
  }

  /** Retries until the manager answers. */
  initialize(): void {
    const tool = (...args: readonly string[]) =>
      execFileSync('pkcs11-tool', ['--module', MODULE, '--so-pin', SO_PIN, ...args], {
        env: { ...process.env, ...this.address.environment },
        stdio: 'pipe',
        timeout: TOOL_MS,
      });
    const until = Date.now() + TOOL_MS;
    for (;;) {
      try {
        tool('--slot-index', '0', '--init-token', '--label', LABEL);
        break;
      } catch (error) {
        if (Date.now() > until) throw error;
      }
    }
    tool('--token-label', LABEL, '--init-pin', '--pin', PIN);
  }

  [Symbol.dispose](): void {
    for (const program of this.#running.reverse()) program.kill('SIGKILL');
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #start(program: string, args: readonly string[]): void {
    const env = { ...process.env, ...this.address.environment };
    this.#running.push(spawn(program, args, { env, stdio: 'ignore' }));
  }
}
