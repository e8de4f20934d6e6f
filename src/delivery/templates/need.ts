import { stringifyExactly } from '../../lib/index.ts';

/** Data that a template needs before it can be rendered. */
export type Need =
  /** A read; with `written`, a write whose response is used. */
  | { readonly kind: 'secret'; readonly path: string; readonly written?: Written }
  /** The names in a folder. */
  | { readonly kind: 'list'; readonly path: string }
  /** A certificate, which is requested again shortly before it expires. */
  | { readonly kind: 'certificate'; readonly path: string; readonly written: Written }
  | { readonly kind: 'file'; readonly path: string };

export type Written = Readonly<Record<string, string>>;

/** Returns the key under which all templates share a need, so that a certificate and its private key always match. */
export function keyOfNeed(need: Need): string {
  const written =
    'written' in need
      ? Object.entries(need.written ?? {}).sort(([a], [b]) => (a < b ? -1 : 1))
      : [];
  return stringifyExactly([need.kind, need.path, written]);
}
