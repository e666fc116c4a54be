// The VitePress settings. `hyper-publish manual` copies this folder to `.vitepress`, and the manual to `pages`. These
// files are plain JavaScript because the types of VitePress are not installed in a checkout.
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { markdown } from './markdown.mjs';
import { navigationOf } from './navigation.mjs';

const sidebar = navigationOf(readFileSync('pages/index.md', 'utf8'));
const firstLink = (item) => item.link ?? firstLink(item.items[0]);

/** Browsers enforce that the site loads nothing from other hosts. VitePress needs inline scripts and `Function`. */
const POLICY = "default-src 'self' data: 'unsafe-inline' 'unsafe-eval'";

/** VitePress sends these functions to the browser as text, so they can use nothing else from this file. */
const miniSearch = {
  searchOptions: {
    combineWith: 'AND',
    // A query with an error code, however it is spelled and even within a pasted message, is a search for that code.
    tokenize: (query) => /\b(hs)[\s\p{Pd}_]?(\d+)/iu.exec(query)?.slice(1) ?? query.split(/[\s\p{P}]+/u),
    // A number that is one digit off, or is only the start of a code, means something else.
    fuzzy: (term) => (/\d/.test(term) ? false : 0.2),
    prefix: (term, place, terms) => !/^\d+$/.test(term) || terms[place - 1] === 'hs',
    boostDocument: (id, term, { title }) => {
      if (id.includes('/errors/HS-') && title.startsWith(`HS-${term}:`)) return 1000;
      return /\/(errors|reference|benchmarks|runtime|CHANGELOG|changelog)\b/.test(id) ? 0.4 : 1;
    },
  },
};

const MERMAID = 'node_modules/@mermaid-js/tiny/dist/mermaid.tiny.js';

/** Lists the modules that browsers get, from which `hyper-publish manual` writes the license notices. */
const listModules = {
  name: 'list-modules',
  apply: ({ build }) => !build?.ssr,
  generateBundle(_options, files) {
    const modules = Object.values(files).flatMap((file) => file.moduleIds ?? []);
    writeFileSync('modules.json', JSON.stringify([...modules, resolve(MERMAID)]));
  },
};

/** Only browsers search, but VitePress would index every page again for the bundle that renders the HTML files. */
const indexOnce = {
  name: 'index-once',
  enforce: 'pre',
  apply: ({ build }) => Boolean(build?.ssr),
  load: (id) => (id === '/@localSearchIndex' ? 'export default {}' : null),
};

export default {
  title: 'HyperSync',
  description: 'The manual of HyperSync',
  srcDir: 'pages',
  outDir: 'dist',
  metaChunk: true,
  head: [
    ['meta', { 'http-equiv': 'Content-Security-Policy', content: POLICY }],
    ['link', { rel: 'icon', href: 'data:,' }],
  ],
  markdown,
  themeConfig: {
    nav: sidebar.map((reader) => ({ text: reader.text, link: firstLink(reader) })),
    // Most pages describe one error code. The full sidebar would be most of their size and of the build's time.
    sidebar: { '/errors/HS-': [{ text: 'All error codes', link: '/errors/' }], '/': sidebar },
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, miniSearch } },
  },
  vite: { plugins: [listModules, indexOnce], build: { reportCompressedSize: false, chunkSizeWarningLimit: Infinity } },
  buildEnd({ outDir }) {
    cpSync('pages', outDir, { recursive: true, filter: (path) => !path.endsWith('.md') });
    cpSync(MERMAID, join(outDir, 'mermaid.js'));
  },
};
