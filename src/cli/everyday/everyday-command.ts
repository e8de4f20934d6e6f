const COMMAND = /^(?:kv (?:get|list|patch|put)|login|run|status)(?= |$)/;

/**
 * Flags that need more than the bundle has: a policy comes from a node's declarations, `--broker` starts a broker, and
 * `--flag=true` is looked up in the flags of all commands.
 */
const NEEDS_PROGRAM = /^--?(?:show-policy|output-policy|broker|[a-z-]+=(?:true|false)$)/;

/** Returns the name of the command if the bundle of the everyday commands can run this command line. */
export function everydayCommand(args: readonly string[]): string | undefined {
  const end = args.indexOf('--');
  const own = end === -1 ? args : args.slice(0, end);
  if (own.some((arg) => NEEDS_PROGRAM.test(arg)) || own[0]?.includes(' ')) return undefined;
  return COMMAND.exec(`${own[0]} ${own[1]}`)?.[0];
}
