type Environment = Readonly<Record<string, string | undefined>>;

export interface EnvironmentOptions {
  /** Passes on only those variables of this process that any program needs. */
  readonly onlySecrets: boolean;
  /** Whether variables of this process override secrets. */
  readonly keepsOwn: boolean;
  /** Names that are not passed on. */
  readonly hidden: Iterable<string>;
}

/** The variables that `sudo` passes on. */
const plain = /^(?:PATH|HOME|USER|LOGNAME|SHELL|TERM|LANG|LC_\w+|TZ|TMPDIR|COLORTERM|DISPLAY)$/;
/** Variables with this process's tokens. They are removed, so that the program can't read further secrets. */
const ownTokens = ['STRONGROOM_TOKEN', 'STRONGROOM_ID_TOKEN', 'VAULT_ID_TOKEN'];

export function environmentWith(
  secrets: Readonly<Record<string, string>>,
  own: Environment,
  { onlySecrets, keepsOwn, hidden }: EnvironmentOptions,
): Readonly<Record<string, string>> {
  const unseen = new Set([...ownTokens, ...hidden]);
  const left = Object.entries(own).flatMap(([name, value]) => {
    const isLeft = !unseen.has(name) && (!onlySecrets || plain.test(name));
    return isLeft && value !== undefined ? [[name, value] as const] : [];
  });
  const stored = Object.fromEntries(left);
  return keepsOwn ? { ...secrets, ...stored } : { ...stored, ...secrets };
}
