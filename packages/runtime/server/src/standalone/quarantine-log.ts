import { describeQuarantine, runningQuarantines, type Host, type Log, type Node } from '@hypersync/host';

const CHECK_INTERVAL_MS = 5000;

/** Logs once for each quarantine that `hyper-install` learns of while the node runs. Returns a function that stops. */
export function logQuarantines(host: Host, node: Node, log: Log): () => void {
  const logged = new Set<string>();
  const check = async (): Promise<void> => {
    for (const quarantine of await runningQuarantines(host, node)) {
      const { name, version } = quarantine;
      if (logged.has(name)) continue;
      logged.add(name);
      const remedy = name === host.manifest.runtime.name ? 'Upgrade.' : 'Upgrade, or migrate to another mechanism.';
      const advice = `The node keeps running, but will not start with it again. ${remedy}`;
      log.error(
        { event: 'package.quarantined', package: name, version },
        `${describeQuarantine(quarantine)} ${advice}`,
      );
    }
  };
  const timer = setInterval(() => void check(), CHECK_INTERVAL_MS).unref();
  return () => clearInterval(timer);
}
