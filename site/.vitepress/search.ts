import type { DefaultTheme } from 'vitepress';

/** VitePress sends the functions in `miniSearch` to the browser as text, so they cannot use anything outside them. */
export const search: NonNullable<DefaultTheme.Config['search']> = {
  provider: 'local',
  options: {
    detailedView: true,
    _render(source, env, md) {
      // Operations are found by name, purpose and path. Their fields would match nearly every word.
      const isReference = env.relativePath.startsWith('docs/reference/api-reference/');
      const text = isReference
        ? source.replace(/^## Messages$[\s\S]*|^(\||Request:|Response:).*$/gm, '')
        : source;
      const html = md.render(text, env);
      return env.frontmatter?.['search'] === false || env.relativePath === 'docs/README.md'
        ? ''
        : html;
    },
    miniSearch: {
      options: {
        // A name such as "kv.put" is also one term. Its "=" keeps a search for "kv" from matching it as a prefix.
        tokenize: (text) => [
          ...text.split(/[^\p{L}\p{N}]+/u),
          ...(text.match(/\w+\.[\w-]+/g) ?? []).map((name) => `=${name}`),
        ],
        // People type whole questions, in which these words would outweigh the subject.
        processTerm: (term) =>
          /^(a|an|and|are|can|do|does|for|how|i|in|is|it|my|of|on|the|to|what|when)$/i.test(term)
            ? null
            : term
                .toLowerCase()
                .replace(/(?<=\w{3})ies$/, 'y')
                .replace(/(?<=\w\w[^s])s$/, ''),
      },
      searchOptions: {
        fuzzy: (term) => (term.length > 5 ? 0.2 : false),
        boost: { title: 4, titles: 2, text: 1 },
        // Guides come first, unless the search has the name of an operation.
        boostDocument: (id, term) => {
          if (term.startsWith('=')) return 4;
          return /^\/(docs\/reference\/api-reference\/|CHANGELOG)/.test(id) ? 0.3 : 1;
        },
      },
    },
  },
};
