/** @file The path by which the services know an installation. */
import type { InstallationContext } from '../context.ts';

/** The root that the shipped units name. */
const DEFAULT_ROOT = '/var/lib/hypersync';

/** Returns one path for every spelling of the root. The default root keeps its name if it is a link to another disk. */
export function servicesRoot({ environment, store }: InstallationContext): string {
  const { realPath = (path: string): string => path } = environment;
  const real = realPath(store.root);
  return real === realPath(DEFAULT_ROOT) ? DEFAULT_ROOT : real;
}

/** Replaces the default root, but not its neighbors, such as /var/lib/hypersync-nodes. */
export function withRoot(text: string, root: string): string {
  return text.replaceAll(new RegExp(`${DEFAULT_ROOT}(?![\\w.-])`, 'g'), () => root);
}

/** Describes the problem if the path would need quoting in a unit, or if the units' sandbox hides it. */
export function rootProblem(root: string): { readonly problem: string; readonly remedy: string } | null {
  const remedy = `Install into another directory, such as ${DEFAULT_ROOT} or /opt/hypersync.`;
  if (!/^(\/[\w.+-]+)+$/.test(root)) {
    const problem = `Services cannot use ${JSON.stringify(root)}: the path may contain only letters, digits and "._+-".`;
    return { problem, remedy };
  }
  const hidden = /^\/(home|root|tmp|var\/tmp|run\/user|dev)(?=\/|$)/.exec(root)?.[0];
  if (hidden === undefined) return null;
  return { problem: `Services cannot use ${root}, because they cannot see ${hidden}.`, remedy };
}
