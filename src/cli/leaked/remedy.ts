import type { Cli } from '../cli.ts';

/** How a leak was ended, and the secret that programs read from now on, if any. */
export interface Remedy {
  readonly done: string;
  /** The leaked secret had already ended, or never was valid. */
  readonly hadEnded?: true;
  /** The users of the leaked secret, and their addresses. */
  readonly uses?: string;
  readonly read?: string;
  /** The secrets that link to that one. */
  readonly linking?: readonly string[];
  /** The context for calls about the new secret, if that is in another namespace. */
  readonly cli?: Cli;
}
