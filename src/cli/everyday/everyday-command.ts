const COMMAND = /^(?:kv (?:get|list|patch|put)|login|run|status)(?= |$)/;

/** The first words of the commands in `other-commands.ts`. */
const OTHER =
  /^(?:approval|auth|database|delete|doctor|entity|group|lease|list|logout|namespace|patch|pki|read|search|secrets|ssh|token|transit|unwrap|whoami|write)$/;

/**
 * Flags that need more than the bundle has: a policy comes from a node's declarations, `--broker` starts a broker, and
 * `--flag=true` is looked up in the flags of all commands. `--help` would leave a cache without the code for requests.
 */
const NEEDS_PROGRAM = /^--?(?:show-policy|output-policy|broker|(?:h|help|[a-z-]+=(?:true|false))$)/;

export interface EverydayCommand {
  /** Its file in `dist/everyday/`. */
  readonly bundle: string;
  /** Each name has its own cache of compiled code. */
  readonly name: string;
  /** Whether it also exits with an error after it has run all its code, as `doctor` does with findings. */
  readonly reportsByStatus?: boolean;
}

/** Returns undefined if this command line needs the whole program. */
export function everydayCommand(args: readonly string[]): EverydayCommand | undefined {
  const [first = '', second] = args;
  // Only `run` passes flags on. In other commands, `--` may be the value of a flag.
  const end = first === 'run' ? args.indexOf('--') : -1;
  const own = end === -1 ? args : args.slice(0, end);
  if (own.some((arg) => NEEDS_PROGRAM.test(arg)) || first.includes(' ')) return undefined;
  if (OTHER.test(first))
    return { bundle: 'other.js', name: first, reportsByStatus: first === 'doctor' };
  const name = COMMAND.exec(`${first} ${second}`)?.[0];
  return name === undefined ? undefined : { bundle: 'main.js', name };
}
