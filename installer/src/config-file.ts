import { codes, HyperSyncError, readUserText, toUtf8 } from '@hypersync/base';
import { parseYaml } from '@hypersync/manifest';
import { CONFIG_LIMITS, settingText } from './config-values.ts';

interface FileSetting {
  readonly value: string;
  readonly source: string;
  /** The directory of the configuration file, against which relative paths are resolved. */
  readonly base: string;
  readonly file: string;
}

/**
 * Reads the settings from a YAML file.
 * @throws HS-1007 for an unknown key, so that a misspelled setting is not silently ignored.
 */
export function readConfig(path: string, allowed: readonly string[]): ReadonlyMap<string, FileSetting> {
  const bytes = toUtf8(readUserText(path, CONFIG_LIMITS.maxBytes));
  const document = parseYaml(bytes, { ...CONFIG_LIMITS, source: path });
  if (document === null) return new Map();
  if (typeof document !== 'object' || Array.isArray(document)) {
    throw new HyperSyncError(codes.invalidConfiguration, `${path} must be a YAML mapping of "key: value" lines.`);
  }
  const base = path.slice(0, path.lastIndexOf('/'));
  const settings = new Map<string, FileSetting>();
  for (const [key, entry] of Object.entries(document)) {
    if (!allowed.includes(key)) {
      throw new HyperSyncError(
        codes.invalidConfiguration,
        `${path}: there is no setting ${JSON.stringify(key.slice(0, 60))}.`,
        {
          hint: `Known settings: ${allowed.join(', ')}. The trust anchor is part of the installer and cannot be set.`,
          details: { path, key },
        },
      );
    }
    const value = settingText(entry);
    if (value === null)
      throw new HyperSyncError(codes.invalidConfiguration, `${path}: "${key}" must be a string or a number.`);
    // YAML reads the name 2027.10 as the number 2027.1, which may name another release.
    if (key === 'release' && typeof entry === 'number' && !Number.isInteger(entry))
      throw new HyperSyncError(codes.invalidConfiguration, `${path}: the name of the release needs quotes.`, {
        hint: 'Write it as in release: "2027.10". Without quotes, YAML reads it as a number.',
      });
    settings.set(key, { value, source: `${path}: ${key}`, base, file: path });
  }
  return settings;
}
