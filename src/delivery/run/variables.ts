import { plainNumber, StrongroomError, stringifyExactly } from '../../lib/index.ts';
import {
  locationText,
  type SecretFields,
  type SecretLocation,
  type WantedSecrets,
} from './wanted.ts';

/**
 * Variables that can make a program, its shell or its libraries run other code, trust other servers or find other
 * files. Nobody should get this power just because they can write a secret.
 */
const RISKY_NAMES = new Set(
  `PATH HOME USER LOGNAME SHELL PWD OLDPWD IFS ENV BASH_ENV CDPATH GLOBIGNORE PROMPT_COMMAND PS1 PS4 SHELLOPTS BASHOPTS
  TMPDIR TEMP TMP TERM TERMINFO LANG GCONV_PATH LOCPATH NLSPATH HOSTALIASES RESOLV_HOST_CONF EDITOR VISUAL PAGER BROWSER
  NODE_OPTIONS NODE_PATH NODE_EXTRA_CA_CERTS NODE_TLS_REJECT_UNAUTHORIZED NODE_REPL_EXTERNAL_MODULE
  PYTHONPATH PYTHONHOME PYTHONSTARTUP PYTHONUSERBASE PYTHONWARNINGS PYTHONBREAKPOINT
  PERL5LIB PERL5OPT PERL5DB PERLLIB RUBYLIB RUBYOPT GEM_HOME GEM_PATH BUNDLE_GEMFILE PHPRC PHP_INI_SCAN_DIR
  JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS CLASSPATH CATALINA_OPTS MAVEN_OPTS GRADLE_OPTS
  DOTNET_STARTUP_HOOKS CORECLR_PROFILER CORECLR_PROFILER_PATH GOFLAGS RUSTC_WRAPPER LUA_PATH LUA_CPATH LUA_INIT
  OPENSSL_CONF OPENSSL_MODULES OPENSSL_ENGINES SSL_CERT_FILE SSL_CERT_DIR CURL_HOME WGETRC`.split(
    /\s+/,
  ),
);
const RISKY_FAMILIES =
  /^(?:LD_|DYLD_|LC_|XDG_|BASH_FUNC_|GIT_|npm_config_|NPM_CONFIG_|STRONGROOM_|CORECLR_|COR_)/;

type Fields = Readonly<Record<string, unknown>>;

interface Source {
  readonly secret: SecretFields;
  readonly field: string;
  /** The variable's name before its invalid characters are replaced. */
  readonly wanted: string;
}

export interface Variables {
  readonly values: Readonly<Record<string, string>>;
  /** Names of fields that were left out, because such a variable would change how a program works. */
  readonly refused: readonly string[];
}

/** Linux's limit for a variable with its name (MAX_ARG_STRLEN). */
const VARIABLE_BYTES_MAX = 128 * 1024;

/**
 * The variables for a program.
 *
 * @param fieldsOf the fields of each secret, by `locationText`.
 * @throws StrongroomError `cli.no-such-field`, `cli.usage`, `delivery.unfit-value`. The messages contain no values.
 */
export function variablesOf(
  { secrets, variables }: WantedSecrets,
  fieldsOf: ReadonlyMap<string, Fields>,
): Variables {
  const values = new Map<string, string>();
  const refused: string[] = [];
  for (const [name, { secret, field }] of sourcesOf(secrets, fieldsOf)) {
    const value = fieldsOf.get(locationText(secret))?.[field];
    if (isRiskyName(name)) refused.push(name);
    else values.set(name, toVariableValue(name, value, secret, field));
  }
  for (const [name, location] of Object.entries(variables)) {
    const fields = fieldsOf.get(locationText(location)) ?? {};
    if (!Object.hasOwn(fields, location.field)) throw noSuchField(location, location.field, fields);
    values.set(name, toVariableValue(name, fields[location.field], location, location.field));
  }
  return {
    values: Object.fromEntries(values),
    refused: refused.filter((name) => !values.has(name)),
  };
}

/** The field for each variable. A later secret overrides a field only by the same name, never by a converted one. */
function sourcesOf(
  secrets: readonly SecretFields[],
  fieldsOf: ReadonlyMap<string, Fields>,
): ReadonlyMap<string, Source> {
  const sources = new Map<string, Source>();
  for (const secret of secrets) {
    const fields = fieldsOf.get(locationText(secret)) ?? {};
    if (secret.field !== undefined && !Object.hasOwn(fields, secret.field))
      throw noSuchField(secret, secret.field, fields);
    for (const field of secret.field === undefined ? Object.keys(fields) : [secret.field]) {
      const wanted = secret.prefix + (secret.isUpperCase ? field.toUpperCase() : field);
      const name = wanted.replace(/[^A-Za-z0-9_]/g, '_').replace(/^(?=\d)/, '_');
      const other = sources.get(name);
      if (other !== undefined && (other.secret === secret || other.wanted !== wanted)) {
        const paths = new Set([other.secret, secret].map(locationText));
        throw new StrongroomError(
          'cli.usage',
          `Cannot turn the fields of ${[...paths].join(' and ')} into variables: ${JSON.stringify(other.field)} and ${JSON.stringify(field)} would both be ${name}; list them individually`,
        );
      }
      sources.set(name, { secret, field, wanted });
    }
  }
  return sources;
}

function noSuchField(location: SecretLocation, field: string, fields: Fields): StrongroomError {
  const there = Object.keys(fields).join(', ') || 'no fields';
  return new StrongroomError(
    'cli.no-such-field',
    `Cannot find the field ${JSON.stringify(field)} in ${locationText(location)}: it has ${there}`,
  );
}

/** Converts a field to a variable's value: text stays as it is, and everything else becomes JSON. */
function toVariableValue(
  name: string,
  value: unknown,
  location: SecretLocation,
  field: string,
): string {
  const plain = plainNumber(value);
  const text = typeof plain === 'string' ? plain : plain === null ? '' : stringifyExactly(plain);
  const bytes = Buffer.byteLength(text) + Buffer.byteLength(name) + 2;
  const isTooLong = bytes > VARIABLE_BYTES_MAX;
  if (!isTooLong && !text.includes('\0')) return text;
  const why = isTooLong
    ? `it has ${bytes} bytes, and the system's limit is ${VARIABLE_BYTES_MAX}`
    : 'it contains a zero byte, which a variable cannot hold';
  throw new StrongroomError(
    'delivery.unfit-value',
    `Cannot pass the field ${JSON.stringify(field)} of ${locationText(location)} as a variable: ${why}`,
  );
}

/** Whether a variable of this name has to be requested explicitly. */
export function isRiskyName(name: string): boolean {
  return RISKY_NAMES.has(name) || RISKY_FAMILIES.test(name);
}
