# The image in which CI runs. `npm run setup` adds the pinned Node.js.
FROM node:26-bookworm
RUN apt-get update \
  && apt-get install --yes --no-install-recommends iproute2 lsof procps sudo \
  && rm -rf /var/lib/apt/lists/* \
  && echo 'node ALL=(root) NOPASSWD: ALL' >/etc/sudoers.d/node
