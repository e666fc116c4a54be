import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { targetSettings, type MigrationTarget, type SettingChanges } from '../migration/plan.ts';

interface AdminRequest {
  readonly target: MigrationTarget;
  readonly allowWeaker: boolean;
}

/**
 * Reads a client's request to plan or start a migration. The plan checks the mechanism's settings.
 * @throws HS-1007, which names the command or the field that is wrong.
 */
export function readAdminRequest(command: string, body: JsonValue): AdminRequest {
  const invalid = (problem: string): HyperSyncError =>
    new HyperSyncError(
      codes.invalidConfiguration,
      `The admin command ${JSON.stringify(command.slice(0, 40))} ${problem}.`,
      {
        hint: 'The commands are "plan" and "migrate". Both take { "mechanism": "<id>" }.',
      },
    );
  if (command !== 'migrate' && command !== 'plan') throw invalid('is unknown');

  const {
    mechanism,
    config = null,
    allowWeaker = false,
    ...others
  }: Readonly<Record<string, unknown>> = isObject(body) ? body : {};
  if (typeof mechanism !== 'string') throw invalid('needs the ID of a mechanism in the field "mechanism"');
  if (config !== null && !isObject(config)) throw invalid('needs an object in the field "config"');
  if (typeof allowWeaker !== 'boolean') throw invalid('needs true or false in the field "allowWeaker"');
  const [unknown] = Object.keys(others);
  if (unknown !== undefined) throw invalid(`has no field ${JSON.stringify(unknown.slice(0, 40))}`);
  return {
    target: { mechanism, ...(config !== null && targetSettings(config as SettingChanges)) },
    allowWeaker,
  };
}
