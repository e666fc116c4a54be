/** @file Writes openapi.json, the record of the contract. A test fails while the committed document is stale. */
import { writeFileSync } from 'node:fs';
import { openApi31 } from './src/contract/document.ts';

writeFileSync(new URL('openapi.json', import.meta.url), `${JSON.stringify(openApi31(), null, 2)}\n`);
