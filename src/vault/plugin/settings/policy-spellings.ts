/**
 * Roles store the names of their policies in lower case. Terraform compares them with what it wrote, so a record also
 * has its `spellings` with capitals. They grant nothing.
 */
import type { Caller } from '../../records/caller.ts';
import { isOfTerraform } from '../../records/terraform-run.ts';

interface Spelled {
  readonly tokenPolicies?: readonly string[];
  readonly spellings?: readonly string[];
}

/** Returns the record that a write stores. */
export function withSpellings<Stored extends object>(
  c: { readonly caller: Caller },
  { tokenPolicies }: { readonly tokenPolicies?: { readonly items: readonly string[] } | undefined },
  before: (object & Spelled) | undefined,
  record: Stored,
): Stored {
  const sent = tokenPolicies?.items.filter((name) => /[A-Z]/.test(name));
  if (sent?.length && isOfTerraform(c.caller.record)) return { ...record, spellings: sent };
  if (before?.spellings === undefined) return record;
  return { ...record, spellings: sent === undefined ? before.spellings : undefined };
}

/** Returns the record that a read shows. */
export function asSpelled<Stored extends object>(record: Stored): Stored {
  const { spellings, tokenPolicies = [] }: Spelled = record;
  if (spellings === undefined) return record;
  const spelled = (name: string) => spellings.find((one) => one.toLowerCase() === name) ?? name;
  return { ...record, tokenPolicies: tokenPolicies.map(spelled), spellings: undefined };
}
