// Generates the OpenAPI documents from the contract, and the dashboard as one module of strings so that it can be
// bundled. Run it after changing either; a test fails while the committed files are stale.
import { writeFileSync } from 'node:fs';
import { buildPages } from '@hypersync/web/build';
import { openApi30 } from './src/contract/document-30.ts';
import { openApi31 } from './src/contract/document.ts';

const write = (name: string, text: string): void => writeFileSync(new URL(name, import.meta.url), text);

write('openapi.json', `${JSON.stringify(openApi31(), null, 2)}\n`);
write('openapi-3.0.json', `${JSON.stringify(openApi30(), null, 2)}\n`);
write('src/generated/dashboard-files.ts', buildPages(new URL('src/dashboard/', import.meta.url)));
