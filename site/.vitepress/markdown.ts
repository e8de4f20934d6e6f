import type { MarkdownOptions, MarkdownRenderer } from 'vitepress';
import { anchorOf } from '../../scripts/dead-links.ts';

/** A row with more characters does not fit on a phone. */
const ROW_CHARACTERS_MAX = 44;

/** The pages are written for a git host, so VitePress must read them in the same way. */
export const markdown: MarkdownOptions = {
  anchor: { slugify: anchorOf },
  attrs: { disable: true },
  linkify: false,
  languageAlias: { haproxy: 'ini' },
  theme: { light: 'github-light-high-contrast', dark: 'github-dark-default' },
  config: (md) =>
    md.disable('emoji').use(literalText).use(indentedCode).use(diagrams).use(tablesForPhones),
};

/** Shows `<name>` and `{{ name }}` as text, which Vue would take for a component and an expression. */
function literalText(md: MarkdownRenderer): void {
  md.core.ruler.before('block', 'html-on-front-page', ({ env }) => {
    md.set({ html: env.relativePath === 'index.md' });
  });
  md.inline.ruler.before('html_inline', 'anchors-and-breaks', (state, isSilent) => {
    const [tag] = /^<(a id="[\w-]+"><\/a|br ?\/?)>/.exec(state.src.slice(state.pos)) ?? [];
    if (tag === undefined) return false;
    if (!isSilent) state.push('html_inline', '', 0).content = tag;
    state.pos += tag.length;
    return true;
  });
  for (const name of ['text', 'code_inline']) {
    const render = md.renderer.rules[name];
    md.renderer.rules[name] = (...args) => render?.(...args).replaceAll('{{', '&#123;&#123;') ?? '';
  }
}

/** VitePress styles only fenced code. */
function indentedCode(md: MarkdownRenderer): void {
  md.core.ruler.after('block', 'indented-code', ({ tokens }) => {
    for (const token of tokens) if (token.type === 'code_block') token.type = 'fence';
  });
}

function diagrams(md: MarkdownRenderer): void {
  const { fence } = md.renderer.rules;
  md.renderer.rules.fence = (tokens, at, ...rest) =>
    tokens[at]?.info === 'mermaid'
      ? `<MermaidDiagram source="${encodeURIComponent(tokens[at].content)}" />`
      : (fence?.(tokens, at, ...rest) ?? '');
}

/** Marks wide tables and labels each cell with its column, so that the style sheet can stack the cells of a row. */
function tablesForPhones(md: MarkdownRenderer): void {
  md.renderer.rules['table_open'] = (tokens, start) => {
    const labels: string[] = [];
    let [column, characters, isWide] = [0, 0, false];
    for (let at = start; ; at += 1) {
      const token = tokens[at];
      if (token === undefined || token.type === 'table_close') break;
      if (token.type === 'tr_open') [column, characters] = [0, 0];
      if (token.tag !== 'th' && token.tag !== 'td') continue;
      if (token.nesting !== 1) continue;
      const text = (tokens[at + 1]?.children ?? []).map(({ content }) => content).join('');
      if (token.tag === 'th') labels.push(text);
      else token.attrSet('data-label', labels[column++] ?? '');
      characters += text.length + 3;
      isWide ||= characters > ROW_CHARACTERS_MAX;
    }
    return `<table tabindex="0"${isWide ? ' class="wide"' : ''}>\n`;
  };
}
