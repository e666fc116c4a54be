#!/usr/bin/env bash
# Creates and enters the namespaces in which an engine or a kubelet runs. Usage: sandbox.sh FOLDER COMMAND [ARGUMENT...]
set -euo pipefail

readonly SELF=$0 FOLDER=$1
readonly CGROUPS=/sys/fs/cgroup

is_cgroup_v2() { [ -e "$CGROUPS/cgroup.controllers" ]; }

# Under v2, a group that holds processes cannot pass controllers on. This prints the nearest ancestor that does pass
# them on, or else the present group, in which containers cannot have limits.
find_v2_parent() {
  local own group
  own=$CGROUPS$(sed -n 's/^0:://p' /proc/self/cgroup)
  group=$own
  while [ -e "$group/cgroup.subtree_control" ]; do
    if grep -w cpu "$group/cgroup.subtree_control" | grep -w memory | grep -qw pids; then
      echo "$group"
      return
    fi
    group=$(dirname "$group")
  done
  echo "$own"
}

# Prints the present group in each hierarchy. A container may have only a subtree of a hierarchy mounted.
find_v1_parents() {
  local controllers path filter mount root
  while IFS=: read -r _ controllers path; do
    filter=(--types cgroup --options "$controllers")
    [ -n "$controllers" ] || filter=(--types cgroup2)
    read -r mount root < <(findmnt --noheadings --first-only --output TARGET,FSROOT "${filter[@]}") || continue
    echo "$mount/${path#"$root"}"
  done </proc/self/cgroup
}

create_group() {
  local file
  mkdir "$1"
  # A cpuset of v1 takes no process until it has processors and memory.
  if ! is_cgroup_v2 && [ -e "$1/cpuset.cpus" ]; then
    for file in cpuset.{cpus,mems}; do cat "$1/../$file" >"$1/$file"; done
  fi
}

# Moves this process into the sandbox's group, or a child of it, in each hierarchy.
join_groups() {
  local group
  while read -r group; do echo 0 >"$group/$1/cgroup.procs"; done <"$FOLDER/cgroups"
}

remove_sandbox() {
  local group deadline=$((SECONDS + 60))
  while read -r group; do
    while [ -e "$group" ] && ! find "$group" -depth -type d -delete 2>/dev/null; do
      if ((SECONDS > deadline)); then
        echo "The control group $group is still in use." >&2
        exit 1
      fi
      sleep 0.1
    done
  done <"$FOLDER/cgroups"
  rm -rf "$FOLDER"
}

# hold ADDRESS: creates the sandbox, prints a line, and removes the sandbox when standard input ends.
do_hold() {
  local parent group
  touch "$FOLDER/cgroups"
  trap remove_sandbox EXIT
  while read -r parent; do
    group=$parent/$(basename "$FOLDER")
    echo "$group" >>"$FOLDER/cgroups"
    create_group "$group"
    # By default, all of a group's processes together get the share of one thread outside it.
    if [ -e "$group/cpu.shares" ]; then echo 3072 >"$group/cpu.shares"; fi
    create_group "$group/programs"
  done < <(if is_cgroup_v2; then find_v2_parent; else find_v1_parents; fi)
  unshare --mount --pid --net --ipc --uts --fork --kill-child "$SELF" "$FOLDER" enter_groups "$1"
}

do_enter_groups() {
  local pid
  # /proc is still the machine's, so this is the ID by which the machine knows the process.
  read -r pid _ </proc/self/stat
  echo "$pid" >"$FOLDER/pid"
  join_groups .
  exec unshare --cgroup "$SELF" "$FOLDER" init "$1"
}

# Shows the sandbox's own groups as the roots of the hierarchies.
mount_sys() {
  local hierarchies type target options controller controllers
  hierarchies=$(findmnt --noheadings --raw --types cgroup,cgroup2 --output FSTYPE,TARGET,FS-OPTIONS)
  umount --recursive /sys
  mount -t sysfs sysfs /sys
  mount -o remount,bind,ro /sys
  mount -t tmpfs tmpfs "$CGROUPS"
  while read -r type target options; do
    mkdir -p "$target"
    mount -t "$type" -o "$options" cgroup "$target"
  done <<<"$hierarchies"

  is_cgroup_v2 || return 0
  controllers=$(<"$CGROUPS/cgroup.controllers")
  for controller in $controllers; do echo "+$controller" >"$CGROUPS/cgroup.subtree_control"; done
}

# Of the kernel's settings, only those of the sandbox's own network stay writable.
protect_kernel() {
  mount --bind /proc/sys/net /proc/sys/net
  mount --rbind /proc/sys /proc/sys
  mount -o remount,bind,ro /proc/sys
}

# Makes the root file system read-only, and replaces the folders in which servers keep their state.
mount_folders() {
  local writable
  for writable in "$(dirname "$FOLDER")" "${NODE_COMPILE_CACHE:-}"; do
    if [ -d "$writable" ]; then mount --bind "$writable" "$writable"; fi
  done
  mkdir "$FOLDER"/{lib,log,etc,etc.work}
  mount -t tmpfs tmpfs /run
  mount --bind "$FOLDER/lib" /var/lib
  mount --bind "$FOLDER/log" /var/log
  mount -t overlay -o "lowerdir=/etc,upperdir=$FOLDER/etc,workdir=$FOLDER/etc.work" overlay /etc
  mount -o remount,bind,ro /
  mount --make-rshared /
}

create_network() {
  hostname sandbox
  rm -rf /etc/{resolv.conf,hosts,docker,containerd,cni}
  echo "nameserver $1" >/etc/resolv.conf
  printf '127.0.0.1 localhost\n%s sandbox\n' "$1" >/etc/hosts
  ip link set lo up
  ip link add node0 up type bridge
  ip address add "$1/32" dev node0
}

# Runs as PID 1, and reaps orphans while it waits. When it ends, the kernel kills every other process of the sandbox.
do_init() {
  umask 022
  join_groups programs
  mount -t proc proc /proc
  mount_sys
  protect_kernel
  mount_folders
  create_network "$1"
  echo ready
  cat >/dev/null
  # Under v1, the processes of a paused container cannot die.
  find "$CGROUPS" -name freezer.state -execdir sh -c 'echo THAWED >freezer.state' \; 2>/dev/null || true
}

# run PROGRAM...: runs a program in the work folder. It is killed when this process ends.
do_run() {
  join_groups programs
  umask 022
  exec nsenter --target "$(<"$FOLDER/pid")" --mount --uts --ipc --net --pid --cgroup \
    setpriv --pdeathsig KILL --bounding-set -sys_module,-sys_time env --chdir "$FOLDER/work" "$@"
}

"do_$2" "${@:3}"
