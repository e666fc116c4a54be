/** @file Lets a running updater continue with the installer that the installation has switched to. */
import type { Context } from '../context.ts';
import { runningLauncher } from '../launchers.ts';

/**
 * Returns a function that tells whether the launcher starts another installer than this one. An updater that was not
 * started from the installation keeps its own installer until the launcher changes.
 */
export function watchInstaller(context: Context): () => boolean {
  const { environment, store } = context;
  const own = runningLauncher(context, null).installer?.name;
  const isKept = environment.programDirectory?.endsWith(`/installer/${own}`) === true;
  const initial = isKept ? own : store.launchedInstaller();
  return () => {
    const launched = store.launchedInstaller();
    return launched !== null && launched !== own && launched !== initial;
  };
}

/** Replaces this process, so that it needs no supervisor to start it again. The journal's lock must be free. */
export function continueWithNewInstaller({ environment: { argv, env }, store, report }: Context): void {
  const launcher = `${store.root}/bin/hyper-install`;
  report.progress({
    event: 'note',
    message: `${launcher} or its source has changed. The updater continues with that installer.`,
  });
  // The launcher would make its own directory the default root, which may be another spelling of this one.
  process.execve?.('/bin/sh', ['sh', launcher, ...argv], { ...env, HYPERSYNC_ROOT: store.root });
}
