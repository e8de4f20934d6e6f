import { dirname, join, relative } from 'node:path';
import { anchorOf } from '../dead-links.ts';

/** The parts of the manual, which are the sections of `docs/README.md`. */
export const PARTS = ['Getting started', 'Guides', 'Concepts', 'Reference'] as const;

type Pages = ReadonlyMap<string, string | Buffer>;

/** An entry of VitePress's sidebar. */
interface Entry {
  readonly text: string;
  readonly link?: string;
  readonly collapsed?: boolean;
  readonly items?: readonly Entry[];
}

/** The generated page that lists the pages of a part. */
export const overviewOf = (part: string) => `docs/all-${anchorOf(part)}.md`;

/** The menu and the sidebars, from the lists in `docs/README.md` and in the index of the API reference. */
export function navigationOf(pages: Pages) {
  const list = sectionsOf(String(pages.get('docs/README.md')), '##');
  const parts = PARTS.map((text) => ({
    text,
    link: `/${overviewOf(text)}`,
    collapsed: true,
    items: entriesOf(list.get(text) ?? '', '###', 'docs', pages),
  }));
  const index = String(pages.get('docs/reference/api-reference.md'));
  const reference = [
    { text: 'Reference', link: `/${overviewOf('Reference')}` },
    { text: 'API reference', link: '/docs/reference/api-reference.md' },
    ...entriesOf(index, '##', 'docs/reference', pages),
  ];
  const nav = parts.map((part) => ({
    text: part.text,
    link: part.link,
    activeMatch: `^(${pathsIn(part).join('|')})(/|$)`,
  }));
  return { nav, sidebar: { '/docs/reference/api-reference/': reference, '/': parts } };
}

/** The text below each heading of one level. The text before the first has the heading "". */
export function sectionsOf(text: string, level: string): ReadonlyMap<string, string> {
  const pieces = ['', ...text.split(new RegExp(`^${level} (.+)$`, 'm'))];
  return new Map(pieces.flatMap((one, at) => (at % 2 === 0 ? [[one, pieces[at + 1] ?? '']] : [])));
}

/** An entry for each item `- [Title](page.md): ...`, in a group if it stands below a heading. */
function entriesOf(text: string, level: string, folder: string, pages: Pages): readonly Entry[] {
  return [...sectionsOf(text, level)].flatMap(([heading, section]): readonly Entry[] => {
    const items = [...section.matchAll(/^- \[(.+?)\]\((.+?)\)/gm)].map(
      ([, title = '', link = '']) => entryOf(title, join(folder, link), pages),
    );
    return heading === '' ? items : [{ text: heading, collapsed: true, items }];
  });
}

/** The README of a folder such as `deploy/` brings the pages below it, unless the list has them itself. */
function entryOf(title: string, page: string, pages: Pages): Entry {
  const entry = { text: title.replaceAll('`', ''), link: `/${page}` };
  if (!page.endsWith('/README.md')) return entry;
  const list = String(pages.get('docs/README.md'));
  const items = [...pages]
    .filter(([name]) => name.startsWith(`${dirname(page)}/`) && name.endsWith('.md'))
    .filter(([name]) => !list.includes(`](${relative('docs', name)})`))
    .map(([name, text]) => ({ text: /^# (.+)/m.exec(String(text))?.[1] ?? name, link: `/${name}` }))
    .sort((one, other) => one.text.localeCompare(other.text));
  return items.length === 0 ? entry : { ...entry, collapsed: true, items };
}

function pathsIn({ link, items = [] }: Entry): readonly string[] {
  return [...(link === undefined ? [] : [link.replace(/\.md.*/, '')]), ...items.flatMap(pathsIn)];
}
