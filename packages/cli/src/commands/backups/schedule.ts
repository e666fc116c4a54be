import { spawnSync } from 'node:child_process';
import { lstatSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { readUnitCommand } from '@hypersync/base/node-service';
import { readBackupStatus } from '@hypersync/server/configuration';
import type { Context } from '../../context.ts';
import { ENROLLMENT_FILE, serviceNames } from '../../host-nodes.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';
import { DRY_RUN } from '../../remote/epoch-change.ts';
import { plain } from '../../report.ts';
import { shellCommand } from '../../shell-command.ts';
import { hasIssuer } from '../hosts/host-issuer.ts';
import { checkKeySettings, keyFolderOf } from './data-keys.ts';
import { lockHome, statusUnder, writeStatus } from './home.ts';
import { requireBackupPaths } from './local-member.ts';
import { openDestination } from './open-destination.ts';
import type { BackupPaths } from './paths.ts';
import {
  changeSettings,
  readSettings,
  requireWritable,
  writeSettings,
  type BackupSettings,
  type ChangeFlags,
} from './settings.ts';
import { intervalText } from './status-text.ts';

export interface ScheduleFlags extends NodeFlags, ChangeFlags {
  readonly unchecked?: boolean;
  readonly dryRun?: boolean;
}

const DEPOSIT_MS = 10_000;

/** Returns the settings as their file holds them. */
const stored = (settings: BackupSettings): unknown => JSON.parse(JSON.stringify({ schemaVersion: 1, ...settings }));

/** Shows this member's backup settings, after changing those that the flags name. */
export async function schedule(context: Context, flags: ScheduleFlags): Promise<number> {
  const paths = requireBackupPaths(context, flags);
  const { to, every, at, keep, endpoint, region, credentials, passphraseFile, keysTo } = flags;
  const before = readSettings(paths);
  const isAsked =
    (to ?? every ?? at ?? keep ?? endpoint ?? region ?? credentials ?? passphraseFile ?? keysTo) !== undefined;
  const settings = isAsked ? await (flags.dryRun === true ? preview : change)(context, flags, paths) : before;
  if (isAsked && flags.dryRun !== true) deposit(context, paths);

  const { target } = settings;
  context.report.result(
    {
      schemaVersion: 1,
      kind: 'backup-schedule',
      changed: !isDeepStrictEqual(stored(settings), stored(before)),
      destination: target.location,
      endpoint: target.kind === 'bucket' ? target.endpoint : null,
      intervalSeconds: settings.intervalSeconds,
      at: settings.at,
      keep: settings.keep,
    },
    plain(`${settingsText(settings)}${flags.dryRun === true ? ` ${DRY_RUN}` : ''}`),
  );
  const advice = settings.intervalSeconds === null ? null : timerAdvice(paths);
  if (advice !== null) context.report.note(plain(advice));
  return 0;
}

/** Makes the checks of a change that write nothing. */
async function preview(context: Context, flags: ScheduleFlags, paths: BackupPaths): Promise<BackupSettings> {
  const settings = await changeSettings(context, flags, readSettings(paths));
  if (paths.instance !== null) requireWritable(settings.target);
  await checkKeySettings(context, { ...flags, unchecked: true }, settings, paths);
  return settings;
}

/** Without `--unchecked`, nothing changes unless a new destination can be written. */
async function change(context: Context, flags: ScheduleFlags, paths: BackupPaths): Promise<BackupSettings> {
  using _ = await lockHome(context, paths);
  const present = readSettings(paths);
  const settings = await changeSettings(context, flags, present);
  const { target } = settings;
  if (paths.instance !== null) requireWritable(target);
  if (flags.unchecked !== true && (flags.to ?? flags.endpoint ?? flags.region ?? flags.credentials) !== undefined) {
    const destination = await openDestination(context, target, paths);
    // Listing fails if the volume is not mounted. Preparing would then make its mount point the destination.
    if (target.kind === 'folder' && target.location === present.target.location) await destination.list();
    await destination.prepare();
  }
  await checkKeySettings(context, flags, settings, paths);

  writeSettings(paths, settings);
  const isNewService =
    target.kind === 'bucket' && present.target.kind === 'bucket' && target.endpoint !== present.target.endpoint;
  const status = statusUnder(settings, isNewService ? null : readBackupStatus(paths.status));
  await writeStatus(paths, settings.intervalSeconds === null ? { ...status, failure: null } : status);
  if (target.location !== present.target.location)
    context.report.note(plain(`Any backups in ${present.target.location} stay there until you delete them.`));
  return settings;
}

/** Has the renewal service give the issuer the new schedule, which a replacement of this host takes over. */
function deposit({ environment: { env }, report }: Context, { instance }: BackupPaths): void {
  if (instance === null || !serviceNames(ENROLLMENT_FILE).includes(instance)) return;
  const unit = `hypersync-renew@${instance}.service`;
  if (spawnSync('systemctl', ['restart', unit], { env, stdio: 'ignore', timeout: DEPOSIT_MS }).status !== 0)
    report.note(`The issuer has no copy of this schedule yet, which a replacement would need. ${unit} keeps trying.`);
  else if (hasIssuer())
    report.note(
      'The other members copy this schedule within an hour, in case this host is lost with its issuer. To have them do so now, run sudo hypersync renew on each.',
    );
}

function settingsText(settings: BackupSettings): string {
  const { target, intervalSeconds, at, keep, passphraseFile } = settings;
  const keys =
    passphraseFile === undefined
      ? ''
      : ` It saves the data keys in ${keyFolderOf(settings)}. Keep a copy of ${passphraseFile} away from the members.`;
  const place = target.kind === 'bucket' ? `${target.location} at ${target.endpoint}` : target.location;
  const start = at === undefined ? '' : `, counted from ${at} UTC`;
  const when = intervalSeconds === null ? 'only on demand' : `every ${intervalText(intervalSeconds)}${start}`;
  return `This member saves a backup in ${place} ${when}, and keeps the last ${keep}.${keys}`;
}

function timerAdvice({ instance, configuration }: BackupPaths): string | null {
  if (instance === null)
    return `Have a scheduler run this every five minutes: ${shellCommand(['backups', 'run'], { ifDue: true, config: configuration })}`;
  const timer = `hypersync-backup@${instance}.timer`;
  const link = lstatSync(`/etc/systemd/system/timers.target.wants/${timer}`, { throwIfNoEntry: false });
  if (link !== undefined) return null;
  const install =
    readUnitCommand('', 'hypersync-backup', instance) === null ? 'sudo hyper-install services install && ' : '';
  return `The schedule needs its timer. Run: ${install}sudo systemctl enable --now ${timer}`;
}
