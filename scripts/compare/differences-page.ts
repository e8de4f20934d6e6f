import { readFileSync } from 'node:fs';
import { areaNames, loadArea } from './search/search-areas.ts';

export const DIFFERENCES_PAGE = 'docs/reference/vault-differences.md';
const TABLE =
  /(?<=<!-- `npm run generate` writes this table from scripts\/compare\/areas\. -->\n\n)(?:\|.*\n)+/;

/** The manual's page with the current table of the areas' deliberate differences. Its columns are not yet aligned. */
export async function differencesPage(): Promise<string> {
  const rows = new Set(['| area | request | Vault | Strongroom | why |', '| - | - | - | - | - |']);
  for (const name of areaNames())
    for (const { request, vault, ours, why } of (await loadArea(name)).deliberate) {
      // Areas whose names begin alike may share a difference, which then has one row.
      const cells = [name.replace(/-.*/, ''), request, vault, ours, why];
      rows.add(`| ${cells.map((text) => text.replaceAll('|', '\\|')).join(' | ')} |`);
    }
  const page = readFileSync(DIFFERENCES_PAGE, 'utf8');
  if (!TABLE.test(page))
    throw new Error(`${DIFFERENCES_PAGE} lacks the comment above its generated table`);
  return page.replace(TABLE, () => `${[...rows].join('\n')}\n`);
}
