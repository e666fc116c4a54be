#!/bin/sh
# Keeps the license in the pod's installation current. A container that ends would take the pod out of service, so this
# goes on if the image's command fails, or if the image lacks it.
trap 'exit 0' TERM
while :; do
  hypersync-compose watch-license /license/license.jwt &
  wait "$!"
  sleep 3600 &
  wait "$!"
done
