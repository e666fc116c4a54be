import { existsSync } from 'node:fs';
import { shellWord } from '@hypersync/base';
import type { Environment } from './environment.ts';

/** Gives the commands in advice their full path if they are not on the PATH, as before the services are installed. */
export function withProgramPaths({ env, ownRoot }: Pick<Environment, 'env' | 'ownRoot'>, advice: string): string {
  return advice.replaceAll(/(?<=\bsudo )(hypersync|hyper-install)(?= )/g, (name) => {
    const isFound = (env['PATH'] ?? '').split(':').some((folder) => existsSync(`${folder}/${name}`));
    return isFound || ownRoot === null ? name : shellWord(`${ownRoot}/bin/${name}`);
  });
}
