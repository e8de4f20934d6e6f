import { invalidRequest } from '../../../../lib/index.ts';
import type { Egress } from '../../../../vault/index.ts';
import { type HealthGate, healthGate } from '../../../account-rotation/index.ts';
import type { Hook } from './hook.ts';
import { httpHook } from './http-hook.ts';
import { programHook } from './program-hook.ts';
import type { Rotation } from './rotation-records.ts';

const TIMEOUT_MS = 15_000;

/** The programs that hooks may use. Only the node's own configuration sets them. */
export interface HookOptions {
  /** The programs that hooks may run, with the names by which rotations refer to them. */
  readonly programs: readonly { readonly name: string; readonly path: string }[];
}

export const noHooks: HookOptions = { programs: [] };

/** Finds the hook that changes a secret in the system that uses it. */
export class Hooks {
  readonly #programs: ReadonlyMap<string, string>;

  constructor({ programs }: HookOptions) {
    this.#programs = new Map(programs.map(({ name, path }) => [name, path]));
  }

  /**
   * Checks that the node's configuration has a hook program of this name.
   * @throws StrongroomError `request.invalid` if the node's configuration does not have the program.
   */
  requireProgram(name: string): void {
    if (name === '' || this.#programs.has(name)) return;
    const known = [...this.#programs.keys()].map((program) => JSON.stringify(program)).join(', ');
    throw invalidRequest(
      `Cannot set the rotation: hook_program is not a name in rotation.programs of the node's configuration, which has ${known || 'none'}`,
    );
  }

  /** The health check for the first consumers of a new value; undefined if there is none. */
  gateOf(egress: Egress, rotation: Rotation): HealthGate | undefined {
    return healthGate(rotation, rotation.hookCa, egress.outside());
  }

  /** Returns the hook of a rotation; undefined if no other system has to know the value. */
  of(
    egress: Egress,
    { hookUrl, hookKey, hookCa, hookProgram, hookTimeoutMs }: Rotation,
  ): Hook | undefined {
    const timeoutMs = hookTimeoutMs || TIMEOUT_MS;
    if (hookUrl !== '')
      return httpHook({
        url: hookUrl,
        key: hookKey,
        ca: hookCa,
        timeoutMs,
        reach: egress.outside(),
      });
    if (hookProgram === '') return undefined;
    const path = this.#programs.get(hookProgram);
    const isListed = egress.isListed('rotationPrograms', hookProgram);
    if (path !== undefined && isListed) return programHook(path, timeoutMs);
    // A missing program counts as no response, not as a refusal, because another node's configuration may have it.
    const lacking = isListed
      ? 'the configuration of this node'
      : "rotation_programs of the tenant's profile";
    const why = `${lacking} has no program ${JSON.stringify(hookProgram)}`;
    return () => Promise.resolve({ kind: 'silent', why });
  }
}
