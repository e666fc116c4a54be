#!/bin/sh
# Stands in for the installers of releases 0.1.0 and 0.2.0, which have no updater and cannot choose a release.
set -eu
case $* in
  --help*) echo '  verify [options]' ;;
  '--tier Basic --root /var/lib/hypersync')
    cd /var/lib/hypersync
    mkdir -p bin generations/1 license
    ln -s generations/1 current
    cp "$0" bin/hyper-install
    printf '#!/bin/sh\nsystemd-notify --ready\nexec sleep infinity\n' >bin/hypersync
    chmod +x bin/hypersync
    ;;
  *) exit 64 ;;
esac
