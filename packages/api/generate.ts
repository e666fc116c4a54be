// Writes what is derived: the published documents from the contract, and the dashboard as one module of texts, so that it
// travels inside a bundle. Run it after a change of either; a test fails while they differ.
import { writeFileSync } from 'node:fs';
import { buildDashboard } from './build-dashboard.ts';
import { openApi30 } from './src/contract/document-30.ts';
import { openApi31 } from './src/contract/document.ts';

const write = (name: string, text: string): void => writeFileSync(new URL(name, import.meta.url), text);

write('openapi.json', `${JSON.stringify(openApi31(), null, 2)}\n`);
write('openapi-3.0.json', `${JSON.stringify(openApi30(), null, 2)}\n`);
write('src/generated/dashboard-files.ts', buildDashboard());
