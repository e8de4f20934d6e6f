import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';

/** Finds links between pages whose file or heading doesn't exist. */
export function deadLinks(pages: readonly string[]): readonly string[] {
  const texts = new Map(pages.map((page) => [normalize(page), textOf(page)]));
  const headings = new Map([...texts].map(([page, text]) => [page, anchorsOf(text)]));
  return [...texts].flatMap(([page, text]) =>
    [...text.matchAll(/\]\(([^)\s]+)\)/g)].flatMap(([, link = '']) => {
      if (/^[a-z]+:/.test(link)) return [];
      const [path = '', heading] = link.split('#');
      const target = path === '' ? page : normalize(join(dirname(page), path));
      const isDead =
        !existsSync(target) ||
        (heading !== undefined && headings.get(target)?.has(heading) === false);
      return isDead ? [`${page}: a link leads nowhere: ${link}`] : [];
    }),
  );
}

/** Pages of the manual that are missing in its list, `docs/README.md`. */
export function unlistedPages(pages: readonly string[]): readonly string[] {
  const list = textOf('docs/README.md');
  return pages
    .filter((page) => page.startsWith('docs/') && page !== 'docs/README.md')
    .filter((page) => !list.includes(`](${relative('docs', page)})`))
    .map((page) => `docs/README.md: no link to ${relative('docs', page)}`);
}

function textOf(page: string): string {
  return readFileSync(page, 'utf8').replace(/^```[\s\S]*?^```/gm, '');
}

/**
 * The anchors of all headings, as Markdown viewers generate them, and older names of headings that other
 * sites still link to.
 */
function anchorsOf(text: string): ReadonlySet<string> {
  const former = [...text.matchAll(/<a id="([^"]+)">/g)].map(([, id = '']) => id);
  const headings = [...text.matchAll(/^#+ (.+)$/gm)].map(([, heading = '']) =>
    anchorOf(heading.replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')),
  );
  return new Set([...former, ...headings]);
}

/** The anchor that GitHub gives a heading. The documentation site uses the same. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}_ -]/gu, '')
    .replaceAll(' ', '-');
}

/** A page of the manual that a message, alert or comment names, perhaps with a heading before it or an anchor after it. */
const REFERENCE = /(?:"([^"\n]+)" in )?\b(docs\/[\w/-]+\.md)(?:#([\w-]+))?/g;

/** Finds references from other files to pages or headings that don't exist. */
export function deadReferences(files: readonly string[]): readonly string[] {
  return files.flatMap((file) =>
    [...readFileSync(file, 'utf8').matchAll(REFERENCE)].flatMap(
      ([whole, heading, page = '', anchor]) => {
        const anchors = existsSync(page) ? [...anchorsOf(textOf(page))] : [];
        const isFound = anchors.some((one) =>
          anchor === undefined ? one.startsWith(anchorOf(heading ?? '')) : one === anchor,
        );
        return isFound ? [] : [`${file}: the manual has no ${whole}`];
      },
    ),
  );
}
