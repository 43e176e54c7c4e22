#!/bin/sh
# Makes node_modules/.bin/node the pinned Node. The packages of all platforms claim that link, and npm before 11 removes it with
# those that it skips.
cd "$(dirname "$0")/../node_modules" || exit
problem="npm has installed no Node for $(uname -sm)."
for node in node-*/bin/node; do
  [ -e "$node" ] || continue
  if problem=$("$node" --version 2>&1); then
    [ .bin/node -ef "$node" ] || ln -sf "../$node" .bin/node
    exit
  fi
done
cat >&2 <<END
The Node that this project pins does not run here: $problem
It needs Linux with glibc 2.28 and libatomic, or macOS, on amd64 or arm64. On such a machine, delete node_modules and run make again.
END
exit 1
