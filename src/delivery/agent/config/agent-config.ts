import type { VaultHttpOptions } from '../../../client/vault-http/index.ts';
import type { LoginMethod } from '../../login/index.ts';

/** The configuration of an agent. Times are in milliseconds, paths as the user wrote them. */
export interface AgentConfig {
  readonly connection: VaultHttpOptions;
  readonly login: LoginConfig | undefined;
  readonly sinks: readonly SinkConfig[];
  readonly templates: readonly TemplateConfig[];
  readonly variables: readonly VariableConfig[];
  readonly program: ProgramConfig | undefined;
  readonly reads: ReadsConfig;
  readonly proxy: ProxyConfig | undefined;
  readonly persist: PersistConfig | undefined;
  readonly listeners: readonly ListenerConfig[];
  /** Whether the agent revokes its token when a signal stops it. */
  readonly revokesOnShutdown: boolean;
  /** Whether the agent exits once everything is written. */
  readonly endsWhenWritten: boolean;
  readonly pidFile: string | undefined;
  /** This file is created once everything is written. */
  readonly readyFile: string | undefined;
  readonly log: LogConfig;
}

export interface LoginConfig {
  readonly method: LoginMethod;
  readonly backoff: { readonly minMs: number; readonly maxMs: number };
  readonly endsOnFailure: boolean;
  readonly wrapTtlMs: number | undefined;
}

/** A file to which the agent writes its token. */
export interface SinkConfig {
  readonly path: string;
  readonly mode: number | undefined;
  readonly uid: number | undefined;
  readonly gid: number | undefined;
  readonly wrapTtlMs: number | undefined;
}

export interface TemplateText {
  /** The template's name in errors: its source file, or its line in the configuration. */
  readonly name: string;
  readonly text: string;
  readonly left: string | undefined;
  readonly right: string | undefined;
  /** `error_on_missing_key`, if it is set. */
  readonly isStrict: boolean | undefined;
  readonly forbidden: readonly string[];
  readonly sandbox: string | undefined;
}

export interface TemplateConfig {
  readonly template: TemplateText;
  readonly destination: string;
  readonly mode: number | undefined;
  readonly uid: number | undefined;
  readonly gid: number | undefined;
  readonly makesFolders: boolean;
  readonly keepsFormer: boolean;
  /** The name of a set of files that are replaced together. */
  readonly fileSet: string | undefined;
  /** How long to wait for further changes before the file is written. */
  readonly wait: WaitConfig;
  readonly command: CommandConfig | undefined;
  readonly signal: SignalConfig | undefined;
}

export interface WaitConfig {
  /** How long there must be no further change before the file is written. */
  readonly minMs: number;
  readonly maxMs: number;
}

export interface CommandConfig {
  /** A program with its arguments, or one line for the shell. */
  readonly command: readonly string[];
  readonly timeoutMs: number;
  readonly env: Readonly<Record<string, string>>;
}

export interface SignalConfig {
  readonly pidFile: string;
  readonly signal: NodeJS.Signals;
}

export interface VariableConfig {
  readonly name: string;
  readonly template: TemplateText;
}

export interface ProgramConfig {
  readonly command: readonly string[];
  readonly restarts: boolean;
  readonly stopSignal: NodeJS.Signals;
}

export interface ReadsConfig {
  /** How often to check for changes that the server does not report. */
  readonly everyMs: number;
  readonly endsOnFailure: boolean;
  readonly failuresMax: number;
  readonly perSecondMax: number;
  readonly atOnceMax: number;
}

export interface ProxyConfig {
  /** Which requests use the agent's own token: those without a token, or all. */
  readonly ownToken: 'never' | 'without' | 'always';
  readonly hasCache: boolean;
}

/** The cache that an agent leaves for the next one. */
export interface PersistConfig {
  /** The folder of the cache. */
  readonly path: string;
  /** Whether the cache is still updated after the next agent has loaded it. */
  readonly keepsAfterImport: boolean;
  readonly endsOnFailure: boolean;
  /** File with the token of a service account. An agent with another account can't use the cache. */
  readonly accountFile: string | undefined;
  /** File with a key, instead of a generated key in memory. */
  readonly keyFile: string | undefined;
}

export type ListenerConfig = {
  readonly requiresHeader: boolean;
  /** The public host names under which programs may use the agent's token. */
  readonly hosts: readonly string[] | 'any';
  readonly isMetricsOnly: boolean;
  readonly canQuit: boolean;
} & (
  | {
      readonly kind: 'tcp';
      readonly address: string;
      readonly tls: { readonly certificateFile: string; readonly keyFile: string } | undefined;
    }
  | {
      readonly kind: 'unix';
      readonly path: string;
      readonly mode: number | undefined;
      readonly uid: number | undefined;
      readonly gid: number | undefined;
    }
);

export interface LogConfig {
  readonly level: 'debug' | 'info' | 'warn' | 'error';
  readonly isJson: boolean;
  readonly file: string | undefined;
}
