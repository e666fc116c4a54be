/** @file The settings that each member leaves with the issuer, for the host that may replace it. */
import { readdirSync, rmSync } from 'node:fs';
import { readRecord, writeRecord } from './files.ts';
import type { IssuerFolder } from './folder.ts';
import { HOST_SETTINGS, type HostSettings } from './protocol.ts';

const fileOf = (member: string): string => `host-${member}.json`;

/** Returns the settings that a member has deposited, or null. */
export function readHostSettings(folder: IssuerFolder, member: string): HostSettings | null {
  return readRecord(folder.file(fileOf(member)), HOST_SETTINGS);
}

/** Stores a member's settings. Unchanged settings keep their time. */
export function writeHostSettings(folder: IssuerFolder, { member, changed, settings, secrets }: HostSettings): void {
  const present = readHostSettings(folder, member);
  if (present?.settings !== settings || present.secrets !== secrets)
    writeRecord(folder.file(fileOf(member)), { member, changed, settings, secrets });
}

/** Returns the settings of the first of these members that has deposited any, without the secrets. */
export function shareableSettings(folder: IssuerFolder, members: readonly (string | null)[]): HostSettings | null {
  for (const member of members) {
    const found = member === null ? null : readHostSettings(folder, member);
    if (found !== null) return { ...found, secrets: null };
  }
  return null;
}

/** Deletes the settings of every host that is not one of these members. */
export function keepSettingsOf(folder: IssuerFolder, members: readonly string[]): void {
  const files = readdirSync(folder.path).filter((name) => /^host-.*\.json$/.test(name));
  for (const name of files) if (!members.map(fileOf).includes(name)) rmSync(folder.file(name));
}
