import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
} from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TokenAddress } from '../../src/hsm/index.ts';
import { exclusively, lock } from './exclusively.ts';
import { hasRoot, requirement } from './requirements.ts';
import { PIN } from './softhsm.ts';

const MODULE = '/usr/lib/x86_64-linux-gnu/opencryptoki/libopencryptoki.so.0';
const DAEMON = '/usr/sbin/pkcsslotd';
/** The folder of its software token, which is compiled in. */
const STATE = '/var/lib/opencryptoki/swtok';
const PID_FILE = '/run/pkcsslotd.pid';
const SHARED_MEMORY_KEY = '0x62006005';
const LABEL = 'strongroom-test';

/**
 * openCryptoki's software token, the only available one that locks its PIN. It is a service of the whole
 * machine, so its tests need root, and nobody else may use it.
 */
export const openCryptokiUsable =
  requirement('openCryptoki', existsSync(MODULE) && existsSync(DAEMON), 'install opencryptoki') &&
  hasRoot() &&
  requirement(
    'openCryptoki that nobody else uses',
    await exclusively('opencryptoki', async () => !daemonRuns()),
    'stop its service',
  );

const INITIALIZE = `
  const p = require(process.argv[1]);
  const [, , module, label, pin] = process.argv;
  const initial = '87654321', soPin = '76543210', first = '1111';
  const m = new p.PKCS11();
  m.load(module);
  m.C_Initialize({ flags: p.CKF_OS_LOCKING_OK });
  const slot = m.C_GetSlotList(true).find((each) => m.C_GetTokenInfo(each).model.includes('Soft'));
  m.C_InitToken(slot, initial, label.padEnd(32, ' '));
  const session = m.C_OpenSession(slot, p.CKF_SERIAL_SESSION | p.CKF_RW_SESSION);
  m.C_Login(session, p.CKU_SO, initial);
  m.C_SetPIN(session, initial, soPin);
  m.C_InitPIN(session, first);
  m.C_Logout(session);
  m.C_Login(session, p.CKU_USER, first);
  m.C_SetPIN(session, first, pin);
  m.C_Logout(session);
`;

/** A new token. The previous one is restored at the end of its scope. */
export class OpenCryptokiToken implements AsyncDisposable {
  readonly address: TokenAddress = { module: MODULE, label: LABEL };
  readonly #daemon: ChildProcess;
  readonly #backup = mkdtempSync(join(tmpdir(), 'strongroom-ock-'));
  readonly #held: Disposable;

  /** Waits until other test files are done with the token. */
  static async open(): Promise<OpenCryptokiToken> {
    const token = new OpenCryptokiToken(await lock('opencryptoki'));
    try {
      token.#initialize();
    } catch (error) {
      await token[Symbol.asyncDispose]();
      throw error;
    }
    return token;
  }

  private constructor(held: Disposable) {
    this.#held = held;
    cpSync(STATE, this.#backup, { recursive: true });
    empty(STATE);
    mkdirSync(join(STATE, 'TOK_OBJ'), { recursive: true, mode: 0o770 });
    for (const folder of ['/run/lock/opencryptoki', '/run/lock/opencryptoki/swtok']) {
      mkdirSync(folder, { recursive: true, mode: 0o770 });
      execFileSync('chgrp', ['pkcs11', folder]);
    }
    this.#daemon = spawn(DAEMON, ['-f'], { stdio: 'ignore' });
  }

  /** Retries until the daemon answers. */
  #initialize(): void {
    const binding = createRequire(import.meta.url).resolve('pkcs11js');
    for (let tries = 20; ; tries--) {
      try {
        execFileSync(process.execPath, ['-e', INITIALIZE, binding, MODULE, LABEL, PIN], {
          stdio: 'pipe',
        });
        return;
      } catch (error) {
        if (tries === 0 || this.#daemon.exitCode !== null) throw error;
      }
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _held = this.#held;
    const ended = new Promise((resolve) => this.#daemon.once('exit', resolve));
    // It ignores SIGTERM while it believes that clients are connected, and ours were killed.
    if (this.#daemon.kill('SIGKILL')) await ended;
    rmSync(PID_FILE, { force: true });
    // If the daemon ended in time, it has already deleted its memory, and this fails harmlessly.
    spawnSync('ipcrm', ['-M', SHARED_MEMORY_KEY], { stdio: 'ignore' });
    empty(STATE);
    cpSync(this.#backup, STATE, { recursive: true });
    rmSync(this.#backup, { recursive: true, force: true });
  }
}

/** The file isn't enough, because a killed daemon leaves it behind. */
function daemonRuns(): boolean {
  return existsSync(PID_FILE) && existsSync(`/proc/${readFileSync(PID_FILE, 'utf8').trim()}`);
}

function empty(folder: string): void {
  for (const name of readdirSync(folder)) {
    rmSync(join(folder, name), { recursive: true, force: true });
  }
}
