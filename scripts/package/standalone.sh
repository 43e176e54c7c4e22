#!/bin/sh
# A command of a release archive: runs the program named like this file with the Node of the archive. Links to it work.
self=$(command -p readlink -f -- "$0") || exit
lib=${self%/*/*}/lib
name=${self##*/}
if [ "${0##*/}" = kubectl_complete-openbao ]; then
  # kubectl calls this name for a plugin's completions.
  name=kubectl-openbao
  set -- complete -- "$@"
fi
# Stores read the proxy variables themselves. With this one, the AWS SDK would ask the proxy for the identity of the machine.
if [ "$name" = backup-executor ]; then unset NODE_USE_ENV_PROXY; fi
if ! "$lib/node" --version >/dev/null; then
  echo "$name cannot start its Node.js. On Linux, that needs glibc 2.28, libstdc++ and libatomic." >&2
  echo 'Install the package libatomic1 on Debian, Ubuntu or SUSE, or libatomic on RHEL.' >&2
  exit 1
fi
exec "$lib/node" "$lib/$name.mjs" "$@"
