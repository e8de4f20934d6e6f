import type { Clock, Random } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import type { VariableConfig } from '../config/agent-config.ts';
import type { SharedReads } from '../reads/shared-reads.ts';
import { compileTemplate } from './compile-template.ts';
import { Rendering } from './rendering.ts';
import type { SuppliedProgram } from './supplied-program.ts';

export interface VariableRenderingsOptions {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly reads: SharedReads;
  readonly program: SuppliedProgram | undefined;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

const AT_ONCE = { minMs: 0, maxMs: 0 };

/** Renders each template to an environment variable. @throws StrongroomError `config.invalid` */
export function variableRenderings(
  configs: readonly VariableConfig[],
  { env, reads, program, clock, random, log }: VariableRenderingsOptions,
): readonly Rendering[] {
  return configs.map(
    ({ name, template }) =>
      new Rendering({
        name,
        template: compileTemplate(template, env),
        reads,
        wait: AT_ONCE,
        clock,
        random,
        log,
        take: async ({ bytes, used }) => {
          // A static role's old password has already stopped working.
          const isUrgent = used.some((need) => reads.isStaticLogin(need));
          await program?.put(name, bytes.toString('utf8'), { isUrgent });
        },
      }),
  );
}
