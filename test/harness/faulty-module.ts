import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { TokenAddress } from '../../src/hsm/index.ts';
import { requirement } from './requirements.ts';

const source = fileURLToPath(new URL('faulty-module.c', import.meta.url));

/** A C compiler, which the PKCS#11 binding needs as well. */
export const compilerInstalled = requirement(
  'a C compiler',
  spawnSync('cc', ['--version']).status === 0,
  'install gcc and libc6-dev',
);

/** A result that means that the call never returns. */
export const HANGS = 0xffff;

export type FaultyCall =
  | 'C_Initialize'
  | 'C_OpenSession'
  | 'C_Login'
  | 'C_GenerateKey'
  | 'C_EncryptInit'
  | 'C_DecryptInit'
  | 'C_GenerateRandom';

const FOR_EVER = 1_000_000;

/** Devices that differ from SoftHSM by design (`devices.h`). */
export type PlayedDevice =
  | 'cloud'
  | 'tpm'
  | 'cached'
  | 'nshield'
  | 'nethsm'
  | 'nitrokey'
  | 'yubihsm'
  | 'luna'
  | 'lunacloud';

/** The same token, but with a module that fails on request, or behaves like another device. */
export class FaultyModule {
  readonly address: TokenAddress;
  readonly #rules: string;

  constructor(address: TokenAddress, directory: string, device?: PlayedDevice) {
    const module = join(directory, 'faulty.so');
    execFileSync('cc', ['-shared', '-fPIC', '-o', module, source, '-ldl']);
    this.#rules = join(directory, 'faulty-rules');
    this.address = {
      ...address,
      module,
      environment: {
        ...address.environment,
        FAULTY_TARGET: address.module,
        FAULTY_RULES: this.#rules,
        ...(device === undefined ? {} : { FAULTY_DEVICE: device }),
      },
    };
  }

  /** Lets a call return `ckr`, the next `times` times in the life of an agent. */
  fail(call: FaultyCall, ckr: number, times = FOR_EVER): void {
    writeFileSync(this.#rules, `${call} ${ckr.toString(16)} ${times}\n`);
  }

  /** For a `cached` device: running processes no longer see any keys, as if all were created later. */
  hideKeys(): void {
    writeFileSync(`${this.#rules}.made`, '');
  }

  /** Process ids of agents that hang in a call. */
  hangs(): readonly number[] {
    const notes = `${this.#rules}.hangs`;
    return existsSync(notes) ? readFileSync(notes, 'utf8').trim().split('\n').map(Number) : [];
  }

  heal(): void {
    rmSync(this.#rules, { force: true });
  }
}
