import type { Arbitrary } from 'fast-check';
import type { Body, FieldOptions } from './declared-fields.ts';
import type { Difference } from './observations.ts';
import type { Side } from './side.ts';

/**
 * A part of the API that is searched for differences. Each file or folder in `areas/` exports one as `area`, and gets a
 * new pair of servers. A `Case` is plain JSON, so that it can be shrunk, printed and played again.
 */
export interface Area<Case = unknown> {
  /** Both servers use TLS, and ask for client certificates. */
  readonly tls?: boolean;
  /** How many cases are played at once. */
  readonly concurrency?: number;
  start(tools: Tools): Promise<Game<Case>>;
  readonly deliberate: readonly Deliberate<Case>[];
}

export interface Tools {
  /** Stops further servers, such as a database, at the end of the area's search. */
  readonly stack: AsyncDisposableStack;
  /** For a set-up that all cases share. */
  readonly ours: Side;
  readonly vault: Side;
  /**
   * Generates bodies from our declaration of a write.
   * @param type an engine, such as "pki", an auth method, such as "auth/jwt", or "sys" or "identity".
   * @param path below the mount, such as "roles/{name}".
   */
  readonly fields: (type: string, path: string, options?: FieldOptions) => Promise<Arbitrary<Body>>;
}

export interface Game<Case> {
  readonly cases: Arbitrary<Case>;
  /** Runs once for each server, at the same time. */
  play(input: Case, side: Side): Promise<void>;
}

/** A difference that we want. Its texts are a row of the manual's page of differences. */
export interface Deliberate<Case = unknown> {
  readonly request: string;
  readonly vault: string;
  readonly ours: string;
  /** Why our result is safe, or what our refusal protects. */
  readonly why: string;
  matches(difference: Difference & { readonly input: Case }): boolean;
}

export const defineArea = <Case>(area: Area<Case>): Area<Case> => area;
