import { registerHooks } from 'node:module';

const ROOT = new URL('../..', import.meta.url).href;
const RELATIVE_SOURCE = /^\.\.?\/.*\.ts$/;

/**
 * Resolves the repository's imports without Vitest's hook, which reports each of them to the main process for the sake
 * of watch mode. A worker that loads the whole product has thousands.
 */
export function bypassModuleGraph(): void {
  const resolved = new Map<string, string>();
  registerHooks({
    resolve(specifier, context, nextResolve) {
      const { parentURL = '', conditions } = context;
      const isOwn = parentURL.startsWith(ROOT) && !parentURL.includes('/node_modules/', ROOT.length - 1);
      if (!isOwn || !conditions.includes('import')) return nextResolve(specifier, context);
      if (specifier.startsWith('node:')) return { url: specifier, shortCircuit: true };
      if (RELATIVE_SOURCE.test(specifier)) return { url: new URL(specifier, parentURL).href, shortCircuit: true };
      if (!specifier.startsWith('@hypersync/')) return nextResolve(specifier, context);
      // Each workspace package exists once, so it does not matter who imports it.
      const url = resolved.get(specifier) ?? nextResolve(specifier, context).url;
      resolved.set(specifier, url);
      return { url, shortCircuit: true };
    },
  });
}
