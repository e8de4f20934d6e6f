import { differingBuilds } from '../environments/differing-builds.ts';
import type { RunRecord } from '../runner/record.ts';
import { table } from './findings.ts';
import { formatMoment } from './format.ts';
import { html, type Markup } from './markup.ts';

/** Returns the build as a fact of the run, if all nodes ran the same one. */
export function buildFacts({ builds = [] }: RunRecord): readonly (readonly [string, string])[] {
  const [first] = builds;
  if (first === undefined || differingBuilds(builds) !== undefined) return [];
  return [['Build of all nodes', first.build]];
}

/** Returns a table with the builds of each node and their start times, if there was more than one. */
export function buildTable({ builds = [], cluster }: RunRecord): Markup | undefined {
  if (differingBuilds(builds) === undefined) return undefined;
  const planned = cluster.nodes.map((one) => one.name);
  const nodes = [...new Set([...planned, ...builds.map((one) => one.node)])];
  const rows = nodes.map((node) => {
    const own = builds.filter((one) => one.node === node);
    const words = own.map((one, at) => {
      const since =
        at === 0 ? '' : html` <span class="unit">from ${formatMoment(one.from)} on</span>`;
      return html`${at === 0 ? '' : ', then '}<code>${one.build}</code>${since}`;
    });
    return [html`<code>${node}</code>`, own.length === 0 ? 'did not say' : html`${words}`];
  });
  return html`<section id="builds"><h2>Which build each node ran</h2>
<p class="note">A version and a digest of the modules that ran: two nodes that say the same ran the same.</p>
${table(['Node', 'Build'], rows)}</section>`;
}
