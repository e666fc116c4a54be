/** @file Finds out how the node on this machine is run. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import { serviceOf } from '../node-service/index.ts';
import { isReadable } from '../node-service/unit-file.ts';

/** How a node is run, which decides the commands that its operator has. */
export type Site =
  /** Started with `hypersync serve`, or by an application with `createNode`. */
  | { readonly kind: 'process'; readonly isEmbedded?: boolean }
  /** A systemd service that was set up by hand. `node` is the instance of its unit. */
  | { readonly kind: 'service'; readonly node: string; readonly configuration: string }
  /** A host from `hypersync init` or `join`. */
  | { readonly kind: 'enrolled'; readonly node: string }
  | { readonly kind: 'compose'; readonly node: string }
  | { readonly kind: 'pod'; readonly node: string; readonly namespace: string };

/**
 * Recognizes the site by the files and variables that each way of running a node leaves on the machine.
 * @param configuration The node's configuration file; null if there is none.
 * @param systemRoot What precedes each absolute path; empty except in tests.
 */
export function findSite(
  configuration: string | null,
  env: Readonly<Record<string, string | undefined>>,
  systemRoot = '',
): Site {
  const has = (path: string): boolean => existsSync(systemRoot + path);
  const read = (path: string): string => (isReadable(systemRoot + path) ? readFileSync(systemRoot + path, 'utf8') : '');
  // The container image can also be run by hand, so these checks look for files that only the chart or Compose adds.
  if (has('/settings/copy-identity.sh')) {
    const namespace = /-peers\.([a-z0-9-]+)\.svc/.exec(read('/settings/node.json'))?.[1] ?? 'NAMESPACE';
    return { kind: 'pod', node: env['POD_NAME'] ?? env['HOSTNAME'] ?? 'POD', namespace };
  }
  if (has('/usr/local/bin/hypersync-compose') && (has('/tmp/container-deployed') || has('/var/lib/hypersync-nodes')))
    return { kind: 'compose', node: /node_id: *["']?([\w.-]+)/.exec(read('/etc/hypersync/node.yaml'))?.[1] ?? 'NAME' };

  if (configuration === null || !isReadable(configuration)) return { kind: 'process' };
  const folder = dirname(configuration);
  if (existsSync(`${folder}/enrollment.json`)) return { kind: 'enrolled', node: basename(folder) };
  const node = /@(.+)\.service$/.exec(serviceOf(configuration, systemRoot)?.unit ?? '')?.[1];
  return node === undefined ? { kind: 'process' } : { kind: 'service', node, configuration };
}
