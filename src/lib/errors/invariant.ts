/** A broken invariant, which is a bug. Only the top level of the process catches it, logs it and exits. */
export class InvariantError extends Error {
  static readonly EXIT_STATUS = 70;
  override readonly name = 'InvariantError';
  readonly facts: Readonly<Record<string, unknown>>;

  constructor(message: string, facts: Readonly<Record<string, unknown>>) {
    super(message);
    this.facts = facts;
  }
}

/**
 * Stops the node if `condition` is false. The check is cheap and stays on in production, because a crash is better than
 * corruption.
 *
 * @param facts numbers and ids only, never secret values: they are logged.
 * @throws InvariantError
 */
export function invariant(
  condition: boolean,
  message: string,
  facts: Readonly<Record<string, unknown>> = {},
): asserts condition {
  if (!condition) throw new InvariantError(message, facts);
}

/** Closes an exhaustive `switch`: it compiles only if every case is handled. */
export function unreachable(value: never): never {
  throw new InvariantError('Unreachable case', { value: String(value) });
}
