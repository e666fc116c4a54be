/**
 * @file systemd loads its units before it mounts anything but the root and /usr. If /usr/local is a mount of its own,
 * one unit in /etc has it load and start the release's units afterwards.
 */
import { namesIn, type FileSystem } from '@hypersync/store';
import type { Context } from '../context.ts';
import { linkTarget, readText, removeFile, writeLink, writeText } from './files.ts';
import { OPERATOR_UNIT_FOLDER, UNIT_FOLDER } from './paths.ts';
import { systemctl } from './systemd.ts';

const NAME = 'load-hypersync-units.service';
const PATH = `${OPERATOR_UNIT_FOLDER}/${NAME}`;
const ENABLEMENT = `${OPERATOR_UNIT_FOLDER}/multi-user.target.wants/${NAME}`;

const UNIT = `# hyper-install has written this file, because ${UNIT_FOLDER} is mounted after systemd has loaded its units.
[Unit]
Description=Load the HyperSync units
After=local-fs.target remote-fs.target
StartLimitIntervalSec=0

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -c 'ls ${UNIT_FOLDER}/hypersync* >/dev/null && systemctl daemon-reload && \\
  for link in ${OPERATOR_UNIT_FOLDER}/*.wants/hypersync*; do systemctl start --no-block "$\${link##*/}" || true; done'
Restart=on-failure
RestartSec=5

[Install]
WantedBy=multi-user.target
`;

/** Adds the unit if the host needs it. Returns whether it had to. */
export async function addUnitLoader(context: Context): Promise<boolean> {
  const { fs } = context.environment;
  if (!isMountedLate(fs) || (readText(fs, PATH) === UNIT && linkTarget(fs, ENABLEMENT) === PATH)) return false;
  await writeText(fs, PATH, UNIT);
  await writeLink(fs, ENABLEMENT, PATH);
  await systemctl(context, 'daemon-reload');
  return true;
}

export async function removeUnitLoader({ environment: { fs } }: Context): Promise<void> {
  for (const path of [ENABLEMENT, PATH]) await removeFile(fs, path);
}

/**
 * Whether the unit folder is mounted after systemd has loaded its units. A symbolic link at /usr/local counts too,
 * because such a link usually leads into /var.
 */
function isMountedLate(fs: FileSystem): boolean {
  const mountPoints = (readText(fs, '/etc/fstab') ?? '')
    .split('\n')
    .filter((line) => !line.trimStart().startsWith('#'))
    .map((line) => line.trim().split(/\s+/)[1] ?? '');
  return (
    mountPoints.some((path) => /^\/usr\/local(\/lib)?\/?$/.test(path)) ||
    namesIn(fs, OPERATOR_UNIT_FOLDER).some((name) => /^usr-local(-lib)?\.mount$/.test(name)) ||
    fs.stat('/usr/local')?.kind === 'symlink'
  );
}
