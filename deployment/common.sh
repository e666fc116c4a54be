# shellcheck shell=sh
# The scripts that source this file set program and accepted, and read the options.
# shellcheck disable=SC2034,SC2154
# Shared by deploy.sh, validate.sh and rollback.sh: options, messages, and how to start hyper-install. Sourced, never run.

# Nodes run as another user, who must be able to read what is installed, however strict root's own umask is.
umask 022

root=${HYPERSYNC_ROOT:-/var/lib/hypersync}
config_dir=${HYPERSYNC_CONFIG_DIR:-/etc/hypersync}
installer=${HYPERSYNC_INSTALLER:-hyper-install}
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
revision=
allow_loss=false
given=

say() { printf '%s: %s\n' "$program" "$*" >&2; }

# die CODE MESSAGE NEXT-STEP
die() {
  say "$2"
  say "next: $3"
  exit "$1"
}

# A value that looks like an option is a forgotten value.
need_value() {
  case ${2:---} in --*) die 64 "$1 needs a value." "$program --help" ;; esac
}

# Only the options that the calling script lists in $accepted are taken; the others are an error, not ignored.
parse_options() {
  while [ "$#" -gt 0 ]; do
    case " $accepted --help --dry-run --root --installer --config-dir --helm --namespace --compose " in
      *" $1 "*) ;;
      *) die 64 "unknown option '$1'." "$program --help" ;;
    esac
    case $1 in
      --help) usage; exit 0 ;;
      --dry-run) dry_run=yes; shift; continue ;;
      --yes) yes=yes; allow_loss=true; shift; continue ;;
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
      --revision) revision=$2 ;;
    esac
    shift 2
  done
}

# only_options WHERE OPTIONS: one that would mean nothing there is an error, too.
only_options() {
  for option in $given; do
    case " $2 " in *" $option "*) ;; *) die 64 "$option means nothing $1." "$program --help" ;; esac
  done
}

need_program() { command -v "$1" >/dev/null 2>&1 || die 78 "$1 is not on the PATH." "install $1"; }

# With --helm or --compose, runs that function of helm.sh or compose.sh and ends the script. Returns where this host is meant.
hand_over() {
  if [ -n "$release" ]; then
    only_options 'with --helm' '--helm --namespace --values --tier --revision --to'
    # shellcheck source=deployment/helm.sh
    . "$here/helm.sh"
  elif [ -n "$project" ]; then
    only_options 'with --compose' '--compose --tier --revision'
    # shellcheck source=deployment/compose.sh
    . "$here/compose.sh"
  else
    only_options 'on a host' '--root --installer --config-dir --tier --license --registry --offline --to'
    return 0
  fi
  "$1"
  exit 0
}

# The arguments say how to run a command in a container of the image.
check_installation() {
  if [ "$dry_run" = yes ]; then check=verify; else check=validate; fi
  "$@" node /opt/hyper-install/hyper-install.mjs "$check" --root /var/lib/hypersync
}

# The installer is a bundle folder, its .mjs, the one-file form, or a command on PATH.
check_programs() {
  if [ -d "$installer" ]; then installer=$installer/hyper-install.mjs; fi
  case $installer in
    *.mjs)
      [ -r "$installer" ] || die 78 "there is no installer at $installer." "pass --installer with the folder that your vendor sent"
      command -v node >/dev/null 2>&1 || die 78 "node is not on the PATH." "use the one-file installer, which brings its own"
      ;;
    *)
      command -v "$installer" >/dev/null 2>&1 || die 78 "cannot run '$installer'." "pass --installer PATH, or set HYPERSYNC_INSTALLER"
      ;;
  esac
  # Before anything changes: without it the first node to restart would seem not to be ready. A dry run asks no node.
  if [ "$dry_run" = no ] && [ -n "$(nodes_here)" ] && ! command -v curl >/dev/null 2>&1; then
    die 78 "curl is not on the PATH, and the nodes here are to be asked whether they are ready." "install curl"
  fi
}

hyper_install() {
  case $installer in
    *.mjs) node "$installer" "$@" ;;
    *) "$installer" "$@" ;;
  esac
}

# Keeps the configuration as it was, once per second at most; prints where. Twenty backups are kept.
backup_config() {
  [ -d "$config_dir" ] || { say "no configuration in $config_dir: nothing to keep"; return 0; }
  backups=$root/config-backups
  stamp=$(date -u +%Y%m%dT%H%M%SZ)
  if [ "$dry_run" = yes ]; then say "would keep $config_dir as $backups/$stamp.tar.gz"; return 0; fi
  mkdir -p "$backups" || die 73 "cannot create $backups." "check the permissions of $root"
  chmod 700 "$backups"
  (umask 077 && tar -czf "$backups/.$stamp.partial" -C "$config_dir" .) || die 73 "cannot write a backup to $backups." "free space, then run this again"
  mv "$backups/.$stamp.partial" "$backups/$stamp.tar.gz"
  say "kept the configuration as $backups/$stamp.tar.gz"
  # The names are ours and sort by time.
  find "$backups" -name '*.tar.gz' -type f | sort -r | tail -n +21 | while IFS= read -r old; do rm -f "$old"; done
}

# The nodes that systemd has on this host; nothing where there is no systemd.
nodes_here() {
  command -v systemctl >/dev/null 2>&1 || return 0
  systemctl list-units --plain --no-legend --state=active,activating,failed 'hypersync@*.service' 2>/dev/null | cut -d ' ' -f 1
}

# Whether a node was started after the present generation came into place.
is_current() {
  switched=$(stat -c %Z "$root/current" 2>/dev/null) || return 0
  # Only systemd 251 and later can give seconds. In UTC, because date does not know the name of every zone.
  started=$(TZ=UTC systemctl show --property ExecMainStartTimestamp --value "$1")
  [ -n "$started" ] && [ "$(date -d "$started" +%s)" -gt "$switched" ]
}

# One after the other, those that run an older generation, or do not run: the next one only when the last takes part again.
restart_nodes() {
  for unit in $(nodes_here); do
    if ! is_current "$unit" || ! systemctl is-active --quiet "$unit"; then
      say "restarting $unit"
      systemctl restart "$unit" || die 69 "$unit does not start." "journalctl -u $unit, then rollback.sh; the other nodes were left alone"
    fi
    wait_until_ready "$unit"
  done
}

# Changes nothing.
check_nodes() {
  for unit in $(nodes_here); do
    systemctl is-active --quiet "$unit" || die 69 "$unit does not run." "journalctl -u $unit"
    is_current "$unit" || say "$unit still runs an older generation; next: systemctl restart $unit"
    wait_until_ready "$unit"
  done
}

# systemd knows that it runs; /readyz, where the node has an API, that it takes part.
wait_until_ready() {
  address=$(systemctl show --property StatusText --value "$1" | sed -n 's|.*API at \(https\{0,1\}://[^ ;]*\).*|\1|p')
  # Listening on every address is no address to ask at.
  address=$(printf '%s' "$address" | sed 's|//0\.0\.0\.0:|//localhost:|; s|//\[::\]:|//localhost:|')
  [ -n "$address" ] || return 0
  unit=$1
  node=${unit#hypersync@}
  set -- --fail --silent --output /dev/null --retry 60 --retry-delay 1 --retry-connrefused
  case $address in https:*) set -- "$@" --cacert "$config_dir/${node%.service}/ca.crt" ;; esac
  curl "$@" "$address/readyz" || die 69 "$unit runs, but is not ready after a minute." "journalctl -u $unit; the other nodes were left alone"
  say "$unit takes part"
}
