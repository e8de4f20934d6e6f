import { namespaceNow } from '../components/address.ts';
import { inSession } from '../components/call.ts';
import { namespaceHeaders } from '../components/namespace-headers.ts';
import { post } from '../components/post.ts';

export interface Check {
  readonly id: string;
  readonly result: 'ok' | 'advice' | 'trouble' | 'unknown' | 'skipped';
  readonly title: string;
  readonly why: string;
  readonly troubles: readonly { readonly found: string; readonly mend: string }[];
  readonly notes?: readonly string[];
  readonly toInclude?: string;
}

/** The first page is opened often, and each run makes dozens of requests. */
const CACHED_MS = 10 * 60_000;
type Titles = readonly Pick<Check, 'result' | 'title'>[];
let latest: { checks: Titles; namespace: string; atMs: number } | undefined;

/** Has the node run the checks of `strongroom doctor`. */
export async function runChecks(request = {}): Promise<readonly Check[]> {
  const namespace = namespaceNow();
  const run = () => post<{ checks: Check[] }>('doctor', request, namespaceHeaders(namespace));
  const { checks } = await inSession(run);
  latest = { checks, namespace, atMs: Date.now() };
  return checks;
}

/** The latest results, or else those of the checks that are quick. */
export async function recentChecks(): Promise<Titles> {
  if (latest?.namespace === namespaceNow() && Date.now() - latest.atMs < CACHED_MS)
    return latest.checks;
  return await runChecks({ isQuick: true });
}
