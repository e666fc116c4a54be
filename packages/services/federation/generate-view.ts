// Generates the federation view as one module of strings, so that it can be bundled. A test fails while it is stale.
import { writeFileSync } from 'node:fs';
import { buildPages } from '@hypersync/web/build';

writeFileSync(
  new URL('src/generated/view-files.ts', import.meta.url),
  buildPages(new URL('src/view/', import.meta.url)),
);
