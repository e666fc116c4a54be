// The entry point of `npm run lifecycle` and `npm run migrations`; see README.md.
import { command } from './command.ts';

process.exitCode = await command(process.argv.slice(2), process);
