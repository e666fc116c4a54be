#!/usr/bin/env bash
# Prints the folder of a minimal Debian system with systemd and without Node.js, and builds it first if it is missing.
# The build takes its packages from this machine's own Debian source. A change to this script gives a new image.
# Usage: image.sh [PACKAGES], where a comma-separated list of further packages gives a separate image.
set -euo pipefail

readonly SUITE=bookworm
readonly PACKAGES=systemd,systemd-sysv,dbus,iproute2,procps,curl,ca-certificates,libatomic1,sudo${1:+,$1}
readonly CACHE="${XDG_CACHE_HOME:-$HOME/.cache}/hypersync-test-tools"
IMAGE="$CACHE/host-$(printf %s "$PACKAGES" | cat "$0" - | sha256sum | cut -c 1-12)"
readonly IMAGE
# These would change the kernel that the hosts share with this machine, or have nothing to do in a container.
readonly MASKED_UNITS=(
  systemd-{timesyncd,sysctl,binfmt,modules-load,pstore,random-seed}.service
  {console-getty,getty@,e2scrub_reap}.service
  {apt-daily,apt-daily-upgrade,dpkg-db-backup,e2scrub_all,fstrim}.timer
  proc-sys-fs-binfmt_misc.{auto,}mount
  {sys-kernel-{config,debug,tracing},sys-fs-fuse-connections,dev-hugepages}.mount
  systemd-journald-audit.socket
)

debian_source() {
  # shellcheck disable=SC2016
  apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p
}

build() {
  local unit work="$IMAGE.work"
  local root="$work/root"
  umask 022
  rm -rf "$work"
  mkdir "$work"
  cd "$work"
  [ -n "$(debian_source)" ] || apt-get update -qq
  apt-get download debootstrap
  dpkg-deb --extract debootstrap_*.deb debootstrap
  DEBOOTSTRAP_DIR="$work/debootstrap/usr/share/debootstrap" unshare --mount --pid --fork --kill-child --mount-proc \
    debootstrap/usr/sbin/debootstrap --variant=minbase --include="$PACKAGES" "$SUITE" "$root" "$(debian_source)"

  rm -rf "$root"/var/cache/apt/archives/*.deb "$root"/var/lib/apt/lists/* "$root/var/lib/dbus/machine-id"
  truncate --size 0 "$root/etc/resolv.conf" "$root/etc/apt/sources.list"
  for unit in "${MASKED_UNITS[@]}"; do ln -sf /dev/null "$root/etc/systemd/system/$unit"; done
  chroot "$root" /usr/sbin/useradd --create-home --shell /bin/bash admin
  chroot "$root" /usr/sbin/useradd --create-home --shell /bin/bash guest
  echo 'admin ALL=(ALL:ALL) NOPASSWD: ALL' >"$root/etc/sudoers.d/admin"
  mv "$root" "$IMAGE"
  rm -rf "$work"
}

mkdir -p "$CACHE"
exec 9>"$IMAGE.lock"
flock 9
if [ ! -d "$IMAGE" ]; then
  # Bash ignores `set -e` in a command whose status is tested, so the build runs in the background and is waited for.
  build >"$IMAGE.log" 2>&1 &
  if ! wait $!; then
    echo "The image of the test hosts could not be built. It needs root and Debian's apt. The end of $IMAGE.log:" >&2
    tail "$IMAGE.log" >&2
    exit 1
  fi
fi
echo "$IMAGE"
