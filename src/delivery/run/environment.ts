import { isSameToken } from '../../lib/index.ts';

type Environment = Readonly<Record<string, string | undefined>>;

export interface EnvironmentOptions {
  /** Passes on only those variables of this process that any program needs. */
  readonly onlySecrets: boolean;
  /** Whether variables of this process override secrets. */
  readonly keepsOwn: boolean;
  /** Names that are not passed on. */
  readonly hidden: Iterable<string>;
  /** Further credentials, besides those in the usual variables. */
  readonly tokens: readonly string[];
  /** The token that the program is meant to have. */
  readonly passedToken?: string | undefined;
}

/** The variables that `sudo` passes on. */
const plain = /^(?:PATH|HOME|USER|LOGNAME|SHELL|TERM|LANG|LC_\w+|TZ|TMPDIR|COLORTERM|DISPLAY)$/;
/** Variables with this process's tokens. They are removed, so that the program can't read further secrets. */
const ownTokens = ['STRONGROOM_TOKEN', 'STRONGROOM_ID_TOKEN', 'VAULT_ID_TOKEN'];
/** A shorter token, such as "root" of a development server, may be in other values by chance. */
const UNIQUE_LENGTH_MIN = 12;

/** Returns a program's environment. No inherited variable contains a credential, whatever its name. */
export function environmentWith(
  secrets: Readonly<Record<string, string>>,
  own: Environment,
  { onlySecrets, keepsOwn, hidden, tokens, passedToken }: EnvironmentOptions,
): Readonly<Record<string, string>> {
  const unseen = [...ownTokens, ...hidden];
  const credentials = [...tokens, ...ownTokens.map((name) => own[name]?.trim() ?? '')].filter(
    (credential) => credential !== '' && !isSameToken(credential, passedToken),
  );
  const hasCredential = (name: string, value: string) =>
    credentials.some((credential) =>
      credential.length < UNIQUE_LENGTH_MIN
        ? /token/i.test(name) && isSameToken(value.trim(), credential)
        : value.includes(credential),
    );
  const left = Object.entries(own).flatMap(([name, value]) => {
    if (value === undefined || unseen.includes(name) || hasCredential(name, value)) return [];
    return !onlySecrets || plain.test(name) ? [[name, value] as const] : [];
  });
  const stored = Object.fromEntries(left);
  return keepsOwn ? { ...secrets, ...stored } : { ...stored, ...secrets };
}
