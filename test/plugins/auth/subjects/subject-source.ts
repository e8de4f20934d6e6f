import { onTestFinished } from 'vitest';
import type { Payload } from '../../../../src/lib/index.ts';
import type { HttpVault } from '../../../api/http/http-vault.ts';

/** Logs in with a name at its source, and returns the entity; undefined if the login is refused. */
export type Enter = (name: string) => Promise<string | undefined>;

/** The system that gives names to those who log in with an auth method. */
export interface SubjectSource {
  readonly type: string;
  /** How the method is set up, if it is tested in several ways. */
  readonly variant?: string;
  readonly canRun?: boolean;
  /** The names that the source can have; by default, all. */
  readonly form?: RegExp;
  /** Names that the source has, but that cannot identify one entity. */
  readonly refused?: RegExp;
  /** Returns the same text for all names of one subject; by default, every name is a subject. */
  readonly subjectOf?: (name: string) => string;
  start(mount: Mount): Promise<Enter>;
}

/** A new mount of the method. */
export interface Mount {
  readonly http: HttpVault;
  readonly path: string;
  readonly nowMs: () => number;
  /** Writes a path of the mount, and fails unless that works. */
  readonly write: (path: string, body: Payload) => Promise<void>;
  readonly login: (body: Payload, path?: string) => ReturnType<Enter>;
}

/** Ignores the case of those generated letters that have exactly two cases. */
export const inAnyCase = (name: string): string =>
  name.replace(/[A-ZÉ]/g, (letter) => letter.toLowerCase());

/** Stops a server when the test ends. */
export function untilEnd<Server extends AsyncDisposable>(server: Server): Server {
  onTestFinished(async () => await server[Symbol.asyncDispose]());
  return server;
}
