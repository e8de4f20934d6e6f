import { type Life, StrongroomError } from '../../../lib/index.ts';

/** The result of a read: the body of a response, or the bytes of a file. See `Known` of templates. */
export type Found = NonNullable<unknown>;

export interface Answer {
  readonly found: Found;
  /** The secret's lease, which ends with the token that requested it. */
  readonly lease?: Lease | undefined;
  /** How long the result is valid without another read; undefined if it can change at any time. */
  readonly goodForMs?: number | undefined;
  /** How old the result already was, because the node is in an outage. */
  readonly ageMs?: number;
  /** Whether this is a static role's login, whose `ttl` differs in each response. */
  readonly isStaticLogin?: boolean;
  /** Where the server reports changes, and the revision of this response; 0: unknown. */
  readonly followed?:
    | { readonly mount: string; readonly path: string; readonly revision: number }
    | undefined;
}

/** The secret does not exist. */
export class AbsentSecret extends StrongroomError {
  /** Where the server reports changes. */
  readonly followed: Answer['followed'];

  constructor(message: string, followed: Answer['followed']) {
    super('kv.not-found', message, { details: { status: 404 } });
    this.followed = followed;
  }
}

export interface Lease extends Life {
  readonly id: string;
  readonly token: string;
  /** The namespace in its request's header, if that was not the agent's. */
  readonly namespace?: string | undefined;
  /** The namespaces at the start of its request's path, such as "team/". */
  readonly prefix?: string;
}

/** When the version in a response of KV 2 is deleted; Infinity: never. Watches don't report this, because nothing is written. */
export function deletionMsOf(body: unknown): number {
  const { data } = (body ?? {}) as { readonly data?: { readonly metadata?: unknown } | null };
  const { deletion_time: time } = (data?.metadata ?? {}) as { readonly deletion_time?: unknown };
  return (typeof time === 'string' && Date.parse(time)) || Infinity;
}
