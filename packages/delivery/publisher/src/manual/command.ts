import { resolve } from 'node:path';
import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';
import { ownCheckout } from '../own-checkout.ts';

/** Adds the `manual` command. */
export function addManualCommand(program: Command, add: AddCommand): void {
  add<{ out: string; base: string; source: string }>(
    program,
    'manual',
    'build the manual as a static site for customers, with search and without requests to other hosts',
    ['hyper-publish manual --out site', 'hyper-publish manual --out /var/www/html/manual --base /manual/'],
    async ({ console }, { out, base, source }) => {
      const [{ withCheckout }, { buildSite }] = [await import('../build/checkout.ts'), await import('./site.ts')];
      const options = { out: resolve(out), base, onProgress: (message: string) => console.note(message) };
      const pages = await withCheckout(resolve(source), (checkout) => buildSite(checkout, options));
      const text = `Wrote ${pages} pages to ${options.out}. Serve that directory at ${base} with any web server.`;
      console.result({ kind: 'manual', path: options.out, pages }, text);
    },
  )
    .requiredOption('--out <dir>', 'output directory')
    .option('--base <path>', 'path below which the web server serves the site', '/')
    .option('--source <dir>', 'checkout to build from', ownCheckout());
}
