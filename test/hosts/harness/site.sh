#!/usr/bin/env bash
# Runs hosts whose PID 1 is systemd, in namespaces of this machine. Host N is hN at 10.0.0.N, on a bridge (10.0.0.254)
# in a network namespace without a route out. site.ts and host.ts call it as: site.sh FOLDER COMMAND [ARGUMENT...]
set -euo pipefail

SELF=$(realpath "$0")
readonly SELF SITE=$1
# The hosts share this kernel, so nothing in them may set its clock, load modules or clear its log.
readonly DROPPED=-sys_time,-sys_module,-sys_rawio,-syslog,-wake_alarm,-audit_control,-audit_read,-mac_admin
# The scripts and services of all hosts share Node's compile cache, which saves a fifth of each start.
readonly COMPILE_CACHE=/var/cache/node
# With this, the installers of scripts and updaters self-test one plugin.
readonly SHORT_SELF_TEST=/usr/lib/short-self-test.mjs

cgroup() { cat "$SITE/cgroup"; }
bridge_pid() { cat "$SITE/bridge.pid"; }
is_empty() { ! grep -qs 'populated 1' "$1/cgroup.events"; }

# Kills the processes of a control group, and removes it.
remove_group() {
  local pid
  [ -d "$1" ] || return 0
  until is_empty "$1"; do
    find "$1" -name cgroup.procs -exec cat {} + 2>/dev/null | while read -r pid; do
      # A process outside this PID namespace is listed as 0, which `kill` would take for its own process group.
      [ "$pid" = 0 ] || kill -KILL "$pid" 2>/dev/null || true
    done || true
    sleep 0.05
  done
  find "$1" -depth -type d -delete
}

# Prints the ID that a host's systemd has on this machine. Fails if the host is off.
host_pid() {
  local pid
  while read -r pid; do
    if grep -qsP '^NSpid:\t.*\t1$' "/proc/$pid/status"; then
      echo "$pid"
      return 0
    fi
  done < <(cat "$(cgroup)/h$1"/{,init.scope/}cgroup.procs 2>/dev/null)
  return 1
}

# Holds the bridge until standard input closes, which also happens if the test is killed. Then removes the whole site.
do_hold() { exec unshare --net "$SELF" "$SITE" hold_bridge; }
do_hold_bridge() {
  local mount
  mount=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET)
  echo "$mount$(sed -n 's/^0:://p' /proc/self/cgroup)/$(basename "$SITE")" >"$SITE/cgroup"
  trap 'remove_group "$(cgroup)"; rm -rf "$SITE"' EXIT
  mkdir -p "$(cgroup)/bridge"
  mkdir -m 1777 "$SITE/compiled"
  ip link set lo up
  ip link add br0 address 02:00:00:00:00:fe up type bridge
  ip address add 10.0.0.254/24 dev br0
  echo $$ >"$SITE/bridge.pid"
  echo ready
  cat >/dev/null
}

# on_bridge PROGRAM...: runs a program of this machine in the hosts' network. It ends with the site.
do_on_bridge() {
  echo $$ >"$(cgroup)/bridge/cgroup.procs"
  exec nsenter --target "$(bridge_pid)" --net "$@"
}

# start N IMAGE VOLUME VARIANT: boots a host in the background. Its disk is an overlay on the image, and outlasts a reboot.
# The folder VOLUME of this machine, unless it is empty, is mounted at /volume. VARIANT is debian or rhel.
do_start() {
  do_cut "$1"
  umask 022
  mkdir -p "$SITE/h$1"/{disk,work,root} "$(cgroup)/h$1"
  setsid --fork unshare --net "$SELF" "$SITE" connect "$@" </dev/null >"$SITE/h$1/boot.log" 2>&1
}

do_connect() {
  ip link add eth0 address "$(printf 02:00:00:00:00:%02x "$1")" type veth peer name "h$1" netns "$(bridge_pid)"
  nsenter --target "$(bridge_pid)" --net ip link set "h$1" master br0 up
  ip address add "10.0.0.$1/24" dev eth0
  ip link set eth0 up
  ip link set lo up
  exec unshare --mount "$SELF" "$SITE" prepare "$@"
}

# Mounts the host's disk and devices, which needs this machine's root, and then enters the host's other namespaces.
do_prepare() {
  local enter=() units
  cd "$SITE/h$1"
  mount -t overlay overlay -o "lowerdir=$2,upperdir=$PWD/disk,workdir=$PWD/work" root
  cd root
  echo "h$1" >etc/hostname
  printf '%032x\n' "$1" >etc/machine-id
  grep -qsw "h$1" etc/hosts || printf '127.0.0.1 localhost\n10.0.0.%s h%s\n' "$1" "$1" >etc/hosts
  mkdir -p ".$COMPILE_CACHE"
  mount --bind "$SITE/compiled" ".$COMPILE_CACHE"
  for units in usr/lib/systemd/system/hypersync{@,-}.service.d; do
    mkdir -p "$units"
    printf '[Service]\nEnvironment=NODE_COMPILE_CACHE=%s\nReadWritePaths=%s\n' "$COMPILE_CACHE" "$COMPILE_CACHE" \
      >"$units/compile-cache.conf"
  done
  cp "${SELF%/*}/../../harness/short-self-test.mjs" ".$SHORT_SELF_TEST"
  mkdir -p usr/lib/systemd/system/hypersync-updater@.service.d
  printf '[Service]\nEnvironment=NODE_OPTIONS=--import=%s\n' "$SHORT_SELF_TEST" \
    >usr/lib/systemd/system/hypersync-updater@.service.d/short-self-test.conf
  echo 'Defaults env_keep += "NODE_COMPILE_CACHE NODE_OPTIONS"' >etc/sudoers.d/node
  if [ -n "${3:-}" ]; then
    mkdir -p volume
    mount --bind "$3" volume
  fi

  mount -t tmpfs -o mode=755 tmpfs run
  mount -t tmpfs -o mode=755 tmpfs dev
  cp -a /dev/{null,zero,full,random,urandom,tty} dev
  mkdir dev/pts
  ln -s pts/ptmx dev/ptmx
  mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
  mount -t sysfs -o ro sysfs sys

  if [ "${4:-}" = rhel ]; then
    if [ ! -e opt/like-rhel ]; then
      touch opt/like-rhel
      mv usr/bin/tar opt
      sed -i 's|secure_path=.*|secure_path = /sbin:/bin:/usr/sbin:/usr/bin|' etc/sudoers
    fi
    open_last_user_namespace
    enter=(nsenter --user=/proc/self/fd/8)
  fi
  exec "${enter[@]}" unshare --mount --pid --uts --ipc --fork "$SELF" "$SITE" enter_group "$@"
}

# Opens, as descriptor 8, a user namespace that has this machine's users and in which no further one can be created.
# Each user namespace has its own user.max_user_namespaces, so that of this machine stays as it is.
open_last_user_namespace() {
  local holder
  exec 7< <(exec unshare --user sh -c 'echo $$; exec sleep 60')
  read -r holder <&7
  exec 7<&- 8<"/proc/$holder/ns/user"
  echo '0 0 65536' >"/proc/$holder/uid_map"
  echo '0 0 65536' >"/proc/$holder/gid_map"
  kill "$holder"
  nsenter --user=/proc/self/fd/8 sh -c 'echo 0 >/proc/sys/user/max_user_namespaces'
}

do_enter_group() {
  echo 0 >"$(cgroup)/h$1/cgroup.procs"
  exec unshare --cgroup "$SELF" "$SITE" init "$@" 8<&-
}

# Runs as PID 1 of the new namespaces, and becomes systemd.
do_init() {
  # pivot_root refuses a mount that a user namespace has inherited.
  mount --rbind "$SITE/h$1/root" "$SITE/h$1/root"
  cd "$SITE/h$1/root"
  mount -t proc proc proc
  mount -o bind,ro proc/sys proc/sys
  cat proc/sys/kernel/random/uuid >run/boot_id
  mount -o bind,ro run/boot_id proc/sys/kernel/random/boot_id
  mount -t cgroup2 cgroup2 sys/fs/cgroup

  pivot_root . mnt
  hash -r
  umount --lazy /mnt
  # systemd skips this in a container, and LoadCredential= needs it.
  mount --make-rshared /
  exec setpriv --bounding-set "$DROPPED" env -i container=other /lib/systemd/systemd
}

# run N USER SCRIPT: runs a Bash script on a host, in the user's home. Exits with 255 if the host is off.
do_run() {
  local pid home="/home/$2"
  if ! pid=$(host_pid "$1"); then
    echo "Host h$1 is off." >&2
    exit 255
  fi
  if [ "$2" = root ]; then home=/root; fi
  echo $$ >"$(cgroup)/h$1/init.scope/cgroup.procs"
  umask 022
  exec nsenter --target "$pid" --all \
    /usr/bin/setpriv --bounding-set "$DROPPED" --reuid "$2" --regid "$2" --init-groups \
    /usr/bin/env -i -C "$home" HOME="$home" USER="$2" LANG=C.UTF-8 PATH=/usr/local/bin:/usr/sbin:/usr/bin \
    NODE_COMPILE_CACHE="$COMPILE_CACHE" NODE_OPTIONS="--import=$SHORT_SELF_TEST" bash -e -o pipefail -c "$3"
}

# cut N: pulls the cable first, so that peers see silence and no reset.
do_cut() {
  local pid
  nsenter --target "$(bridge_pid)" --net ip link delete "h$1" 2>/dev/null || true
  if pid=$(host_pid "$1"); then kill -KILL "$pid" || true; fi
  remove_group "$(cgroup)/h$1"
}

do_is_off() { is_empty "$(cgroup)/h$1"; }

"do_$2" "${@:3}"
