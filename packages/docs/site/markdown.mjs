/** The HTML of each block of code. VitePress renders a page once for the site and once for the search index. */
const highlighted = new Map();

/** Renders the pages as a Git host does: with the same anchors, and without Vue's or VitePress's own syntax. */
export const markdown = {
  html: false,
  linkify: false,
  attrs: { disable: true },
  anchor: {
    slugify: (heading) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\d _-]/gu, '')
        .replaceAll(' ', '-'),
  },
  config(md) {
    md.disable('emoji');
    const { highlight } = md.options;
    md.options.highlight = (...args) => highlighted.getOrInsertComputed(JSON.stringify(args), () => highlight(...args));
    const { rules } = md.renderer;
    for (const name of ['text', 'code_inline']) {
      const render = rules[name];
      rules[name] = (...args) => render(...args).replaceAll('{{', '&#123;&#123;');
    }
    const renderFence = rules.fence;
    rules.fence = (tokens, index, ...rest) => {
      const { info, content } = tokens[index];
      if (info === 'mermaid') return `<Diagram source="${encodeURIComponent(content)}" />`;
      return renderFence(tokens, index, ...rest);
    };
  },
};
