/** @file Converts the spellings that people use for federation settings to the form that the schema checks. */
import type { JsonValue } from '@hypersync/base';
import { parseDuration } from '@hypersync/base/duration';
import type { FederationSetting } from './federation-setting-names.ts';
import { READERS } from './layered-settings.ts';

/**
 * Converts the text of a setting. Text that cannot be converted is returned unchanged, so that validation reports it.
 */
type Reader = (text: string) => JsonValue;

/** Reads a number of seconds, or a duration such as `500ms`, `3m` or `1h30m`, in any case. */
export function readSeconds(text: string): number | string {
  const ms = parseDuration(text.toLowerCase());
  return ms === null ? READERS.number(text) : Math.round(ms) / 1000;
}

/** Reads a size as Docker does, for which `2g`, `2GB` and `2GiB` are the same. */
function readBytes(text: string): JsonValue {
  const [, amount, prefix] = /^(\d{1,15}(?:\.\d{1,3})?) ?(?:([kmgt])i?)?b?$/.exec(text.toLowerCase()) ?? [];
  if (amount === undefined) return text;
  const power = prefix === undefined ? 0 : 'kmgt'.indexOf(prefix) + 1;
  return Math.round(Number(amount) * 1024 ** power);
}

function readSwitch(text: string): JsonValue {
  if (/^(true|yes|on|1)$/i.test(text)) return true;
  return /^(false|no|off|0)$/i.test(text) ? false : text;
}

const lowerCase = (text: string): string => text.toLowerCase();
const readList: Reader = (text) => text.split(',').flatMap((item) => item.trim() || []);

const BY_KIND: Readonly<Record<FederationSetting['kind'], Reader>> = {
  text: READERS.text,
  file: READERS.text,
  url: (text) => text.replace(/^[a-z]+:/i, lowerCase),
  number: READERS.number,
  seconds: readSeconds,
  switch: readSwitch,
};

const BY_KEY: Readonly<Record<string, Reader>> = {
  election_method: lowerCase,
  log_level: (text) => lowerCase(text).replace(/^warning$/, 'warn'),
  'handover.on_demotion': lowerCase,
  'handover.allowed_host_paths': readList,
  'handover.allowed_volumes': readList,
  'handover.allowed_labels': readList,
  'handover.max_memory': readBytes,
};

/** Returns the function that converts the text of a setting. */
export function readerOf({ key, kind }: FederationSetting): Reader {
  return BY_KEY[key] ?? BY_KIND[kind];
}
