import { existsSync, globSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, extname, join, relative } from 'node:path';
import { Messages } from '../protocol/collect.ts';
import { referenceIndex, referencePage } from '../protocol/reference.ts';
import { allGroups } from '../protocol/stale-files.ts';
import { overviewOf, PARTS, sectionsOf } from './navigation.ts';

/** Code, which stays as it is; a comment; or the path of a relative link. */
const CODE_COMMENT_OR_LINK =
  /^ *(`{3,})[\s\S]*?^ *\1|`[^`]*`|<!--[\s\S]*?-->|(?<=\]\()(?![a-z]+:)([^)#\s]+)/gm;
const IMAGE = /\.(png|svg)$/;

/**
 * The pages and images of the site, by path: the manual, the generated pages, and everything that they link to. They
 * have the same paths as in the repository, so relative links work in both.
 */
export function sitePages(): ReadonlyMap<string, string | Buffer> {
  const pages = new Map<string, string | Buffer>();
  const waiting = generatedPages();
  const addLinked = (page: string, link: string): string => {
    const target = join(dirname(page), link);
    // A dead link stays, and is reported with the others.
    if (target.startsWith('..') || !existsSync(target)) return link;
    if (IMAGE.test(target)) pages.set(target, readFileSync(target));
    else if (!target.endsWith('.md')) {
      // VitePress skips names that begin with a dot.
      const shown = `files/${target.replace(/\/$/, '').replace(/(?<=^|\/)\./g, 'dot-')}.md`;
      pages.set(shown, filePage(target));
      return relative(dirname(page), shown);
    } else if (!waiting.has(target)) waiting.set(target, readFileSync(target, 'utf8'));
    return link;
  };
  for (const page of globSync('docs/**/*.md')) addLinked('.', page);
  for (const [page, text] of waiting) {
    const shown = text.replace(CODE_COMMENT_OR_LINK, (found, _, link?: string) => {
      if (link !== undefined) return addLinked(page, link);
      return found.startsWith('<!--') ? '' : found;
    });
    pages.set(page, shown);
  }
  return pages;
}

function generatedPages(): Map<string, string> {
  const groups = allGroups();
  const messages = new Messages(groups);
  const list = readFileSync('docs/README.md', 'utf8');
  const reference =
    readFileSync('docs/reference/api-reference.md', 'utf8') + referenceIndex(groups);
  const pages = new Map([
    ['index.md', frontPage()],
    ['docs/reference/api-reference.md', `---\npageClass: overview\n---\n${reference}`],
  ]);
  for (const group of groups)
    pages.set(`docs/reference/api-reference/${group.name}.md`, referencePage(group, messages));
  for (const part of PARTS) {
    const body = sectionOf('docs/README.md', list, part)
      .replace(/^###/gm, '##')
      .replace(/^(- .*?\)):/gm, '$1');
    pages.set(overviewOf(part), `---\npageClass: overview\nsearch: false\n---\n# ${part}\n${body}`);
  }
  return pages;
}

/** The front page takes its claims and figures from the README, so that they stand in one place. */
function frontPage(): string {
  const readme = readFileSync('README.md', 'utf8');
  const [, summary = ''] = readme.split('\n\n');
  const [example = ''] = /^```console[\s\S]*?^```/m.exec(readme) ?? [];
  return readFileSync('site/front-page.md', 'utf8').replace(
    /<!-- README: (.+) -->/g,
    (_, name: string) => ({ summary, example })[name] || sectionOf('README.md', readme, name),
  );
}

function sectionOf(page: string, text: string, heading: string): string {
  const section = sectionsOf(text, '##').get(heading);
  if (section === undefined) throw new Error(`${page}: the site needs a section "${heading}"`);
  return section;
}

/** Shows a file or folder that a page links to, because the site cannot know where the repository is hosted. */
function filePage(path: string): string {
  const content = statSync(path).isDirectory()
    ? readdirSync(path).join('\n')
    : readFileSync(path, 'utf8').trimEnd();
  const fence = '`'.repeat(8);
  const head = `---\nsearch: false\naside: false\nnext: false\n---\n# \`${path}\``;
  return `${head}\n\n${fence}${extname(path).slice(1)}\n${content}\n${fence}\n`;
}
