# shellcheck shell=sh
# The sourcing script sets $program and $accepted, and reads the option variables.
# shellcheck disable=SC2034,SC2154
# Option parsing, messages and hyper-install helpers. Sourced by deploy.sh, validate.sh and rollback.sh.

# Nodes run as another user, which must be able to read the installation even if root's umask is strict.
umask 022

root=${HYPERSYNC_ROOT:-/var/lib/hypersync}
config_dir=${HYPERSYNC_CONFIG_DIR:-/etc/hypersync}
installer=${HYPERSYNC_INSTALLER:-}
use_kept=no
dry_run=no
yes=no
tier=
license=
registry=
offline=
to=
release=
namespace=
values=
project=
cloud=
revision=
wanted_release=
wanted_channel=
allow_loss=false
allow_downtime=no
given=

say() { printf '%s: %s\n' "$program" "$*" >&2; }

# die CODE MESSAGE NEXT-STEP
die() {
  say "$2"
  say "next: $3"
  exit "$1"
}

# A value that starts with -- is the next option, so the value is missing.
need_value() {
  case ${2:---} in --*) die 64 "$1 needs a value." "$program --help" ;; esac
}

# Prints only an option's name, because a stray value may be a license or a URL with a password.
refuse_argument() {
  case $1 in
    -*=*) die 64 "write '${1%%=*} VALUE', with a space instead of '='." "$program --help" ;;
    -*) die 64 "unknown option '$1'." "$program --help" ;;
    *) die 64 "an argument is neither an option nor the value of one." "$program --help" ;;
  esac
}

# Accepts the common options and those in $accepted. Any other option is a usage error.
parse_options() {
  while [ "$#" -gt 0 ]; do
    case " $accepted --help --dry-run --root --installer --config-dir --helm --namespace --compose --cloud " in
      *" $1 "*) ;;
      *) refuse_argument "$1" ;;
    esac
    case $1 in
      --help) usage; exit 0 ;;
      --dry-run) dry_run=yes; shift; continue ;;
      --yes) yes=yes; allow_loss=true; shift; continue ;;
      --allow-downtime) allow_downtime=yes; given="$given $1"; shift; continue ;;
    esac
    need_value "$1" "${2:-}"
    given="$given $1"
    case $1 in
      --root) root=$2 ;;
      --installer) installer=$2 ;;
      --config-dir) config_dir=$2 ;;
      --tier) tier=$2 ;;
      --license) license=$2 ;;
      --registry) registry=$2 ;;
      --offline) offline=$2 ;;
      --to) to=$2 ;;
      --helm) release=$2 ;;
      --namespace) namespace=$2 ;;
      --values) values=$2 ;;
      --compose) project=$2 ;;
      --cloud) cloud=$2 ;;
      --revision) revision=$2 ;;
      --release) wanted_release=$2 ;;
      --channel) wanted_channel=$2 ;;
    esac
    shift 2
  done
}

# only_options TARGET OPTIONS: rejects any given option that does not apply to the target.
only_options() {
  for option in $given; do
    case " $2 " in *" $option "*) ;; *) die 64 "$option cannot be used $1." "$program --help" ;; esac
  done
}

need_program() { command -v "$1" >/dev/null 2>&1 || die 78 "$1 is not on the PATH." "install $1"; }

# With --helm, --compose or --cloud, runs the named function from that target's script and exits. Otherwise returns.
dispatch_to_cluster() {
  if [ -n "$release" ]; then
    only_options 'with --helm' '--helm --namespace --values --tier --revision --release --channel --to'
    # shellcheck source=deployment/helm.sh
    . "$here/helm.sh"
  elif [ -n "$project" ]; then
    only_options 'with --compose' '--compose --tier --revision --release --channel'
    # shellcheck source=deployment/compose.sh
    . "$here/compose.sh"
  elif [ -n "$cloud" ]; then
    only_options 'with --cloud' '--cloud --tier --revision --release --channel'
    # shellcheck source=deployment/cloud.sh
    . "$here/cloud.sh"
  else
    only_options 'on a host' '--root --installer --config-dir --tier --license --registry --offline --release --channel --to --allow-downtime'
    return 0
  fi
  "$1"
  exit 0
}

# Checks the installation in a container. The arguments are the command prefix that runs a program there.
check_installation() {
  if [ "$dry_run" = yes ]; then check=verify; else check=validate; fi
  "$@" node /opt/hyper-install/hyper-install.mjs "$check" --root /var/lib/hypersync
}

# Chooses between the installation's own copy of the installer and the one on the PATH. deploy.sh prefers the one on
# the PATH, which may be newer.
find_installer() {
  installer=hyper-install
  if [ "$program" = deploy.sh ] && command -v hyper-install >/dev/null 2>&1; then return 0; fi
  # Run it through sh, because the root may be on a noexec mount.
  if /bin/sh "$root/bin/hyper-install" --version >/dev/null 2>&1; then use_kept=yes; fi
}

# Checks that the installer can run. It may be a directory, its .mjs file, a single executable or a command on PATH.
check_installer() {
  [ -n "$installer" ] || find_installer
  [ "$use_kept" = no ] || return 0
  if [ -d "$installer" ]; then installer=$installer/hyper-install.mjs; fi
  case $installer in
    *.mjs)
      [ -r "$installer" ] || die 78 "there is no installer at $installer." "pass --installer with the installer directory from your vendor"
      command -v node >/dev/null 2>&1 || die 78 "node is not on the PATH." "install Node.js, or use the single-executable installer"
      ;;
    *)
      command -v "$installer" >/dev/null 2>&1 || die 78 "cannot run '$installer'." "pass --installer PATH, or set HYPERSYNC_INSTALLER"
      ;;
  esac
}

check_programs() {
  check_installer
  # Fail before changing anything: without curl, the first restarted node would look unready. A dry run needs no curl.
  if [ "$dry_run" = no ] && [ -n "$(local_units)" ] && ! command -v curl >/dev/null 2>&1; then
    die 78 "curl is not on the PATH. It is needed for the readiness checks of this host's nodes." "install curl"
  fi
}

hyper_install() {
  if [ "$use_kept" = yes ]; then /bin/sh "$root/bin/hyper-install" "$@"; return; fi
  case $installer in
    *.mjs) node "$installer" "$@" ;;
    *) "$installer" "$@" ;;
  esac
}

# Archives the configuration directory under a timestamp with one-second resolution. Keeps the 20 newest backups.
backup_config() {
  [ -d "$config_dir" ] || { say "$config_dir does not exist; skipping the configuration backup"; return 0; }
  backups=$root/config-backups
  stamp=$(date -u +%Y%m%dT%H%M%SZ)
  if [ "$dry_run" = yes ]; then say "would back up $config_dir to $backups/$stamp.tar.gz"; return 0; fi
  mkdir -p "$backups" || die 73 "cannot create $backups." "check the permissions of $root"
  chmod 700 "$backups"
  (umask 077 && tar -czf "$backups/.$stamp.partial" -C "$config_dir" .) || die 73 "cannot write a backup to $backups." "free disk space, then run the command again"
  mv "$backups/.$stamp.partial" "$backups/$stamp.tar.gz"
  say "backed up the configuration to $backups/$stamp.tar.gz"
  # The file names are timestamps, so they sort by age.
  find "$backups" -name '*.tar.gz' -type f | sort -r | tail -n +21 | while IFS= read -r old; do rm -f "$old"; done
}

# Prints this host's active, activating and failed node units. Prints nothing without systemd.
local_units() {
  command -v systemctl >/dev/null 2>&1 || return 0
  systemctl list-units --plain --no-legend --state=active,activating,failed 'hypersync@*.service' 2>/dev/null | cut -d ' ' -f 1
}

# Succeeds if the unit was started after the current generation was activated.
is_current() {
  switched=$(stat -c %Z "$root/current" 2>/dev/null) || return 0
  # Unix timestamps need systemd 251, so parse the date. Use UTC, because date does not know every time zone name.
  started=$(TZ=UTC systemctl show --property ExecMainStartTimestamp --value "$1")
  [ -n "$started" ] && [ "$(date -d "$started" +%s)" -gt "$switched" ]
}

# Fails if the saved license is revoked or does not cover the tier. A node that was stopped could not start again.
require_license() {
  [ -n "$(local_units)" ] || return 0
  hyper_install status --root "$root" >/dev/null 2>&1 || [ "$?" != 77 ] ||
    die 77 "no node was restarted, because none could start with the saved license." \
      "save a valid one with 'hyper-install license FILE --root $root', and restart the nodes one at a time"
}

# Rolling restart of the nodes that are stopped or run an older generation. Waits for each node to become ready.
restart_nodes() {
  for unit in $(local_units); do
    if ! is_current "$unit" || ! systemctl is-active --quiet "$unit"; then
      say "restarting $unit"
      # A release that crashes can exhaust the unit's start limit.
      systemctl reset-failed "$unit" || true
      systemctl restart "$unit" || die 69 "$unit failed to start." "journalctl -u $unit, then rollback.sh; the remaining nodes were skipped"
    fi
    [ "$allow_downtime" = yes ] || wait_until_ready "$unit"
  done
}

# unit_runs UNIT TEXT: succeeds if the unit's command line contains the text.
unit_runs() { systemctl show --property ExecStart --value "$1" | grep -qF -e "$2"; }

# Makes the release's units those of the host, if its services use this root or have yet to be set up for the default one.
install_services() {
  if [ ! -d /run/systemd/system ] || [ "$(id -u)" != 0 ]; then return 0; fi
  units=$(local_units)
  [ -n "$units" ] || [ "$root" = /var/lib/hypersync ] || return 0
  for unit in $units; do
    unit_runs "$unit" "=$root/bin/hypersync " || { say "$unit does not run from $root, so the units are left as they are"; return 0; }
  done
  /bin/sh "$root/bin/hyper-install" services install --root "$root"
}

# Starts the updater of each local node that has none running.
start_updaters() {
  for unit in $(local_units); do
    name=${unit#hypersync@}
    name=${name%.service}
    updater=hypersync-updater@$name.service
    # The unit may be masked or missing.
    if [ "$(systemctl show --property LoadState --value "$updater")" != loaded ] || systemctl is-active --quiet "$updater"; then continue; fi
    if ! has_usual_paths "$unit" "$name" && ! systemctl is-enabled --quiet "$updater"; then
      say "$unit does not use the default paths, so it gets no updater; next: systemctl edit $updater, and enable it"
      continue
    fi
    # A node that something else starts at boot, such as after mounting its disk, gets no enabled updater either.
    if systemctl is-enabled --quiet "$unit"; then
      systemctl enable --quiet "$updater" || die 73 "cannot enable $updater." "run $program as root"
    fi
    say "starting $updater"
    systemctl restart "$updater" || die 69 "$updater failed to start." "journalctl -u $updater"
  done
}

# has_usual_paths UNIT NAME: succeeds if the node has the paths that the updater's unit expects.
has_usual_paths() {
  unit_runs "$1" "=$root/bin/hypersync serve --config /etc/hypersync/$2/node.yaml " &&
    { unit_runs "$1" " --data-dir /var/lib/hypersync-nodes/$2 " || ! unit_runs "$1" ' --data-dir'; }
}

# Checks that every local node is running and ready.
check_nodes() {
  for unit in $(local_units); do
    systemctl is-active --quiet "$unit" || die 69 "$unit is not running." "journalctl -u $unit"
    is_current "$unit" || say "$unit still runs an older generation; next: systemctl restart $unit"
    wait_until_ready "$unit"
  done
}

# Polls /readyz if the node has an API address. systemd only reports that the process is running.
wait_until_ready() {
  # A node that cannot start yet is active too.
  case $(systemctl show --property StatusText --value "$1") in
    'Waiting for '*) die 69 "$1 cannot start yet." "systemctl status $1; the remaining nodes were skipped" ;;
  esac
  address=$(systemctl show --property StatusText --value "$1" | sed -n 's|.*API at \(https\{0,1\}://[^ ;]*\).*|\1|p')
  # Connect to localhost if the node listens on a wildcard address.
  address=$(printf '%s' "$address" | sed 's|//0\.0\.0\.0:|//localhost:|; s|//\[::\]:|//localhost:|')
  [ -n "$address" ] || return 0
  unit=$1
  node=${unit#hypersync@}
  set -- --fail --silent --output /dev/null --retry 60 --retry-delay 1 --retry-connrefused
  case $address in https:*) set -- "$@" --cacert "$config_dir/${node%.service}/ca.crt" ;; esac
  curl "$@" "$address/readyz" || die 69 "$unit is running but did not become ready within a minute." "journalctl -u $unit; the remaining nodes were skipped"
  say "$unit is ready"
}
