import type { ErrorTable } from './entry.ts';

/** The errors of scheduled backups and of restores. */
export const BACKUP_ERRORS = {
  'HS-2940': {
    title: 'Backup settings damaged',
    cause: "The file backups.json beside the node's configuration is not as hypersync backups schedule wrote it.",
    hint: 'Delete the file, and run hypersync backups schedule with the destination, the interval and the retention. Stored backups are not affected.',
    exit: 78,
    http: 500,
  },
  'HS-2941': {
    title: 'Backup folder missing',
    cause:
      'The folder of the scheduled backups lacks its marker file, usually because its disk is not mounted. Nothing was written to it.',
    hint: 'Mount the disk. If the folder is new or was emptied on purpose, create the empty file .hypersync-backups in it.',
    exit: 73,
    http: 500,
  },
  'HS-2942': {
    title: 'No room for the backup',
    cause:
      'The backup would use up the disk, which a node may need too. A member deletes its own oldest backups if that makes enough room, but never its last good one.',
    hint: 'Run hypersync backups list, and delete the backups of former members and clusters with hypersync backups delete NAME. Or free other space, or choose another place with hypersync backups schedule --to. A backup also passes through the local disk on its way to or from a bucket.',
    exit: 73,
    http: 507,
  },
  'HS-2943': {
    title: 'No such backup',
    cause:
      'The destination has no backup of that name. The name latest means this cluster, and a rebuilt cluster has a new ID.',
    hint: 'Run hypersync backups list, with --from for another destination, and pass one of its names.',
    exit: 65,
    http: 404,
  },
  'HS-2944': {
    title: 'Backup not stored',
    cause: 'The bucket accepted an object, but returned other bytes or none. No earlier backup was deleted.',
    hint: 'Check the object store and any proxy before it, and run hypersync backups run again.',
    exit: 69,
    http: 502,
  },
  'HS-2945': {
    title: 'Node not ready for a backup',
    cause:
      'The node is down, behind or without a quorum, or its cluster is not founded yet. Its state may be out of date, so it gives no scheduled backup.',
    hint: 'Run hypersync status for the remedy. While a backup is due, the timer tries again every five minutes.',
    exit: 75,
    http: 503,
  },
  'HS-2946': {
    title: 'Backup in progress',
    cause: 'Another process is taking a backup of this member, or changing its backup settings.',
    hint: 'Wait until it has ended, and run the command again.',
    exit: 75,
    http: 409,
  },
  'HS-2947': {
    title: 'Restore needs consent',
    cause:
      'The restore would lose a part of the backup, such as leases or security settings, or the backup is empty or outdated. No key was restored.',
    hint: 'Review the message. To accept a loss, pass --allow-weaker, or set allowWeaker in a program.',
    exit: 78,
    http: 409,
  },
  'HS-2948': {
    title: 'Backup lacks the data keys',
    cause:
      'The backup was saved, but it holds personal data only as ciphertext, and there is no current key backup that could decrypt it.',
    hint: 'Run hypersync backups schedule --passphrase-file FILE, and keep a copy of that file away from the members. With a bucket, also pass --keys-to FOLDER. The Helm chart has a value for each flag below backups.',
    exit: 78,
    http: 409,
  },
  'HS-2949': {
    title: 'Backup to restore unclear',
    cause:
      'A new cluster was to start from the newest backup, but the backups are of several unrelated clusters, or the newest is empty although an older one has keys.',
    hint: 'Name one of the backups that hypersync backups list shows, or start the cluster empty. Give each cluster a destination of its own.',
    exit: 78,
    http: 409,
  },
} as const satisfies ErrorTable;

/** The symbolic names of these errors. */
export const BACKUP_CODES = {
  backupSettingsDamaged: 'HS-2940',
  backupFolderMissing: 'HS-2941',
  noRoomForBackup: 'HS-2942',
  noSuchBackup: 'HS-2943',
  backupNotStored: 'HS-2944',
  notReadyForBackup: 'HS-2945',
  backupRunning: 'HS-2946',
  restoreNeedsConsent: 'HS-2947',
  backupLacksDataKeys: 'HS-2948',
  backupUnclear: 'HS-2949',
} as const satisfies Record<string, keyof typeof BACKUP_ERRORS>;
