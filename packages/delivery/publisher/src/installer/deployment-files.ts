import { existsSync, globSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { writeFiles } from '../build/write-files.ts';
import { moveLinks } from '../manual/links.ts';
import { manualPlaces, readManual } from '../manual/pages.ts';

/**
 * The files in `deployment/` that customers receive. The patterns are narrow because operators keep certificates and
 * licenses in these folders too.
 */
export const DEPLOYMENT_FILES = [
  'README.md',
  '*.sh',
  'ansible/hypersync.yml',
  'generated/{*.mjs,THIRD-PARTY-NOTICES}',
  'cloud/{README.md,.gitignore}',
  'cloud/{aws,azure}/{main,variables,network,stores,members}.tf',
  'cloud/cluster/{*.tf,boot/*}',
  'container/{Containerfile,compose.yaml,*.sh,.gitignore}',
  'helm/{Chart.yaml,README.md,.helmignore,values.yaml,values.schema.json,files/*.{sh,ts},templates/*}',
  'helm/generated/{*/*.mjs,*.json,THIRD-PARTY-NOTICES}',
  'kustomize/kustomization.yaml',
  'monitoring/{alerts.yaml,grafana-dashboard.json}',
  'systemd/*.{service,timer,socket,path,target,conf}',
];

const MARKER = '.hyper-publish';

/**
 * Copies the customers' deployment files to `<out>/deployment/`, and the manual that they link to into `manual/` there.
 * Other files in that directory are kept.
 * @throws HS-1002 if the directory exists and was not written by this function.
 */
export function writeDeploymentFiles(checkout: string, out: string): void {
  const [source, target] = [join(checkout, 'deployment'), join(out, 'deployment')];
  if (existsSync(target) && !existsSync(join(target, MARKER))) {
    if (realpathSync(target) === source) return;
    throw new HyperSyncError(codes.invalidUsage, `${target} already exists, and hyper-publish did not create it.`, {
      hint: 'Pass another directory to --out.',
    });
  }
  const paths = globSync(DEPLOYMENT_FILES, { cwd: source });
  const manual = manualPlaces(checkout);
  const places = new Map([
    ...[...manual].map(([path, place]) => [path, `manual/${place}`] as const),
    ...paths.map((path) => [`deployment/${path}`, path] as const),
  ]);
  const files = new Map<string, Uint8Array>([
    [MARKER, toUtf8('"hyper-publish installer" wrote this directory, and overwrites its files on the next run.\n')],
    ...paths.map((path) => [path, readRelinked(checkout, path, places)] as const),
    ...[...readManual(checkout, manual)].map(([place, bytes]) => [`manual/${place}`, bytes] as const),
  ]);
  const programs = paths.filter((path) => (statSync(join(source, path)).mode & 0o100) !== 0);
  writeFiles(target, files, programs);
}

function readRelinked(checkout: string, path: string, places: ReadonlyMap<string, string>): Uint8Array {
  const from = `deployment/${path}`;
  const bytes = readFileSync(join(checkout, from));
  if (!path.endsWith('.md')) return bytes;
  return toUtf8(moveLinks(bytes.toString(), { from, to: path }, (target) => places.get(target)));
}
