// The entry point of `npm run lifecycle` and `npm run migrations`; see README.md.
import { enableCompileCache } from 'node:module';
import { COMPILE_CACHE } from '../runner/compile-cache.ts';

enableCompileCache(COMPILE_CACHE);
const { command } = await import('./command.ts');
process.exitCode = await command(process.argv.slice(2), process);
