# shellcheck shell=sh
# Usage: instance.sh ROOT METADATA-URL
# Boots ROOT/user-data in a temporary root. Run it in new mount and PID namespaces. ROOT/volume stands for the file
# system of the data disk, so that no loop device is needed.
set -eu
root=$1
cd "$root"
mkdir -p usr etc proc dev run tmp root volume stubs var/lib
chmod 1777 tmp
mount --bind -o ro /usr usr
mount -t tmpfs tmpfs usr/local
mount -t proc proc proc
for name in bin sbin lib lib64; do ln -sfn "usr/$name" "$name"; done
for name in null urandom; do touch "dev/$name" && mount --bind "/dev/$name" "dev/$name"; done
# An installer without a Node.js binary of its own runs this one.
touch node && mount --bind "$(command -v node)" node
cp -a /etc/alternatives /etc/ld.so.cache etc/
disk=$(sed -n "s/^disk='\(.*\)'$/\1/p" user-data)
mkdir -p ".${disk%/*}"
truncate -s 8M ".$disk"

cat >stubs/mount <<TEXT
#!/bin/sh
[ "\$3" != '$disk' ] || set -- --bind /volume "\$4"
exec /usr/bin/mount "\$@"
TEXT
# Runs a unit's ExecStart with its environment and user. A node holds /run/node.lock for as long as it runs.
cat >stubs/systemctl <<'TEXT'
#!/bin/sh
cd /etc/systemd/system
unit=${2%@*}@.service
node=${2#*@} && node=${node%.service}
file=$unit
[ -e "$file" ] || file=/usr/local/lib/systemd/system/$unit
command_line() {
  echo "env $(sed -n 's/^Environment=//p' "$unit".d/* | xargs) $*" \
    "$(sed -z 's/\\\n//g' "$file" | sed -n "s/%i/$node/g; s/^ExecStart=//p")"
}
case $* in
  start*hypersync-boot.service) exec $(sed -n 's/^ExecStart=//p' hypersync-boot.service) ;;
  start\ hypersync-updater@*) eval "$(command_line) &" ;;
  *start\ hypersync@*)
    exec 9>/run/node.lock
    flock -n 9 || { kill "$(cat /run/node.pid)"; flock 9; }
    install -d -o hypersync "/var/lib/hypersync-nodes/$node"
    eval "$(sed -n 's/^ExecStartPre=-+//p' "$file")"
    eval "exec $(command_line setpriv --reuid hypersync --regid hypersync --clear-groups)" &
    echo $! >/run/node.pid
    ;;
esac
TEXT
chmod +x stubs/*
env -i PATH=/stubs:/usr/sbin:/usr/bin HYPERSYNC_METADATA_URL="$2" chroot "$root" sh /user-data
echo 'The instance has booted.'
exec sleep infinity
