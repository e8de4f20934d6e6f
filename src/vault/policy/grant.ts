import type { ParameterLimits } from './parameters.ts';
import type { Capability, Controlled, PartialRights, UseNote } from './policy-rule.ts';

/** The combined rules of a token's policies for one path. */
export interface Grant {
  readonly path: string;
  /** The names of the policies with these rules, if known. */
  readonly policies: readonly string[];
  readonly capabilities: ReadonlySet<Capability>;
  readonly limits: ParameterLimits | undefined;
  readonly wrappedOnly: boolean;
  /** How long a response must stay wrapped, if only wrapped responses are allowed. */
  readonly wrapping?: { readonly minMs: number; readonly maxMs: number };
  /** The capabilities that need approval. They aren't among `capabilities`. */
  readonly controlled?: Controlled;
  /** The capabilities that show only a part of a response. */
  readonly partial?: PartialRights;
  /** The recorders that note when the rules behind this grant are used. */
  readonly uses?: readonly UseNote[];
}
