import { isExecutable } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';

const DEBUGGER = /^--inspect/;
const LOADS_CODE = /^(?:-r|--require|--import|--(?:experimental.)?loader|--openssl.config)$/;
/** `YoungGeneration` and `trustSystemCas` read these options themselves. */
const STILL_READ = /^--(?:max.semi.space.size|use.(?:openssl|system).ca)$/;

/**
 * Limits what NODE_OPTIONS does to a node, before it reads a key. The executable ignores the variable. Under npm, Node
 * has already obeyed it, so the debugger can be closed, but loaded code can only be reported.
 */
export async function limitNodeOptions(log: Logger): Promise<void> {
  const words = process.env['NODE_OPTIONS']?.match(/(?:"(?:\\.|[^"\\])*"|[^ "])+/g) ?? [];
  // Only names are logged, because values may be secret.
  const names = words.map(nameOf).filter((name) => name !== '');
  const warn = (options: readonly string[], message: string) => {
    if (options.length > 0) log.warn({ options }, message);
  };
  if (isExecutable)
    return warn(
      names.filter((name) => !STILL_READ.test(name)),
      'The executable ignores these options in NODE_OPTIONS',
    );
  warn(
    names.filter((name) => LOADS_CODE.test(name)),
    'NODE_OPTIONS has loaded code that can read all keys; the executable would ignore it',
  );
  const debugging = names.filter((name) => DEBUGGER.test(name));
  if (debugging.length === 0) return;
  (await import('node:inspector')).close();
  // Workers inherit the variable.
  process.env['NODE_OPTIONS'] = words.filter((word) => !DEBUGGER.test(nameOf(word))).join(' ');
  warn(debugging, 'Closed the debugger that NODE_OPTIONS had opened');
}

function nameOf(word: string): string {
  return /^-[\w-]+/.exec(word.replaceAll(/["\\]/g, ''))?.[0] ?? '';
}
